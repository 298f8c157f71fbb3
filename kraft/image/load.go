package image

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"runtime"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// End is the end of a log, as an offset to load up to.
const End = metalog.End

// States loads states of one log. Each goes on from the one before where that is less work than beginning with a snapshot.
type States struct {
	Options
	Log  *metalog.Log
	Skip func(value []byte) bool // passes over records that are not needed, by their value, such as [metadata.OfPartition]; it may be nil

	last *Builder
	end  int64
}

// Before returns the state before an offset. It is replayed from the newest valid snapshot at or before it; what a directory that was
// only formatted holds is its bootstrap snapshot. The error is a [*metalog.UnknownError], or one of reading.
func (s *States) Before(end int64) (*Image, error) {
	span, b := metalog.Until(end), NewBuilder(s.Options)
	newest, _ := s.Log.SnapshotBefore(end)
	if s.last != nil && s.end <= end && newest.Offset <= s.end {
		span, b = metalog.Span{From: s.end, To: end, Known: true}, s.last
	}
	s.last, s.end = nil, end
	if !b.inside {
		fine, err := s.quickly(b, span)
		if err != nil {
			return nil, err
		}
		if fine {
			// If the log ended before the requested offset, a running node may still append
			// the records in between. The next state must not skip them.
			s.end = min(end, b.img.Provenance.Offset+1)
			s.last = b
			return b.img, nil
		}
	}
	r, err := s.Log.Read(span)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b.img = b.img.clone(func(metadata.UUID) bool { return true })
	img, err := b.load(r.Records(s.Skip, nil), end)
	if err == nil {
		s.last = b
	}
	return img, err
}

// quickly loads a state in the hope that nothing is wrong with the log: without a look at the snapshot before, and a long log on several cores.
// False means that something is wrong.
func (s *States) quickly(b *Builder, span metalog.Span) (bool, error) {
	span.Unchecked = true
	r, err := s.Log.Read(span)
	if err != nil {
		return false, err
	}
	defer r.Close()
	shares := make([]share, 1)
	if s.Skip == nil && r.Long() {
		shares = make([]share, min(runtime.GOMAXPROCS(0), mostShares))
		logEnd, err := s.Log.End() // a running node may go on writing, and all shares have to end at the same offset
		if err != nil {
			return false, err
		}
		r.Until(logEnd.Offset)
	}
	return b.inShares(r, shares, s.Skip), nil
}

// Load returns the state of a log before an offset; see [States.Before].
func Load(log *metalog.Log, end int64, damaged func(*metalog.Damage)) (*Image, error) {
	s := States{Log: log, Options: Options{Damaged: damaged}}
	return s.Before(end)
}

// LoadFile replays one file of records up to offset end, exclusive; a snapshot is replayed as a whole.
func LoadFile(f *metalog.File, end int64, opts Options) (*Image, error) {
	return NewBuilder(opts).load(f.Records(0), end)
}

func (b *Builder) load(records iter.Seq2[*metalog.Record, error], end int64) (*Image, error) {
	for r, err := range records {
		if err != nil {
			if err := b.report(err); err != nil {
				return nil, err
			}
			continue
		}
		if b.failed || !r.InSnapshot() && r.Offset >= end {
			break
		}
		b.Apply(r)
	}
	b.Finish()
	return b.Image(), nil
}

// report passes damage on; other errors come back.
func (b *Builder) report(err error) error {
	damage, ok := errors.AsType[*metalog.Damage](err)
	if !ok {
		return err
	}
	if b.opts.Damaged != nil {
		b.opts.Damaged(damage)
	}
	return nil
}

// CheckedSnapshot is a snapshot that was compared with the log.
type CheckedSnapshot struct {
	Name     string   `json:"snapshot"`
	Compared bool     `json:"compared"` // false when the log does not hold what is before the snapshot's end, or not all of it
	Changes  []Change `json:"changes"`  // those from the state by the log to that in the snapshot; none in a correct one
}

// CheckSnapshots replays all of a log and compares each of its snapshots with the state by the log at the same offset. What only
// the log has (who leads) does not count. Each difference also goes to opts.OnProblem, which must be set, as [SnapshotDiffers]. The image is that at
// the end.
func CheckSnapshots(log *metalog.Log, opts Options) (*Image, []CheckedSnapshot, error) {
	checked := make([]CheckedSnapshot, len(log.Snapshots))
	for i, n := range log.Snapshots {
		checked[i].Name = n.Base
	}
	b := NewBuilder(opts)
	next, began := 0, false
	for r, err := range log.Records(metalog.Since(0)) {
		if err != nil && b.report(err) == nil {
			continue
		}
		for ; err == nil && !r.InSnapshot() && next < len(checked) && log.Snapshots[next].Offset <= r.Offset; next++ {
			if began { // else it is what the replay begins with, or nothing older is there to compare it with
				err = b.compare(log, log.Snapshots[next], &checked[next])
			}
		}
		if err != nil {
			return nil, nil, err
		}
		began = began || !r.InSnapshot()
		b.Apply(r)
	}
	b.Finish()
	if began && next < len(checked) && log.Snapshots[next].Offset == b.img.Provenance.Offset+1 {
		return b.img, checked, b.compare(log, log.Snapshots[next], &checked[next])
	}
	return b.img, checked, nil
}

// compare compares a snapshot with the state so far.
func (b *Builder) compare(log *metalog.Log, n metalog.Name, c *CheckedSnapshot) error {
	f, err := log.Open(n)
	if errors.Is(err, fs.ErrNotExist) { // a running node removed it
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	img, err := LoadFile(f, End, Options{Damaged: b.opts.Damaged})
	if err != nil {
		return err
	}
	img.Leader = b.img.Leader
	if len(img.Voters) == 0 {
		img.Voters, img.KRaftVersion = b.img.Voters, b.img.KRaftVersion
	}
	c.Compared, c.Changes = true, Diff(b.img, img)
	for _, change := range c.Changes {
		b.opts.OnProblem(Problem{
			Offset: n.Offset - 1, Kind: SnapshotDiffers, Path: change.Path,
			Message:     describeSnapshotChange(log.Path(n.Base), change.Operation),
			Consequence: "a node that loads the snapshot will have different metadata than a node that replayed the log",
		})
	}
	return nil
}

// describeSnapshotChange explains how one entry of a snapshot differs from the replayed log.
func describeSnapshotChange(snapshot string, operation Operation) string {
	switch operation {
	case Added:
		return "snapshot " + snapshot + " contains an entry that is not in the log"
	case Removed:
		return "snapshot " + snapshot + " lacks an entry that is in the log"
	default:
		return "snapshot " + snapshot + " and the log have different values for an entry"
	}
}

// ProblemKind names what does not fit.
type ProblemKind string

const (
	DuplicateTopicID      ProblemKind = "duplicate-topic-id"
	DuplicateTopicName    ProblemKind = "duplicate-topic-name"
	DuplicatePartition    ProblemKind = "duplicate-partition"
	UnknownTopic          ProblemKind = "unknown-topic"
	UnknownPartition      ProblemKind = "unknown-partition"
	BadDirectories        ProblemKind = "bad-directories"
	BadRecoveryState      ProblemKind = "bad-recovery-state"
	LeaderNotReplica      ProblemKind = "leader-not-replica"
	UnknownBroker         ProblemKind = "unknown-broker"
	UnknownController     ProblemKind = "unknown-controller"
	WrongBrokerEpoch      ProblemKind = "wrong-broker-epoch"
	BrokerEpochBack       ProblemKind = "broker-epoch-back"
	BadRegistration       ProblemKind = "bad-registration"
	UnknownFeatureLevel   ProblemKind = "unknown-feature-level"
	UnknownACL            ProblemKind = "unknown-acl"
	BadMigrationState     ProblemKind = "bad-migration-state"
	BadTransaction        ProblemKind = "bad-transaction"
	UnfinishedTransaction ProblemKind = "unfinished-transaction"
	UnknownRecord         ProblemKind = "unknown-record"
	LeaderEpochBack       ProblemKind = "leader-epoch-back"
	SnapshotDiffers       ProblemKind = "snapshot-differs"
)

// Problem is a record that does not fit the state before it.
type Problem struct {
	Offset int64 `json:"offset"`
	// Kind names the problem, and Path what it is about; the path may be empty.
	Kind        ProblemKind `json:"kind"`
	Path        string      `json:"path,omitempty"`
	Message     string      `json:"message"`
	Consequence string      `json:"consequence"` // says what a real node does with such a record
	Skipped     bool        `json:"skipped"`     // the record was left out of the image, as a real node does
}

func (p *Problem) Error() string {
	return fmt.Sprintf("offset %d: %s (%s)", p.Offset, p.Message, p.Consequence)
}

// What nodes do. Sources: MetadataLoader, MetadataBatchLoader and the Deltas of org.apache.kafka.image for brokers;
// QuorumController and the managers it replays to for controllers.
const (
	brokersSkip = "a broker logs a metadata loading fault and skips the record; a controller stops with a fatal fault"
	nodesAccept = "nodes accept the record without reporting an error"
	nodesStop   = "a node that does not support the record stops with a fatal fault or fails to load the log"
)
