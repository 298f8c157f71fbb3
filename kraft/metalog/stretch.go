package metalog

// This file keeps one invariant: a state is known only while the records since a complete base are
// contiguous. The records that follow missing or corrupt ones are [EarlyRecords] until the next usable
// snapshot. Only reading finds such damage, so a replay is divided while it runs.

import (
	"errors"
	"iter"
)

// A Stretch is one replay of contiguous records. Its fields are valid after that replay has ended.
type Stretch struct {
	// IsInterrupted is true if readable records follow hidden ones. Continue with [Log.SplitAfterLoss].
	IsInterrupted bool
	// NextOffset and NextTime belong to the first of those readable records.
	NextOffset, NextTime int64

	hasLoss bool // damage has hidden records
}

// Replay is like [Log.Replay] for the records that read returns, but ends before the first record that
// follows hidden records. It drops a transaction that is open there, because the outcome is unknown.
func (s *Stretch) Replay(read func(Span) iter.Seq2[*Record, error], span Span) iter.Seq2[*Step, error] {
	// The first record after a loss must arrive here, whatever the caller omits.
	if skip := span.Skip; skip != nil {
		span.Skip = func(value []byte) bool { return !s.hasLoss && skip(value) }
	}
	if consume := span.Consume; consume != nil {
		span.Consume = func(r *Record, value []byte) bool { return !s.hasLoss && consume(r, value) }
	}
	return applyTransactions(s.untilLoss(read(span), span), span)
}

// untilLoss yields the records of span that belong to s, and all damage up to the next stretch.
func (s *Stretch) untilLoss(records iter.Seq2[*Record, error], span Span) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		repeatsDamage := span.followsLoss
		lastOffset := int64(unknownOffset)
		if span.followsLoss {
			lastOffset = span.From
		}

		for r, err := range records {
			switch {
			case err != nil:
				isInSnapshot := r.File != nil && r.InSnapshot()
				if repeatsDamage && isDamage(err) && !isInSnapshot {
					continue
				}
				s.hasLoss = s.hasLoss || losesState(err)
			case r.InSnapshot():
			case !s.hasLoss:
				repeatsDamage = false
				lastOffset = r.Offset
			case r.Offset <= lastOffset:
				continue // the offset is repeated, and each stretch must begin later than the previous one
			default:
				s.IsInterrupted = true
				s.NextOffset = max(r.Offset-r.SkippedNoOps, lastOffset+1)
				s.NextTime = r.Timestamp
				return
			}
			if !yield(r, err) {
				return
			}
		}
	}
}

// losesState reports whether an error of a replay makes the state unknown. A record that cannot be
// decoded does not, because it may be valid in another distribution of Kafka.
func losesState(err error) bool {
	damage, ok := errors.AsType[*Damage](err)
	return ok && !damage.isBypassed && damage.HidesRecords() && damage.Kind != Undecodable
}

// SplitAfterLoss is like [Log.SplitEarly] for the offsets [from, to), where from is
// [Stretch.NextOffset]. early is nil if a usable snapshot ends at from, and rest is nil if no
// usable snapshot ends before to.
func (l *Log) SplitAfterLoss(from, to int64) (early *EarlyRecords, rest *Span, err error) {
	next, err := l.usableSnapshotFrom(from)
	if err != nil {
		return nil, nil, err
	}

	span := Span{From: from, To: to, Known: true, followsLoss: true}
	if next.HasSnapshot {
		if next.Offset < to {
			rest = &Span{From: next.Offset, To: to, Unchecked: true, followsLoss: next.Offset == from}
			span.To = next.Offset
		}
		if next.Offset == from {
			return nil, rest, nil
		}
	}

	early, err = l.earlyRecords(span, next)
	if err != nil {
		return nil, nil, err
	}
	return early, rest, nil
}

// usableSnapshotFrom returns the base for the oldest valid snapshot whose end offset is at least
// offset, or a base without a snapshot.
func (l *Log) usableSnapshotFrom(offset int64) (Base, error) {
	for _, candidate := range l.Snapshots {
		if candidate.Offset < offset {
			continue
		}
		base, err := l.Start(Until(candidate.Offset))
		if err != nil {
			return Base{}, err
		}
		if base.Snapshot == candidate && base.damage == nil {
			return base, nil
		}
	}
	return Base{}, nil
}
