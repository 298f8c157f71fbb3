// Package timeline shows the records of a metadata log as the events an operator thinks in: a controller was elected, a broker
// was fenced, the ISR of 120 partitions shrank, a topic was created.
//
//	metalog.Replay ──► observer ──► queue ──► text, JSON Lines, HTML
//	                  │ image.Builder: the state before and after each record
//
// Records that mean the same and come at the same time are one event with a count: when a broker leaves, the changes of all ISRs are
// one line. An event waits in the queue until it and all older ones are complete, so that memory does not grow with the log.
package timeline

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Options say which events are wanted.
type Options struct {
	metalog.Range
	// Fold is how long after its last record a storm of changes of partitions is still the same event; 0 keeps every change.
	Fold        time.Duration
	Kinds       []Kind // the kinds of events that are wanted; none means all
	ShowSecrets bool   // shows the values of secret configurations instead of masking them

	trustsSnapshots bool // see [metalog.Span.Unchecked]
}

// Everything selects all events, and folds what comes within a second.
func Everything() Options { return Options{Range: metalog.Whole(), Fold: time.Second} }

func (o *Options) wants(k Kind) bool { return len(o.Kinds) == 0 || slices.Contains(o.Kinds, k) }

// Timeline is what happened to a cluster. Its events are made while [Timeline.Events] goes through the log.
type Timeline struct {
	ClusterID string
	// Notes say what is not known.
	Notes []string
	// Copies are the copies that are read, Histories the versions of the log they have; of one copy there are none.
	Copies    []string
	Histories []History
	Damaged   bool // reports that a part of a log could not be read, once the events were made

	opts  Options
	parts []part
	// terms are the times in which controllers led, and health is how well partitions were, as far as events were made.
	terms  []Term
	health health
	onPage bool     // the health is needed, whatever the events
	others []*Event // the events that are not made of records, in order

	build *image.Builder // has the state after the last record that was read
}

// Read finds out what the copies of one cluster's log have in common. Events are in order of time, each once, with the copies that have it when
// not all have. Where copies diverge, each history has its own events. The time before the log of the copy that goes furthest begins is
// taken from one that reaches back further.
func Read(logs []*metalog.Log, opts Options) (*Timeline, error) {
	t := &Timeline{opts: opts}
	if err := t.compare(logs); err != nil {
		return nil, err
	}
	if err := cmp.Or(t.findRanges(), t.snapshots(logs)); err != nil {
		return nil, err
	}
	if len(t.Histories) > 1 { // who led when has to be known before the first event
		t.opts.Kinds = []Kind{"none"}
		for i := range t.Histories {
			for _, err := range t.read(i) {
				if err != nil {
					return nil, err
				}
			}
		}
		t.opts.Kinds = opts.Kinds
		t.diverged()
		t.twoLeaders()
	}
	t.others = slices.DeleteFunc(t.others, func(e *Event) bool { return !opts.wants(e.Kind) })
	slices.SortStableFunc(t.others, func(a, b *Event) int { return cmp.Compare(a.Offset, b.Offset) })
	return t, nil
}

// findRanges finds what has to be read of each part for the events that are wanted.
func (t *Timeline) findRanges() error {
	for i := range t.parts {
		p := &t.parts[i]
		span, err := t.opts.Span(p.log)
		if err != nil {
			return err
		}
		span.From = max(span.From, p.from)
		span.To = max(span.From, min(span.To, p.to))
		span.Unchecked = t.opts.trustsSnapshots
		base, err := p.log.Start(span)
		if err != nil {
			return err
		}
		if (base.HasSnapshot || base.Unknown) && base.Offset > span.From && p.history == 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("the metadata log of %s starts at offset %d; earlier events cannot be shown",
				copyName(p.log), base.Offset))
		}
		p.span = span
	}
	return nil
}

// Events goes through the log and yields what happened, in order of time. An event is valid until the next one. An error ends it.
func (t *Timeline) Events() iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		t.events()(func(e *Event, err error) bool {
			if err == nil {
				e.fill()
			}
			return yield(e, err)
		})
	}
}

func (t *Timeline) events() iter.Seq2[*Event, error] {
	if len(t.Histories) > 1 {
		return t.merged
	}
	return t.read(0)
}

// read makes the events of a history.
func (t *Timeline) read(history int) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		t.terms = slices.DeleteFunc(t.terms, func(term Term) bool { return term.History == history })
		others := slices.DeleteFunc(slices.Clone(t.others), func(e *Event) bool { return e.History != history })
		for i := range t.parts {
			p := &t.parts[i]
			if p.history != history {
				continue
			}
			more, err := t.readPart(p, func(e *Event) bool {
				for len(others) > 0 && others[0].before(e) {
					if one := others[0]; one.Kind == Damage { // its own time is not known
						one.Time, one.LastTime = min(one.Time, e.Time), min(one.Time, e.Time)
					}
					if !yield(others[0], nil) {
						return false
					}
					others = others[1:]
				}
				p.mark(e)
				return yield(e, nil)
			})
			if err != nil {
				yield(nil, err)
			}
			if !more {
				return
			}
		}
		for _, e := range others {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// readPart makes the events of one part; false when no more are wanted.
func (t *Timeline) readPart(p *part, yield func(*Event) bool) (bool, error) {
	o := &observer{build: image.NewBuilder(image.Options{}), opts: &t.opts, onPage: t.onPage, first: p.from == 0}
	o.subjects, o.health.open, o.out = map[about]*subject{}, map[int32]*Fence{}, yield
	if p.history == 0 && !o.first { // it goes on from the part before
		o.health = t.health
		o.health.now = Health{}
	}
	span := p.span
	if !t.onPage && !slices.ContainsFunc(ofPartitions, t.opts.wants) {
		span.Skip = metadata.OfPartition
	}

	// A snapshot makes no events. Its records need a closer look only for the health of the
	// partitions, and for a row of created topics that continues in the log.
	onlyLoadsSnapshot := !t.onPage && !t.opts.wants(TopicCreated)
	if onlyLoadsSnapshot {
		span.LeaveEncoded = o.build.Repeated
	}

	t.build = o.build
	for s, err := range p.log.Replay(span) {
		if d, ok := errors.AsType[*metalog.Damage](err); ok {
			if at := o.image().Provenance; !d.Tail && d.FirstOffset >= 0 && t.opts.HasOffset(d.FirstOffset) && t.opts.wants(Damage) {
				o.waiting = append(o.waiting, damage(d, d.FirstOffset, at.Timestamp, at.Epoch, o.image().Leader.ID))
			}
			t.Damaged = t.Damaged || !d.Tail
			continue
		}
		if err != nil {
			return false, err
		}
		if onlyLoadsSnapshot && s.InSnapshot() {
			o.build.Step(s)
			continue
		}

		wanted := !s.InSnapshot() && t.opts.Contains(s.Offset, s.Timestamp) && s.Offset >= p.from
		if o.look(s, wanted); o.done {
			return false, nil
		}
		if wanted {
			o.term(p.history)
		}
		if p.history == 0 && !s.InSnapshot() {
			t.leave(s)
		}
	}
	o.end()
	t.terms = append(t.terms, o.terms...)
	if p.history == 0 {
		t.health = o.health
	}
	return !o.done, nil
}

// damage returns the event for damage. It is at the given offset where its own are not known.
func damage(d *metalog.Damage, offset, at int64, epoch, controller int32) *Event {
	last := offset
	if d.FirstOffset >= 0 {
		offset, last = d.FirstOffset, max(d.FirstOffset, d.LastOffset)
	}
	return &Event{
		Offset: offset, LastOffset: last, Time: at, LastTime: at, Epoch: epoch, Controller: controller,
		Kind: Damage, Level: Bad, Count: 1, Text: "cannot read metadata records because " + d.Describe(),
	}
}

func copyName(log *metalog.Log) string { return log.LogDir().Path }

// snapshots adds when which node took a snapshot; the time is that of the last record in it.
func (t *Timeline) snapshots(logs []*metalog.Log) error {
	taken := map[metalog.Name]*Event{}
	for _, log := range logs {
		node := int32(-1)
		if p, err := log.LogDir().Properties(); err == nil && !p.NoNodeID {
			node = p.NodeID
		}
		for _, n := range log.Snapshots {
			if !t.opts.HasOffset(n.Offset - 1) {
				continue
			}
			e := taken[n]
			if e == nil {
				at, err := log.SnapshotTime(n)
				if err != nil {
					return err
				}
				e = &Event{
					Offset: n.Offset - 1, LastOffset: n.Offset - 1, Time: at, LastTime: at, Epoch: n.Epoch, Controller: -1,
					Kind: SnapshotTaken, Level: Info,
				}
				taken[n] = e
			}
			e.Count++
			if node >= 0 {
				e.Nodes = append(e.Nodes, node)
			}
		}
	}
	for n, e := range taken {
		if !t.opts.Contains(e.Offset, e.Time) {
			continue
		}
		who := "a node"
		if len(e.Nodes) > 0 {
			slices.Sort(e.Nodes)
			e.Nodes = slices.Compact(e.Nodes)
			who = text.Nodes("node", e.Nodes)
		}
		e.Text = fmt.Sprintf("snapshot with end offset %d was taken (stored on %s)", n.Offset, who)
		t.others = append(t.others, e)
	}
	return nil
}
