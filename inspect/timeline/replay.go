package timeline

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file replays one part of a history, which is a range of offsets in one copy of the
// log, through an observer.

// newObserver returns an observer that passes the events of p to yield.
func (t *Timeline) newObserver(p *part, yield func(*Event) bool) *observer {
	o := &observer{
		queue:        queue{subjects: map[foldKey]*subject{}, isrSubjects: map[isrKey]*subject{}, yield: yield},
		opts:         &t.opts,
		health:       healthTracker{openFences: map[int32]*Fence{}},
		tracksHealth: t.tracksHealth,
		isFirstPart:  p.from == 0,
		history:      p.history,
	}
	o.builder = image.NewBuilder(image.Options{OnTransition: func(transition *image.Transition) {
		o.observeTransition(transition, t.selects(p, &transition.Record))
	}})

	// Continue the samples of the previous part. The counts start from zero, because
	// this part rebuilds the state.
	if p.history == mainHistory && !o.isFirstPart {
		o.health = t.health
		o.health.current = Health{}
	}
	return o
}

// needsSnapshotRecords reports whether the observer must see each record of a snapshot. A
// snapshot produces no events, but its records affect the health of the partitions, and can
// begin a series of created topics that continues in the log.
func (t *Timeline) needsSnapshotRecords() bool {
	return t.tracksHealth || t.opts.wants(TopicCreated)
}

// replaySpan returns the span of p, set up so that partition records are skipped if the selected
// events do not need them, and otherwise passed to o without being decoded.
func (t *Timeline) replaySpan(p *part, o *observer) metalog.Span {
	span := p.span
	needsPartitions := t.tracksHealth || slices.ContainsFunc(partitionKinds, t.opts.wants)
	if !needsPartitions {
		span.Skip = metadata.IsValidPartitionRecord
	}

	// An observer that needs the records of the snapshot also needs all later records.
	needsAllRecords := t.needsSnapshotRecords()
	firstSelected := max(p.from, t.opts.From)
	span.Consume = func(r *metalog.Record, value []byte) bool {
		// The observer needs even the PartitionRecords before the selected range, to tell
		// the remaining partitions of a new topic from added partitions.
		isEarlierChange := r.Offset < firstSelected && metadata.IsPartitionChange(value)
		needsObserver := needsAllRecords || (!r.InSnapshot() && !isEarlierChange)

		var isConsumed bool
		switch {
		case o.stopped:
			// Only the loop in readPart can end the replay.
		case needsObserver:
			isConsumed = o.builder.ConsumeObserved(r, value)
		default:
			isConsumed = o.builder.Consume(r, value)
		}
		if isConsumed {
			t.trackSharedRecord(p, r)
		}
		return isConsumed
	}
	return span
}

// selects reports whether r produces events. The records that precede p only rebuild the state.
func (t *Timeline) selects(p *part, r *metalog.Record) bool {
	return !r.InSnapshot() && r.Offset >= p.from && t.opts.Contains(r.Offset, r.Timestamp)
}

// readPart passes the events of p to yield, and stores the resulting state, terms and health
// samples in t. wantsMore is false after an error, or if yield returned false.
func (t *Timeline) readPart(p *part, yield func(*Event) bool) (wantsMore bool, err error) {
	o := t.newObserver(p, yield)
	t.builder = o.builder
	observesSnapshot := t.needsSnapshotRecords()

	for step, err := range p.log.Replay(t.replaySpan(p, o)) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			o.catchUp()
			t.reportDamage(o, damage)
			continue
		}
		if err != nil {
			return false, err
		}
		if step.InSnapshot() && !observesSnapshot {
			o.builder.Step(step)
			continue
		}

		o.observe(step, t.selects(p, step.Record))
		if o.stopped {
			return false, nil
		}
		t.trackSharedRecord(p, step.Record)
	}
	o.catchUp()
	o.releaseAll()

	t.terms = append(t.terms, o.terms...)
	if p.history == mainHistory { // the chart shows the health of this history only
		t.health = o.health
	}
	return !o.stopped, nil
}

// reportDamage marks t as damaged and queues an event, dated at the last valid record.
func (t *Timeline) reportDamage(o *observer, d *metalog.Damage) {
	if d.Tail {
		return // an incomplete last batch may still be being written
	}
	t.Damaged = true
	if n := len(o.terms); n > 0 {
		o.terms[n-1].endsInDamage = true
	}

	isInRange := d.FirstOffset >= 0 && t.opts.HasOffset(d.FirstOffset)
	if isInRange && t.opts.wants(Damage) {
		state := o.state()
		e := newDamageEvent(d, d.FirstOffset, state.Provenance.Timestamp, state.Provenance.Epoch, state.Leader.ID)
		o.push(e)
	}
}
