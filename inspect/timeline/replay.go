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
	if p.history == 0 && !o.isFirstPart {
		o.health = t.health
		o.health.current = Health{}
	}
	return o
}

// readPart passes the events of p to yield. It returns false if yield did, or on an error.
func (t *Timeline) readPart(p *part, yield func(*Event) bool) (bool, error) {
	o := t.newObserver(p, yield)
	t.builder = o.builder

	span := p.span
	needsPartitions := t.tracksHealth || slices.ContainsFunc(partitionKinds, t.opts.wants)
	if !needsPartitions {
		span.Skip = metadata.IsValidPartitionRecord
	}
	// A snapshot produces no events. Its records must be observed only for the health of
	// the partitions, and for a series of created topics that continues in the log.
	onlyLoadsSnapshot := !t.tracksHealth && !t.opts.wants(TopicCreated)
	if onlyLoadsSnapshot {
		span.LeaveEncoded = o.builder.IsRepeatedPartition
	}

	for step, err := range p.log.Replay(span) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok {
			t.reportDamage(o, damage)
			continue
		}
		if err != nil {
			return false, err
		}
		if onlyLoadsSnapshot && step.InSnapshot() {
			o.builder.Step(step)
			continue
		}

		isInPart := !step.InSnapshot() && step.Offset >= p.from
		isSelected := isInPart && t.opts.Contains(step.Offset, step.Timestamp)
		o.observe(step, isSelected)
		if o.stopped {
			return false, nil
		}
		if isSelected {
			o.trackTerm(p.history)
		}
		if p.history == 0 && !step.InSnapshot() {
			t.trackSharedRecord(step)
		}
	}
	o.releaseAll()

	t.terms = append(t.terms, o.terms...)
	if p.history == 0 {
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

	isInRange := d.FirstOffset >= 0 && t.opts.HasOffset(d.FirstOffset)
	if isInRange && t.opts.wants(Damage) {
		state := o.state()
		e := newDamageEvent(d, d.FirstOffset, state.Provenance.Timestamp, state.Provenance.Epoch, state.Leader.ID)
		o.waiting = append(o.waiting, e)
	}
}
