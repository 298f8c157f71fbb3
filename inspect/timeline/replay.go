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
		queue:        queue{subjects: map[foldKey]*subject{}, yield: yield},
		builder:      image.NewBuilder(image.Options{}),
		opts:         &t.opts,
		health:       healthTracker{openFences: map[int32]*Fence{}},
		tracksHealth: t.tracksHealth,
		isFirstPart:  p.from == 0,
	}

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

// replaySpan returns the span of p, set up to avoid decoding the partition records that the
// selected events do not need. builder will receive the records.
func (t *Timeline) replaySpan(p *part, builder *image.Builder) metalog.Span {
	span := p.span
	needsPartitions := t.tracksHealth || slices.ContainsFunc(partitionKinds, t.opts.wants)
	if !needsPartitions {
		span.Skip = metadata.IsValidPartitionRecord
	}

	// An observer that needs the records of the snapshot also needs all later records.
	if !t.needsSnapshotRecords() {
		firstSelected := max(p.from, t.opts.From)
		span.Consume = func(r *metalog.Record, value []byte) bool {
			// The observer needs even the PartitionRecords before the selected range, to tell
			// the remaining partitions of a new topic from added partitions.
			isEarlierChange := r.Offset < firstSelected && metadata.IsPartitionChange(value)
			needsObserver := !r.InSnapshot() && !isEarlierChange
			if needsObserver || !builder.Consume(r, value) {
				return false
			}
			t.trackSharedRecord(p, r)
			return true
		}
	}
	return span
}

// readPart passes the events of p to yield, and stores the resulting state, terms and health
// samples in t. wantsMore is false after an error, or if yield returned false.
func (t *Timeline) readPart(p *part, yield func(*Event) bool) (wantsMore bool, err error) {
	o := t.newObserver(p, yield)
	t.builder = o.builder
	observesSnapshot := t.needsSnapshotRecords()

	for step, err := range p.log.Replay(t.replaySpan(p, o.builder)) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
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

		// The records that precede the part only rebuild the state.
		isInPart := !step.InSnapshot() && step.Offset >= p.from
		isSelected := isInPart && t.opts.Contains(step.Offset, step.Timestamp)
		o.observe(step, isSelected)
		if o.stopped {
			return false, nil
		}
		if isSelected {
			o.trackTerm(p.history)
		}
		t.trackSharedRecord(p, step.Record)
	}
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
		o.waiting = append(o.waiting, e)
	}
}
