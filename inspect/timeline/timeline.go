package timeline

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options selects the events of a timeline.
type Options struct {
	metalog.Range

	// Fold is the longest pause between partition changes that still belong to one event.
	// If it is 0, each change is a separate event.
	Fold        time.Duration
	Kinds       []Kind // the kinds to include; empty means all
	ShowSecrets bool   // do not mask the values of sensitive configurations

	trustsSnapshots bool // see [metalog.Span.Unchecked]
}

// DefaultOptions returns options that select all events and fold changes within one second.
func DefaultOptions() Options {
	return Options{Range: metalog.Whole(), Fold: time.Second}
}

func (o *Options) wants(kind Kind) bool {
	return len(o.Kinds) == 0 || slices.Contains(o.Kinds, kind)
}

// A Timeline produces the events of one cluster. It does not store them: each call of
// [Timeline.Events] reads the log again.
type Timeline struct {
	ClusterID string    // set only if several copies are read
	Notes     []string  // explain why events may be missing
	Copies    []string  // the names of the copies of the log
	Histories []History // empty if there is only one copy

	// Damaged reports whether part of a log is unreadable. It is final only after the
	// events have been read.
	Damaged bool

	opts         Options
	parts        []part
	extraEvents  []*Event // the events that are not derived from records, sorted by offset
	tracksHealth bool     // health is needed, regardless of the selected kinds

	// These fields are updated while events are read.
	terms   []Term
	health  healthTracker
	builder *image.Builder // holds the state after the last record
}

// Read compares copies of one cluster's metadata log and returns their combined timeline.
// An event that several copies share appears once. If the most advanced copy has deleted
// its oldest records, they are taken from a copy that still has them.
func Read(logs []*metalog.Log, opts Options) (*Timeline, error) {
	t := &Timeline{opts: opts}
	if err := t.findHistories(logs); err != nil {
		return nil, err
	}
	if err := t.findSpans(); err != nil {
		return nil, err
	}
	if err := t.addSnapshotEvents(logs); err != nil {
		return nil, err
	}
	if len(t.Histories) > 1 {
		if err := t.addDivergenceEvents(); err != nil {
			return nil, err
		}
	}

	t.extraEvents = slices.DeleteFunc(t.extraEvents, func(e *Event) bool { return !opts.wants(e.Kind) })
	slices.SortStableFunc(t.extraEvents, func(a, b *Event) int { return cmp.Compare(a.Offset, b.Offset) })
	return t, nil
}

// findSpans limits each part to the selected range, and adds a note if the log starts later.
func (t *Timeline) findSpans() error {
	for i := range t.parts {
		p := &t.parts[i]
		span, err := t.opts.Span(p.log)
		if err != nil {
			return err
		}
		span.From = max(span.From, p.from)
		span.To = max(span.From, min(span.To, p.to))
		span.Unchecked = t.opts.trustsSnapshots
		p.span = span

		start, err := p.log.Start(span)
		if err != nil {
			return err
		}
		startsLate := (start.HasSnapshot || start.Unknown) && start.Offset > span.From
		if startsLate && p.history == 0 {
			t.Notes = append(t.Notes, fmt.Sprintf(
				"the metadata log of %s starts at offset %d; earlier events cannot be shown",
				copyName(p.log), start.Offset))
		}
	}
	return nil
}

// Events reads the log and yields its events in order of time. Each event is valid only
// until the next one is yielded. The sequence ends after an error.
func (t *Timeline) Events() iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		for e, err := range t.rawEvents() {
			if err == nil {
				e.fillExportedFields()
			}
			if !yield(e, err) {
				return
			}
		}
	}
}

// rawEvents is like Events, but does not set Text and Partitions of folded events.
func (t *Timeline) rawEvents() iter.Seq2[*Event, error] {
	if len(t.Histories) > 1 {
		return t.mergeHistories
	}
	return t.readHistory(0)
}

// readHistory yields the events of one history, including its extra events.
func (t *Timeline) readHistory(history int) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		// The terms are collected anew on each pass.
		t.terms = slices.DeleteFunc(t.terms, func(term Term) bool { return term.History == history })
		extra := sliceutil.Filter(t.extraEvents, func(e *Event) bool { return e.History == history })

		for i := range t.parts {
			p := &t.parts[i]
			if p.history != history {
				continue
			}
			wantsMore, err := t.readPart(p, func(e *Event) bool {
				if !yieldPreceding(&extra, e, yield) {
					return false
				}
				p.annotate(e)
				return yield(e, nil)
			})
			if err != nil {
				yield(nil, err)
			}
			if !wantsMore {
				return
			}
		}

		for _, e := range extra {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// yieldPreceding yields and removes the leading events of *extra that precede next.
// It returns false as soon as yield does.
func yieldPreceding(extra *[]*Event, next *Event, yield func(*Event, error) bool) bool {
	for len(*extra) > 0 && (*extra)[0].precedes(next) {
		e := (*extra)[0]
		if e.Kind == Damage {
			// The time of damage is an estimate, which must not break the order.
			e.Time = min(e.Time, next.Time)
			e.LastTime = e.Time
		}
		if !yield(e, nil) {
			return false
		}
		*extra = (*extra)[1:]
	}
	return true
}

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
	if !t.tracksHealth && !slices.ContainsFunc(partitionKinds, t.opts.wants) {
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

		isSelected := !step.InSnapshot() && t.opts.Contains(step.Offset, step.Timestamp) && step.Offset >= p.from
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

	if d.FirstOffset >= 0 && t.opts.HasOffset(d.FirstOffset) && t.opts.wants(Damage) {
		state := o.state()
		e := newDamageEvent(d, d.FirstOffset, state.Provenance.Timestamp, state.Provenance.Epoch, state.Leader.ID)
		o.waiting = append(o.waiting, e)
	}
}
