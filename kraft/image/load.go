package image

import (
	"errors"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// End is the end offset that loads a log up to and including its last record.
const End = metalog.End

// Load returns the state of log before the offset end, which is exclusive. It fails with a
// [*metalog.Damage] at the first corrupt or missing data that it reads, even in a snapshot
// that older files can replace. An unfinished write at the end of the log is not an error,
// because a running node may be writing it. See [States.Before] for the other errors.
func Load(log *metalog.Log, end int64) (*Image, error) {
	states := States{Log: log}
	return states.Before(end)
}

// LoadSkippingDamage is like [Load], but continues after damage and returns it in log order,
// including an unfinished write. A damaged log can yield a state that lacks any number of records.
func LoadSkippingDamage(log *metalog.Log, end int64) (*Image, []*metalog.Damage, error) {
	var damage []*metalog.Damage
	states := States{Log: log}
	states.Damaged = func(d *metalog.Damage) { damage = append(damage, d) }
	img, err := states.Before(end)
	if err != nil {
		return nil, nil, err
	}
	return img, damage, nil
}

// States loads the states of one log at several offsets. It continues from the previous
// state if that is less work than starting from a snapshot. It is not safe for concurrent use.
type States struct {
	Options
	Log *metalog.Log

	// Skip, if not nil, selects encoded records that need not be replayed.
	Skip func(value []byte) bool

	previous   *Builder // the builder of the previous state, or nil
	nextOffset int64    // the first offset that previous has not replayed
}

// Before returns the state before offset end, replayed from the newest valid snapshot at
// or before that offset. A log that has no metadata records yet yields the state that formatting
// wrote. Later calls do not modify the result.
//
// The error is a [*metalog.Damage] (see [Options.Damaged]), a [*metalog.UnknownError] or an I/O
// error. A [*metalog.NoBaseError] wraps the second if the segments continue no complete state.
func (s *States) Before(end int64) (*Image, error) {
	span := metalog.Until(end)
	b := NewBuilder(s.Options)
	if s.canContinue(end) {
		span = metalog.Span{From: s.nextOffset, To: end, Known: true}
		b = s.previous
	}
	span.NeedsBase = true
	span.Skip = s.Skip
	if s.IgnorePartitions && s.Skip == nil {
		span.Skip = metadata.IsValidPartitionRecord // any other partition record may have an extension
	}

	// If the replay fails, there is no state to continue from.
	s.previous = nil
	s.nextOffset = end

	// Try the fast way first, which assumes that the log is valid. It starts with a new
	// builder, which would lack the pending records of an open transaction.
	if !b.inTransaction {
		ok, err := s.loadOptimistically(b, span)
		if err != nil {
			return nil, err
		}
		if ok {
			// If the log ended before the requested offset, a running node may still append
			// the records in between. The next state must not skip them.
			s.nextOffset = min(end, b.img.Provenance.Offset+1)
			s.previous = b
			return b.img, nil
		}
	}

	img, err := s.loadSequentially(b, span)
	if err != nil {
		return nil, err
	}
	s.previous = b
	return img, nil
}

// canContinue reports whether the state before end is best reached from the previous
// state: that state is not past end, and no snapshot is closer to end.
func (s *States) canContinue(end int64) bool {
	if s.previous == nil || s.nextOffset > end {
		return false
	}
	snapshot, _ := s.Log.SnapshotBefore(end) // the offset is 0 if there is no snapshot
	return snapshot.Offset <= s.nextOffset
}

// loadOptimistically replays span on the assumption that the log is valid: it does not
// verify the snapshot first, and uses [Builder.Consume], which can report problems out of order.
// If the assumption is wrong, it reports nothing, returns false and leaves b unchanged.
func (s *States) loadOptimistically(b *Builder, span metalog.Span) (bool, error) {
	trial := NewBuilder(b.opts)
	trial.img = b.img.clone()
	if b.opts.OnProblem != nil {
		trial.opts.OnProblem = func(Problem) { trial.failed = true }
	}
	var tail *metalog.Damage
	trial.opts.Damaged = func(d *metalog.Damage) {
		tail = d
		trial.failed = trial.failed || !d.Tail
	}

	span.Unchecked = true
	span.Consume = trial.Consume
	r, err := s.Log.Read(span)
	if err != nil {
		return false, err
	}
	defer r.Close()

	_, err = trial.load(r.Records(metalog.SkipNoOps()), End, nil)
	isComplete := err == nil && !trial.failed && !trial.inTransaction
	if !isComplete {
		return false, nil
	}
	b.img = trial.img

	// An incomplete write at the end does not fail the replay, but must still be reported.
	if tail != nil && b.opts.Damaged != nil {
		b.opts.Damaged(tail)
	}
	return true, nil
}

// loadSequentially replays span into b one record at a time, and reports every fault in
// log order.
func (s *States) loadSequentially(b *Builder, span metalog.Span) (*Image, error) {
	r, err := s.Log.Read(span)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	// The caller of Before may still hold the previous image, so replay into a copy.
	b.img = b.img.clone()
	return b.load(r.Records(metalog.SkipNoOps()), span.To, s.Log)
}

// LoadFile replays one file of records up to offset end, exclusive; a snapshot is
// replayed as a whole. It returns a [*metalog.NoBaseError] for any segment but the first of a log.
// Damage is handled as [Options.Damaged] describes.
func LoadFile(f *metalog.File, end int64, opts Options) (*Image, error) {
	if err := f.RequireBase(); err != nil {
		return nil, err
	}
	return NewBuilder(opts).load(f.Records(0), end, nil)
}

// load applies the records before offset end and returns the resulting image. If records can
// stop before the end of their log, log must not be nil.
func (b *Builder) load(records iter.Seq2[*metalog.Record, error], end int64, log *metalog.Log) (*Image, error) {
	isEndOfLog := true
	for r, readErr := range records {
		if readErr != nil {
			if err := b.reportDamage(readErr); err != nil {
				return nil, err
			}
			continue
		}
		if b.failed {
			break // an optimistic replay found a fault, and its result will be discarded
		}
		if r.Offset >= end && !r.InSnapshot() {
			isEndOfLog = false
			break
		}
		b.Apply(r)
	}

	if b.inTransaction && log != nil && end != End {
		logEnd, err := log.End()
		if err != nil {
			return nil, err
		}
		isEndOfLog = logEnd.Offset <= end
	}
	b.finish(isEndOfLog)
	return b.Image(), nil
}

// Skip passes damage that the replay continues after to [Options.Damaged], which must not be nil. If
// Kafka would not continue, later records are no longer reported as inconsistent.
func (b *Builder) Skip(damage *metalog.Damage) {
	if damage.HidesLaterRecords() {
		b.applyPendingChanges() // they precede the damage
		b.isPastCorruption = true
	}
	b.opts.Damaged(damage)
}

// reportDamage passes damage to [Options.Damaged]. It returns err if the replay must stop.
func (b *Builder) reportDamage(err error) error {
	damage, isDamage := errors.AsType[*metalog.Damage](err)
	switch {
	case isDamage && b.opts.Damaged != nil:
		b.Skip(damage)
		return nil
	case isDamage && damage.Tail:
		return nil
	}
	return err
}
