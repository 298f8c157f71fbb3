package verify

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Effect is how much a problem matters to a node that starts.
type Effect uint8

const (
	Harmless Effect = iota // the node starts with everything that it needs
	Loses                  // the node starts, and records are missing, or applied twice
	Stops                  // the node does not start
)

// StartUp is what a controller of Kafka 4.3 does when it starts on a damaged directory.
type StartUp struct {
	Log    string `json:"directory"` // how messages call the log directory
	Starts bool   `json:"starts"`
	Stops  string `json:"why,omitempty"` // says why the node does not start; "" when it does
	// Resumes is End, and Lost how many offsets the log had from there on, if the node starts.
	Resumes *int64       `json:"endOffset,omitempty"`
	Lost    int64        `json:"lostRecordCount"`
	End     int64        `json:"-"` // the offset at which the log goes on
	State   *image.Image `json:"-"` // what the node loads, as far as it comes

	last     int64        // the last offset that the log had
	snapshot metalog.Name // what the state begins with; its Kind is Other when there is none
	// cut is the offset at which recovery truncates the log, -1 for nowhere; restarted means that the newest snapshot is then ahead of
	// the log, which goes on after it.
	cut       int64
	restarted bool
	// missingSegments means that the log may have had records after last.
	missingSegments bool
}

func (s *StartUp) String() string {
	switch {
	case s.Stops != "":
		return "will fail to start: " + s.Stops
	case s.last < s.End && s.missingSegments:
		return fmt.Sprintf("will start and resume at offset %d without the records of the missing segments", s.End)
	case s.last < s.End:
		return fmt.Sprintf("will start and resume at offset %d", s.End)
	}
	return fmt.Sprintf("will start and resume at offset %d; %s unless another node has those records", s.End, s.lost())
}

// lost names the offsets that the log had from its new end on.
func (s *StartUp) lost() string {
	return offsets(s.End, s.last) + " will be lost"
}

// Forecast returns what a controller does when it starts on a log with the files that were verified, and completes their problems with it.
// The error is one of reading; the node then does not start.
func Forecast(log *metalog.Log, files []*File) (*StartUp, error) {
	s := &StartUp{Log: log.LogDir().Path, last: -1, cut: -1}
	if n := len(log.Snapshots); n > 0 {
		s.snapshot = log.Snapshots[n-1]
	}
	s.recover(files, log.Snapshots)
	err := s.load(log)
	for _, f := range files {
		for _, p := range f.Problems {
			s.explain(f, p)
		}
	}
	if err != nil {
		s.Stops = err.Error()
	}
	if s.Starts = s.Stops == ""; s.Starts {
		s.Resumes, s.Lost = &s.End, max(0, s.last+1-s.End)
	}
	return s, err
}

// recover finds where the log ends after LogLoader has recovered it and KafkaRaftLog has compared it with the newest snapshot.
func (s *StartUp) recover(files []*File, snapshots []metalog.Name) {
	var end metalog.OffsetAndEpoch
	for _, f := range files {
		for _, p := range f.Problems {
			switch {
			case p.stage == overflows && s.cut >= 0:
				p.consequence = consequence{stage: recovers} // the log was truncated before it
			case p.stage == overflows || p.stage == opens:
				p.stage, s.Stops = opens, cmp.Or(s.Stops, f.Path+": "+p.Message)
			case p.stage == recovers && s.cut < 0:
				s.cut = max(int64(p.FirstOffset), 0)
			}
		}
		if f.Kind != metalog.Segment || f.Summary == nil {
			continue
		}
		s.last = max(s.last, f.Summary.NextOffset-1)
		for _, e := range f.Summary.Epochs {
			if s.cut < 0 || e.Offset < s.cut {
				end.Epoch = max(end.Epoch, e.Epoch)
			}
		}
	}
	end.Offset = s.last + 1
	if s.cut >= 0 {
		end.Offset = min(end.Offset, s.cut)
	}
	resumed := end.Resumed(snapshots)
	s.End, s.restarted = resumed.Offset, resumed != end
}

// load replays what the node reads: the newest snapshot, and the log up to its end.
func (s *StartUp) load(log *metalog.Log) error {
	stop := func(at int64, format string, args ...any) {
		s.Stops = cmp.Or(s.Stops, fmt.Sprintf("offset %d: ", at)+fmt.Sprintf(format, args...))
	}
	opts := image.Options{Release: release.Newest()}
	opts.OnProblem = func(p image.Problem) {
		if fatal[p.Kind] {
			stop(p.Offset, "%s", p.Message)
		}
	}
	b := image.NewBuilder(opts)
	s.State = b.Image()
	first := s.snapshot.Kind == metalog.Snapshot
	for r, err := range log.Records(metalog.Span{From: metalog.End, To: s.End, AsKafka: true}) {
		var damage *metalog.Damage
		switch {
		case errors.As(err, &damage):
			if metalog.ParseName(damage.File).Kind == metalog.Segment && (s.restarted || damage.FirstOffset >= s.End) {
				return nil // the log is truncated here, whatever follows
			}
			if harmful(damage) {
				stop(max(damage.FirstOffset, 0), "%s: %v", damage.File, damage.Err)
			}
		case err != nil:
			return err
		}
		if _, header := r.Control.(*metadata.SnapshotHeaderRecord); first && !header {
			stop(s.snapshot.Offset-1, "%s does not begin with a SnapshotHeader", s.snapshot.Base)
		}
		first = false
		if u, ok := r.Record.(*metadata.Unknown); ok {
			stop(r.Offset, "%v", u)
		}
		if s.Stops != "" {
			return nil
		}
		if err == nil {
			b.Apply(r)
		}
	}
	if first {
		stop(s.snapshot.Offset-1, "%s is empty", s.snapshot.Base)
	}
	return nil
}

// fatal are the records that a controller does not get over (org.apache.kafka.controller.QuorumController and the managers it replays to).
var fatal = map[image.ProblemKind]bool{
	image.DuplicateTopicID: true, image.DuplicateTopicName: true, image.UnknownTopic: true, image.UnknownPartition: true,
	image.BadDirectories: true, image.BadRecoveryState: true, image.UnknownBroker: true, image.WrongBrokerEpoch: true,
	image.UnknownACL: true, image.BadTransaction: true, image.UnknownFeatureLevel: true,
}

// harmful reports whether reading a region is a fatal fault. What is missing or there twice is not noticed by itself, and a file that ends
// within a batch ends before it.
func harmful(d *metalog.Damage) bool {
	switch d.Kind {
	case metalog.Gap, metalog.Overlap, metalog.EpochBack, metalog.BadOffset, metalog.Truncated:
		return false
	}
	return true
}

func (s *StartUp) explain(f *File, p *Problem) {
	p.Kafka, p.Effect = p.text, Harmless
	records := f.Kind == metalog.Segment || f.Kind == metalog.Snapshot
	switch {
	case p.stage == opens:
		p.Effect = Stops
	case p.Kind == MissingSegment:
		s.explainMissingSegment(p)
	case p.stage == passes || !records:
	case f.Kind == metalog.Segment && p.stage == recovers && int64(p.FirstOffset) == s.cut:
		s.truncated(p)
	case f.Kind == metalog.Segment && s.cut >= 0 && (s.restarted || int64(p.FirstOffset) >= s.cut):
		p.Kafka = fmt.Sprintf("will discard this data, because another problem makes Kafka truncate the log at "+
			"offset %d", s.cut)
	case f.Kind == metalog.Snapshot && f.Summary != nil && f.Summary.Name != s.snapshot, f.Kind == metalog.Segment && int64(p.LastOffset) < s.snapshot.Offset:
		p.Kafka = "will skip this data because it loads the newer snapshot " + s.snapshot.Base
	case s.Stops != "":
		p.Kafka, p.Effect = "will fail to start: "+s.Stops, Stops
	default:
		p.Kafka, p.Effect = "will not detect the problem and may load incorrect metadata", Loses
	}
}

// explainMissingSegment describes how Kafka starts without the newest segments. This was
// observed on 4.1.2 without a snapshot, and on 4.3.1 with one.
func (s *StartUp) explainMissingSegment(p *Problem) {
	s.missingSegments = true
	s.last = max(s.last, int64(p.LastOffset))

	p.Effect = Loses
	switch {
	case s.Stops != "":
		p.Kafka = "will fail to start: " + s.Stops
	case s.End == 0:
		p.Kafka = "will start with an empty metadata log; unless another controller has the records, " +
			"all topics are lost and brokers mark their partitions as stray"
	default:
		p.Kafka = fmt.Sprintf("will resume at offset %d; later metadata changes are lost unless another controller has them", s.End)
	}
}

// truncated reports what becomes of the log that is truncated at a problem.
func (s *StartUp) truncated(p *Problem) {
	p.Kafka = fmt.Sprintf("will truncate the log at offset %d and delete all later segments", s.cut)
	if s.restarted {
		p.Kafka = fmt.Sprintf("will truncate the log at offset %d, then discard the log because the newest snapshot is ahead, "+
			"and resume at offset %d", s.cut, s.End)
	}
	if s.last < s.End {
		p.Kafka += "; no other records will be lost"
		return
	}
	p.Effect = Loses
	p.Kafka += fmt.Sprintf("; %s on this node, which will fetch them again if the quorum leader has them", s.lost())
}

const (
	kindIndex      = "index-entry"
	kindUnreadable = "unreadable"
	kindNoHeader   = "snapshot-header"
	kindNoFooter   = "snapshot-footer"
	kindSnapshotID = "snapshot-id"
	kindEpochs     = "leader-epochs"
	kindElection   = "no-leader-change"
	kindQuorum     = "quorum-epoch"
	kindTopicID    = "topic-id"
	kindIdentity   = "identity"
	kindUnknown    = "unknown-record"
	kindStart      = "log-start"
	kindText       = "invalid-text"
)

// When Kafka finds a problem while it starts. It recovers the whole metadata log at every start, as it never trusts a clean shutdown
// there (org.apache.kafka.raft.internals.KafkaRaftLog, before 4.1 kafka.raft.KafkaMetadataLog): it checks sizes and CRCs of all segments
// (LogSegment.recover), and then reads the newest snapshot and the records after it. All of it was seen on nodes of 4.3.1 whose files had been
// damaged: see docs/guides/inspect-verify.md.
type stage uint8

const (
	passes    stage = iota // it does not matter, or Kafka corrects it
	opens                  // the node does not start, whatever else there is
	recovers               // the log is truncated there
	overflows              // the node does not start, unless the log is truncated before
	reads                  // reading the batch is a fatal fault, if it is read at all
	replays                // the records before or after it may not fit, if they are read at all
)

// consequence is what Kafka does about it; what is said of problems in segments and snapshots depends on where they are, too.
type consequence struct {
	stage stage
	text  string
}

// consequences are those of the kinds of problems, but for what recovery finds in segments, and files that cannot be read.
var consequences = map[metalog.DamageKind]consequence{
	metalog.BadCRC:      {reads, ""},
	metalog.BadLength:   {reads, ""},
	metalog.ZeroTail:    {reads, ""},
	metalog.BadMagic:    {reads, ""},
	metalog.Undecodable: {reads, ""},
	kindUnknown:         {reads, ""},
	kindNoHeader:        {reads, ""},
	metalog.Truncated:   {replays, ""},
	metalog.Gap:         {replays, ""},
	metalog.Overlap:     {replays, ""},
	metalog.BadOffset:   {replays, ""},
	kindNoFooter:        {replays, unnoticed},
	metalog.EpochBack:   {passes, unnoticed},
	kindElection:        {passes, unnoticed},
	kindText:            {passes, "will replace the invalid bytes with U+FFFD and continue"},
	kindIndex:           {passes, rebuilds},
	kindEpochs:          {passes, "will correct entries beyond the end of the log and use all other entries unchecked"},
	kindQuorum:          {passes, "will log a warning and use the epoch from the log (QuorumState.initialize)"},
	kindSnapshotID: {passes, "will discard the log and resume after the snapshot if the snapshot is ahead " +
		"(truncateToLatestSnapshot); otherwise Kafka will not detect the problem"},
	kindStart:    {opens, "will fail to start: there is no snapshot to load the earlier metadata from"},
	kindTopicID:  {opens, "will fail to start with an inconsistent topic ID error from UnifiedLog"},
	kindIdentity: {opens, "will fail to start with an error from MetaPropertiesEnsemble.verify"},
}

// unreadable are the consequences of files that cannot be read.
var unreadable = [...]consequence{
	metalog.Segment:           {opens, "will fail to start (based on the source code of FileRecords.open)"},
	metalog.Snapshot:          {reads, ""},
	metalog.Bootstrap:         {reads, ""},
	metalog.OffsetIndex:       {passes, rebuilds},
	metalog.TimeIndex:         {passes, rebuilds},
	metalog.ProducerState:     {passes, "will delete the file and continue (ProducerStateManager.loadFromSnapshot)"},
	metalog.EpochCheckpoint:   {opens, "will fail to start with an error from CheckpointFile.read"},
	metalog.QuorumState:       {opens, "will fail to start with an error from FileQuorumStateStore"},
	metalog.PartitionMetadata: {opens, "will fail to start with an error from PartitionMetadataFile.read"},
	metalog.MetaProperties:    {opens, "will fail to start with an error from MetaPropertiesEnsemble"},
}

const (
	unnoticed = "will not detect the problem"
	rebuilds  = "will rebuild the index"
)

// alone is what is known of a file that is verified without the others.
var alone = map[stage]string{
	recovers: "will truncate the log here and delete all later segments",
	reads:    "will fail to start if this data is in the newest snapshot or in the log after that snapshot",
	replays:  "will not detect the problem directly, and will either fail on an inconsistent record or load incorrect metadata",
}

func consequenceOf(file metalog.Kind, kind metalog.DamageKind) consequence {
	switch {
	case kind == kindUnreadable || file == metalog.Other:
		return unreadable[file]
	case kind == metalog.BadOffset && file != metalog.Segment:
		return consequence{passes, unnoticed}
	}
	return consequences[kind]
}
