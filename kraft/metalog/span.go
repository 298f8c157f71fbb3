package metalog

// This file selects the snapshot or segment at which the replay of a log starts.

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// End is an offset beyond the end of every log.
const End = math.MaxInt64

// Span specifies which part of a log is read, and how.
type Span struct {
	// From is the first offset from which every record is needed. Earlier records may be
	// replaced by a snapshot.
	From int64
	// To is the offset before which reading stops.
	To int64

	// Known indicates that the caller has the state before From, so no snapshot is read.
	Known bool
	// InTransaction indicates that the first record belongs to a transaction that began earlier.
	InTransaction bool
	// AsKafka selects the newest snapshot even if it is damaged, as a node does.
	AsKafka bool
	// KeepsInitialRecords reads all records of the snapshot at offset 0 even if the log has its own
	// initial records, as Kafka 3.6 to 4.2 do. See [Log.Start].
	KeepsInitialRecords bool
	// Unchecked assumes that snapshots are valid, which avoids reading them twice. A damaged
	// snapshot is then read and reported. To use an older one, start again without Unchecked.
	Unchecked bool
	// LimitsEarly makes [Log.SplitEarly] omit the early records before From. That bounds the work, but
	// leaves more previous values unknown.
	LimitsEarly bool
	// NeedsBase makes reading fail with a [*NoBaseError] unless the records continue a complete state.
	// Every reader that presents the result as the cluster's metadata must set it.
	NeedsBase bool

	// Skip selects metadata records to omit, by their encoded value. It may be nil. The last
	// record of a batch is still yielded with only its offset and timestamp, so that the
	// caller knows how far the log was read.
	Skip func(value []byte) bool
	// Consume may take metadata records before they are decoded. It may be nil.
	Consume Consumer

	followsLoss bool // the previous [Stretch] has reported the damage before the first record
}

// Consumer is offered the metadata records that are not skipped, in log order, after all earlier
// records have been yielded. value is the encoded record, and r has only its location, epoch
// and timestamp. Both are valid only during the call.
//
// If it returns true, the record is neither decoded nor yielded. It must return false for a
// value that cannot be decoded, so that the damage is reported. It is offered the records of a
// transaction when they are read, although they may never take effect.
type Consumer func(r *Record, value []byte) bool

// Until returns the shortest span that produces the state before offset.
func Until(offset int64) Span { return Span{From: offset, To: offset} }

// Since returns the span from offset to the end of the log.
func Since(offset int64) Span { return Span{From: offset, To: End} }

// Base is the starting point of a replay.
type Base struct {
	Offset      int64 // first offset that is read from the segments
	Snapshot    Name  // holds the state before Offset if HasSnapshot is set
	HasSnapshot bool
	Unknown     bool      // the log starts after offset 0, and no snapshot covers the difference
	Skipped     []*Damage // damage of the preferred snapshots that were skipped

	damage *Damage // first damage of Snapshot, if it was chosen although it failed validation

	omitsMetadata bool // only the control records of Snapshot, which list the first voters, are read
}

// snapshotBase returns the base for a replay that starts with a snapshot.
func snapshotBase(snapshot Name) Base {
	return Base{Offset: snapshot.Offset, Snapshot: snapshot, HasSnapshot: true}
}

// reaches reports whether b provides the state for a log whose first record has the offset logStart.
func (b Base) reaches(logStart int64) bool {
	return !b.Unknown && (b.Offset >= logStart || logStart <= maxCompleteStart)
}

// String describes the base for use in a message.
func (b Base) String() string {
	if b.HasSnapshot {
		return "snapshot " + b.Snapshot.Base
	}
	return fmt.Sprintf("the log starting at offset %d", b.Offset)
}

// UnknownError reports that neither the log nor a snapshot reaches back to a requested state.
type UnknownError struct {
	Log    string // name of the log in messages
	Before int64  // first offset at which the state is known
}

func (e *UnknownError) Error() string {
	return fmt.Sprintf("%s: the metadata before offset %d is unavailable "+
		"because older log segments and snapshots no longer exist", e.Log, e.Before)
}

// Start returns the base for replaying a span. In order of preference, the base is:
//
//  1. the newest valid snapshot at or before span.From that leaves no gap before the segments
//  2. the first segment, if the log is complete from its beginning
//  3. the oldest valid snapshot after span.From
//
// A snapshot of another history is not valid; see [SnapshotFault].
//
// The initial records that formatting wrote are part of the base only if the log does not begin with a
// metadata.version of its own, as before the first election.
//
// Start returns only I/O errors.
func (l *Log) Start(span Span) (base Base, err error) {
	switch {
	case span.Known:
		return Base{Offset: span.From}, nil
	case span.AsKafka:
		base = l.startAsKafka(span.From)
	default:
		base, err = l.startWithoutOtherHistory(span)
	}
	if err != nil || base.Offset > 0 {
		return base, err
	}
	return l.withInitialRecords(base, span)
}

// startAtBestCandidate returns the base for the first usable file of [Log.baseCandidates].
func (l *Log) startAtBestCandidate(span Span) (Base, error) {
	var logStart int64
	if len(l.Segments) > 0 {
		logStart = l.Segments[0].Offset
	}

	var skipped []*Damage
	for _, candidate := range l.baseCandidates(span.From) {
		if candidate.Kind == Segment {
			return Base{Offset: logStart, Skipped: skipped}, nil
		}
		if candidate.Offset < logStart {
			continue // Records are missing between the snapshot and the log.
		}

		if !span.Unchecked {
			damage, err := l.checkSnapshot(candidate)
			if err != nil {
				return Base{}, err
			}
			if damage != nil {
				skipped = append(skipped, damage)
				continue
			}
		}

		base := snapshotBase(candidate)
		base.Skipped = skipped
		return base, nil
	}
	return l.fallbackBase(span.From, skipped), nil
}

// fallbackBase returns the base for a log without a valid candidate. It prefers the readable
// part of a damaged snapshot to no snapshot at all.
func (l *Log) fallbackBase(from int64, skipped []*Damage) Base {
	base := l.startAsKafka(from)
	if !base.HasSnapshot && len(l.Snapshots) > 0 {
		base = snapshotBase(l.Snapshots[0])
	}

	// The damage of the chosen snapshot is reported when the snapshot is read.
	chosenPath := l.Path(base.Snapshot.Base)
	for _, d := range skipped {
		if d.File == chosenPath {
			base.damage = d
		} else {
			base.Skipped = append(base.Skipped, d)
		}
	}
	return base
}

// baseCandidates returns the files at which a replay can start, in order of preference.
func (l *Log) baseCandidates(from int64) []Name {
	var candidates []Name
	for _, snapshot := range slices.Backward(l.Snapshots) {
		if snapshot.Offset <= from {
			candidates = append(candidates, snapshot)
		}
	}

	if len(l.Segments) > 0 && l.Segments[0].Offset <= maxCompleteStart {
		candidates = append(candidates, l.Segments[0])
	}

	for _, snapshot := range l.Snapshots {
		if snapshot.Offset > from {
			candidates = append(candidates, snapshot)
		}
	}
	return candidates
}

// startAsKafka returns the newest snapshot at or before from without validating it, or the
// start of the log if there is no such snapshot.
func (l *Log) startAsKafka(from int64) Base {
	if snapshot, ok := l.SnapshotBefore(from); ok {
		return snapshotBase(snapshot)
	}
	if len(l.Segments) > 0 {
		return Base{Offset: l.Segments[0].Offset, Unknown: l.Segments[0].Offset > 0}
	}
	return Base{}
}

// checkSnapshot returns the first damage in a snapshot, or nil if the snapshot is valid.
func (l *Log) checkSnapshot(snapshot Name) (*Damage, error) {
	f, err := l.Open(snapshot)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	var firstErr error
	stopAtFirstError := func(_ *Record, err error) bool {
		firstErr = err
		return err == nil
	}

	// Records that are certainly valid need not be decoded.
	decoder := newRecordDecoder(stopAtFirstError)
	decoder.skip = metadata.IsCertainlyValid
	decoder.yieldFile(f, 0)

	if damage, ok := errors.AsType[*Damage](firstErr); ok {
		return damage, nil
	}
	return nil, firstErr
}
