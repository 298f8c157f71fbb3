package verify

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// An Effect rates how a problem affects a node's startup.
type Effect uint8

// The effects, from least to most severe.
const (
	Harmless Effect = iota // the node starts with all the records that it needs
	Loses                  // the node starts, but records are missing or applied twice
	Stops                  // the node fails to start
)

// A StartUp predicts how a Kafka 4.3 controller starts on a damaged metadata log.
type StartUp struct {
	Log    string `json:"directory"` // the log directory as shown to the user
	Starts bool   `json:"starts"`
	Stops  string `json:"why,omitempty"` // why the node fails to start, or "" if it starts

	// Resumes is the offset at which the node continues, and Lost is the number of records
	// that the log had from that offset on. Both are set only if the node starts.
	Resumes *int64 `json:"endOffset,omitempty"`
	Lost    int64  `json:"lostRecordCount"`

	End   int64        `json:"-"` // the log end offset after recovery
	State *image.Image `json:"-"` // the metadata that the node loads before it runs or fails

	lastOffset      int64        // the last offset of the log before recovery
	snapshot        metalog.Name // the snapshot that is loaded; its Kind is Other if there is none
	truncateAt      int64        // the offset at which recovery truncates the log, or notTruncated
	discardsLog     bool         // the snapshot is ahead of the recovered log, which restarts after it
	missingSegments bool         // the log may have had records after lastOffset
}

// notTruncated is the truncateAt of a log that recovery does not truncate.
const notTruncated = -1

// truncatesLog reports whether recovery truncates the log.
func (s *StartUp) truncatesLog() bool { return s.truncateAt != notTruncated }

// String returns the prediction as a phrase that follows the word "Kafka".
func (s *StartUp) String() string {
	switch {
	case s.Stops != "":
		return "will fail to start: " + s.Stops
	case s.lastOffset < s.End && s.missingSegments:
		return fmt.Sprintf("will start and resume at offset %d without the records of the missing segments", s.End)
	case s.lastOffset < s.End:
		return fmt.Sprintf("will start and resume at offset %d", s.End)
	}
	return fmt.Sprintf("will start and resume at offset %d; %s unless another node has those records",
		s.End, s.describeLoss())
}

// describeLoss names the offsets that recovery removes.
func (s *StartUp) describeLoss() string {
	return formatOffsets(s.End, s.lastOffset) + " will be lost"
}

// Forecast predicts how a controller starts on log, given the verified files of that log.
// It also sets the Kafka and Effect fields of the files' problems. If the log cannot be
// read, Forecast returns the error together with a prediction that the node fails.
func Forecast(log *metalog.Log, files []*File) (*StartUp, error) {
	s := &StartUp{Log: log.LogDir().Path, lastOffset: unknown, truncateAt: notTruncated}
	if n := len(log.Snapshots); n > 0 {
		s.snapshot = log.Snapshots[n-1]
	}

	// Like Kafka, recover the log first and then load what remains.
	s.simulateRecovery(files, log.Snapshots)
	err := s.simulateLoad(log)

	for _, f := range files {
		for _, p := range f.Problems {
			s.explain(f, p)
		}
	}

	if err != nil {
		s.Stops = err.Error()
	}
	s.Starts = s.Stops == ""
	if s.Starts {
		s.Resumes = &s.End
		s.Lost = max(0, s.lastOffset+1-s.End)
	}
	return s, err
}

// fail records why the node fails to start. Only the first reason is kept.
func (s *StartUp) fail(reason string) {
	if s.Stops == "" {
		s.Stops = reason
	}
}

// failAt is like fail for a reason that concerns the record at offset.
func (s *StartUp) failAt(offset int64, format string, args ...any) {
	s.fail(fmt.Sprintf("offset %d: ", offset) + fmt.Sprintf(format, args...))
}

// simulateRecovery finds where the log ends after Kafka's LogLoader has recovered it and
// KafkaRaftLog has compared it with the newest snapshot.
func (s *StartUp) simulateRecovery(files []*File, snapshots []metalog.Name) {
	var end metalog.OffsetAndEpoch
	for _, f := range files {
		for _, p := range f.Problems {
			s.recoverFrom(f, p)
		}

		if f.Kind != metalog.Segment || f.Summary == nil {
			continue
		}
		s.lastOffset = max(s.lastOffset, f.Summary.NextOffset-1)
		for _, e := range f.Summary.Epochs {
			if !s.truncatesLog() || e.Offset < s.truncateAt {
				end.Epoch = max(end.Epoch, e.Epoch)
			}
		}
	}

	end.Offset = s.lastOffset + 1
	if s.truncatesLog() {
		end.Offset = min(end.Offset, s.truncateAt)
	}
	resumed := end.Resumed(snapshots)
	s.End = resumed.Offset
	s.discardsLog = resumed != end
}

// recoverFrom simulates how recovery handles problem p of f. It must receive the problems in
// log order, because only the first truncation takes effect.
func (s *StartUp) recoverFrom(f *File, p *Problem) {
	switch {
	case p.stage == stageOverflow && s.truncatesLog():
		// Recovery truncates the log before it reaches the invalid offset.
		p.consequence = consequence{stage: stageRecovery}
	case p.stage == stageOverflow || p.stage == stageOpen:
		p.stage = stageOpen
		s.fail(f.Path + ": " + p.Message)
	case p.stage == stageRecovery && !s.truncatesLog():
		s.truncateAt = max(int64(p.FirstOffset), 0)
	}
}

// isRemovedByRecovery reports whether recovery removes the segment data at offset.
func (s *StartUp) isRemovedByRecovery(offset int64) bool {
	return s.discardsLog || offset >= s.End
}

// simulateLoad replays the newest snapshot and the recovered log into s.State. It stops
// at the first record that would make the node fail.
func (s *StartUp) simulateLoad(log *metalog.Log) error {
	builder := image.NewBuilder(image.Options{
		Release: release.Newest(),
		OnProblem: func(p image.Problem) {
			if fatalReplayProblems[p.Kind] {
				s.failAt(p.Offset, "%s", p.Message)
			}
		},
	})
	s.State = builder.Image()

	// The first record of a snapshot must be its header.
	expectsHeader := s.snapshot.Kind == metalog.Snapshot
	for r, err := range log.Records(metalog.Span{From: metalog.End, To: s.End, AsKafka: true}) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			isInSegment := metalog.ParseName(damage.File).Kind == metalog.Segment
			if isInSegment && s.isRemovedByRecovery(damage.FirstOffset) {
				return nil // the rest of the log is gone too
			}
			if isFatalToRead(damage) {
				s.failAt(max(damage.FirstOffset, 0), "%s: %v", damage.File, damage.Err)
			}
		} else if err != nil {
			return err
		}

		_, isHeader := r.Control.(*metadata.SnapshotHeaderRecord)
		if expectsHeader && !isHeader {
			s.failAt(s.snapshot.Offset-1, "%s does not begin with a SnapshotHeader", s.snapshot.Base)
		}
		expectsHeader = false

		if unknownRecord, ok := r.Record.(*metadata.Unknown); ok {
			s.failAt(r.Offset, "%v", unknownRecord)
		}
		if s.Stops != "" {
			return nil
		}
		if err == nil {
			builder.Apply(r)
		}
	}

	if expectsHeader {
		s.failAt(s.snapshot.Offset-1, "%s is empty", s.snapshot.Base)
	}
	return nil
}

// fatalReplayProblems are the inconsistencies on which Kafka's QuorumController, or one of
// the managers to which it replays records, fails.
var fatalReplayProblems = map[image.ProblemKind]bool{
	image.DuplicateTopicID:    true,
	image.DuplicateTopicName:  true,
	image.UnknownTopic:        true,
	image.UnknownPartition:    true,
	image.BadDirectories:      true,
	image.BadRecoveryState:    true,
	image.UnknownBroker:       true,
	image.WrongBrokerEpoch:    true,
	image.UnknownACL:          true,
	image.BadTransaction:      true,
	image.UnknownFeatureLevel: true,
}

// isFatalToRead reports whether Kafka fails when it reads the damaged region. Kafka does
// not detect missing or repeated offsets, and treats an incomplete batch as the file's end.
func isFatalToRead(d *metalog.Damage) bool {
	switch d.Kind {
	case metalog.Gap, metalog.Overlap, metalog.EpochBack, metalog.BadOffset, metalog.Truncated:
		return false
	}
	return true
}

// explain sets p.Kafka and p.Effect from the outcome of the simulation. p is a problem of f.
func (s *StartUp) explain(f *File, p *Problem) {
	p.Kafka = p.text
	p.Effect = Harmless

	isSegment := f.Kind == metalog.Segment
	isSnapshot := f.Kind == metalog.Snapshot
	holdsLogRecords := isSegment || isSnapshot

	causesTruncation := isSegment && p.stage == stageRecovery && int64(p.FirstOffset) == s.truncateAt
	isInRemovedRange := s.discardsLog || int64(p.FirstOffset) >= s.truncateAt
	isTruncated := isSegment && s.truncatesLog() && isInRemovedRange

	isOlderSnapshot := isSnapshot && f.Summary != nil && f.Summary.Name != s.snapshot
	precedesSnapshot := isSegment && int64(p.LastOffset) < s.snapshot.Offset

	switch {
	case p.stage == stageOpen:
		p.Effect = Stops
	case p.Kind == MissingSegment:
		s.explainMissingSegment(p)
	case p.stage == stageNone || !holdsLogRecords:
		// The outcome does not depend on the other files.
	case causesTruncation:
		s.explainTruncation(p)
	case isTruncated:
		p.Kafka = fmt.Sprintf("will discard this data, because another problem makes Kafka truncate the log at "+
			"offset %d", s.truncateAt)
	case isOlderSnapshot || precedesSnapshot:
		p.Kafka = "will skip this data because it loads the newer snapshot " + s.snapshot.Base
	case s.Stops != "":
		p.Kafka = "will fail to start: " + s.Stops
		p.Effect = Stops
	default:
		p.Kafka = "will not detect the problem and may load incorrect metadata"
		p.Effect = Loses
	}
}

// explainMissingSegment describes how Kafka starts without the newest segments. This was
// observed on 4.1.2 without a snapshot, and on 4.3.1 with one.
func (s *StartUp) explainMissingSegment(p *Problem) {
	s.missingSegments = true
	s.lastOffset = max(s.lastOffset, int64(p.LastOffset))

	p.Effect = Loses
	switch {
	case s.Stops != "":
		p.Kafka = "will fail to start: " + s.Stops
	case s.End == 0:
		p.Kafka = "will start with an empty metadata log; unless another controller has the records, " +
			"all topics are lost and brokers mark their partitions as stray"
	default:
		p.Kafka = fmt.Sprintf(
			"will resume at offset %d; later metadata changes are lost unless another controller has them", s.End)
	}
}

// explainTruncation describes the problem at which recovery truncates the log.
func (s *StartUp) explainTruncation(p *Problem) {
	if s.discardsLog {
		p.Kafka = fmt.Sprintf(
			"will truncate the log at offset %d, then discard the log because the newest snapshot is ahead, "+
				"and resume at offset %d", s.truncateAt, s.End)
	} else {
		p.Kafka = fmt.Sprintf("will truncate the log at offset %d and delete all later segments", s.truncateAt)
	}

	if s.lastOffset < s.End {
		p.Kafka += "; no other records will be lost"
		return
	}
	p.Effect = Loses
	p.Kafka += fmt.Sprintf("; %s on this node, which will fetch them again if the quorum leader has them",
		s.describeLoss())
}
