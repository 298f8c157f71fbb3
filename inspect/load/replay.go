// This file simulates the second step of a startup: loading the snapshot and the later records.

package load

import (
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// WholeLog selects the records that a node reads on startup: those of the newest snapshot,
// even if it is damaged, and all later records. From is End because a snapshot may replace
// any earlier records.
var WholeLog = metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true}

// An Observer receives every readable record that the release reads once, in order, even if
// recovery would remove the record or the node would fail before it. A record is valid only
// during the call.
type Observer interface {
	// Record receives a decoded record.
	Record(r *metalog.Record)

	// IsPlainPartition reports whether value is a partition record that the observer does
	// not need to have decoded. Such records make up most of a log.
	IsPlainPartition(value []byte) bool
	// Partition receives the location of such a record, if it is not passed to Record.
	Partition(r *metalog.Record)

	// Reset discards all records so far, because the log is about to be read again.
	Reset()
}

// A replay loads the records of a log into a state, and finds the first record on which a
// controller fails.
type replay struct {
	log           *metalog.Log // starts at the file at which the node starts to read
	snapshot      metalog.Name // the snapshot that is read; its Kind is Other if there is none
	skipsSnapshot bool         // the snapshot is the bootstrap snapshot, and is not visible

	builder       *image.Builder
	expectsHeader bool // the next record is the first of the snapshot
	inSnapshot    bool // the current record is in the snapshot

	// The results.
	state                    *image.Image
	failure                  *Failure
	isStopped                bool // corruption keeps the node from reading any further
	sawDamage                bool // records are corrupt or missing
	sawRecordAfterDamage     bool // the first damage is not at the end of the log
	hasDamagedInitialRecords bool // a node that has never run cannot read its initial records
	sawSegmentRecord         bool // a segment has a metadata record
}

// newReplay returns a replay of log for a release that sees only the snapshots of visible.
func newReplay(log, visible *metalog.Log) *replay {
	// A release that skips the metadata records of the bootstrap snapshot still reads the
	// file, because its control records define the voters.
	r := &replay{log: visible}
	if !hasRegularSnapshot(log) {
		r.log = log
		r.skipsSnapshot = len(visible.Snapshots) < len(log.Snapshots)
	}

	r.snapshot, r.expectsHeader = r.log.SnapshotBefore(metalog.End)
	r.builder = image.NewBuilder(image.Options{
		Release:            release.Newest(),
		OnProblem:          r.handleProblem,
		IgnoreLeaders:      true,
		TrustRegistrations: true,
	})
	return r
}

// span returns the records to replay. A release that loads the bootstrap snapshot applies its records
// even if the log has its own initial records.
func (r *replay) span() metalog.Span {
	span := WholeLog
	span.KeepsInitialRecords = !r.skipsSnapshot
	return span
}

// A recordSource iterates over the records of a span, as [metalog.Log.Records] does.
type recordSource func(metalog.Span) iter.Seq2[*metalog.Record, error]

// readRecords is the [recordSource] that reads the files of r.log.
func (r *replay) readRecords(span metalog.Span) iter.Seq2[*metalog.Record, error] {
	return r.log.Records(span, metalog.SkipNoOps())
}

// runOptimistically replays the whole log as fast as possible, and passes the records to
// observer, which may be nil. The state and the failure are exact only if
// [replay.needsExplanation] is false.
func (r *replay) runOptimistically(records recordSource, observer Observer) error {
	span := r.span()
	span.Consume = func(record *metalog.Record, value []byte) bool {
		isObserved := observer != nil && r.isVisible(record)
		needsDecoding := r.expectsHeader || (isObserved && !observer.IsPlainPartition(value))
		if needsDecoding || !r.builder.Consume(record, value) {
			return false
		}
		r.sawRecordAfterDamage = r.sawDamage
		if isObserved {
			observer.Partition(record)
		}
		return true
	}

	for record, err := range records(span) {
		if _, isDamaged := errors.AsType[*metalog.Damage](err); isDamaged {
			r.sawDamage = true
			continue
		}
		if err != nil {
			return err
		}
		r.sawRecordAfterDamage = r.sawDamage
		if observer != nil && r.isVisible(record) {
			observer.Record(record)
		}
		r.checkRecord(record)
		r.apply(record)
	}
	r.finish()

	// A node that has never run starts from the initial records, which can be in another file.
	if r.sawSegmentRecord || r.snapshot.Offset > 0 || r.needsExplanation() {
		return nil
	}
	states := image.States{Log: r.log}
	states.Damaged = func(*metalog.Damage) { r.hasDamagedInitialRecords = true }
	state, err := states.Before(image.End)
	if noBase, ok := errors.AsType[*metalog.NoBaseError](err); ok {
		r.hasDamagedInitialRecords = noBase.Damage != nil
		return nil
	}
	r.state = state
	return err
}

// isVisible reports whether the release reads record.
func (r *replay) isVisible(record *metalog.Record) bool {
	return !r.skipsSnapshot || IsReadWithoutSnapshot(record)
}

// IsReadWithoutSnapshot reports whether a release that skips the bootstrap snapshot still reads
// record. The Raft layer always reads that snapshot's control records, which define the first voters.
func IsReadWithoutSnapshot(record *metalog.Record) bool {
	return !record.InSnapshot() || record.Control != nil
}

// needsExplanation reports whether an optimistic replay has shown that something is wrong with
// the log. An unsupported record does not count, because a newer Kafka version writes those.
func (r *replay) needsExplanation() bool {
	return r.failure.IsDamage() || r.sawDamage || r.hasDamagedInitialRecords
}

// runAfter replays what remains of the log after recovery. It stops at corruption that would
// make the node fail.
func (r *replay) runAfter(recovered *recovery) error {
	if recovered.openFailure != nil {
		r.fail(recovered.openFailure)
	}

	// Kafka loads a snapshot of an earlier epoch even if the log ends before it.
	span := r.span()
	span.To = max(recovered.end, r.snapshot.Offset)
	for record, err := range r.log.Records(span, metalog.SkipNoOps()) {
		damage, isDamaged := errors.AsType[*metalog.Damage](err)
		if err != nil && !isDamaged {
			return err
		}
		if isDamaged && recovered.removes(damage) {
			break // recovery removes the rest of the log too
		}
		if isDamaged && isFatalToRead(damage) {
			r.fail(&Failure{
				Cause:   Corrupt,
				Message: fmt.Sprintf("%s: %v", damage.File, damage.Err),
				Offset:  new(max(damage.FirstOffset, 0)),
				File:    metalog.ParseName(filepath.Base(damage.File)),
			})
		}

		// record is not nil even if there is damage, so damage in place of the header fails too.
		r.checkRecord(record)
		if r.isStopped {
			break
		}
		if !isDamaged {
			r.apply(record)
		}
	}
	r.finish()
	return nil
}

// checkRecord records a failure if record is unknown, or is the first record of the snapshot
// and not a header.
func (r *replay) checkRecord(record *metalog.Record) {
	if r.expectsHeader {
		r.expectsHeader = false
		if _, isHeader := record.Control.(*metadata.SnapshotHeaderRecord); !isHeader {
			r.failAt(Corrupt, r.snapshot.Offset-1, "%s does not begin with a SnapshotHeader", r.snapshot.Base)
		}
	}
	if unknown, ok := record.Record.(*metadata.Unknown); ok {
		r.builder.Image() // applies the pending changes, whose failure would come first
		r.failAt(Unsupported, record.Offset, "%v", unknown)
	}
}

// apply adds a readable record to the state.
func (r *replay) apply(record *metalog.Record) {
	r.inSnapshot = record.InSnapshot()
	if !r.inSnapshot && record.Record != nil {
		r.sawSegmentRecord = true
	}
	r.builder.Apply(record)
}

// finish sets the state after the last record.
func (r *replay) finish() {
	if r.expectsHeader {
		r.failAt(Corrupt, r.snapshot.Offset-1, "%s is empty", r.snapshot.Base)
	}
	r.builder.Finish()
	r.state = r.builder.Image()
}

// handleProblem records a failure if a controller fails on the inconsistency p.
func (r *replay) handleProblem(p image.Problem) {
	switch {
	case p.Kind == image.UnknownFeatureLevel:
		r.failAt(Unsupported, p.Offset, "%s", p.Message)
	case StopsController(p.Kind) && r.failure == nil:
		r.fail(&Failure{Cause: Inconsistent, Message: p.Message, Offset: new(p.Offset), File: r.fileOf(p.Offset)})
	}
}

// fileOf returns the file of the record that is being applied, which has the given offset. The
// records of a transaction are applied when it ends, possibly in a later segment.
func (r *replay) fileOf(offset int64) metalog.Name {
	if !r.inSnapshot {
		for _, segment := range slices.Backward(r.log.Segments) {
			if segment.Offset <= offset {
				return segment
			}
		}
	}
	return r.snapshot
}

// StopsController reports whether a controller exits on an inconsistency of the given kind, because
// Kafka's QuorumController, or one of the managers to which it replays records, fails on it.
func StopsController(kind image.ProblemKind) bool {
	switch kind {
	case image.DuplicateTopicID, image.DuplicateTopicName, image.UnknownTopic, image.UnknownPartition,
		image.BadDirectories, image.BadRecoveryState, image.UnknownBroker, image.WrongBrokerEpoch,
		image.UnknownACL, image.BadTransaction:
		return true
	}
	return false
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

// fail records why the node fails to start. Only the first reason is kept, except that
// corruption replaces an unsupported record, because it stops every version.
func (r *replay) fail(failure *Failure) {
	if r.failure == nil || (failure.Cause == Corrupt && !r.failure.IsDamage()) {
		r.failure = failure
	}
	if failure.Cause == Corrupt {
		r.isStopped = true
	}
}

// failAt is like fail for a reason that concerns the record at offset.
func (r *replay) failAt(cause Cause, offset int64, format string, args ...any) {
	r.fail(&Failure{Cause: cause, Message: fmt.Sprintf(format, args...), Offset: new(offset)})
}
