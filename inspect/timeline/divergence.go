package timeline

import (
	"fmt"
	"iter"
	"math"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file handles copies of a log that have diverged into several histories. A term is
// the period in which one controller was the leader.

// addDivergenceEvents reports where the histories diverge and where their leaders overlap.
// These events depend on the terms of all histories, so the logs are read an extra time.
func (t *Timeline) addDivergenceEvents() error {
	if err := t.collectTerms(); err != nil {
		return err
	}

	for i := range t.Histories {
		history := &t.Histories[i]
		terms := sliceutil.Filter(t.terms, func(term Term) bool { return term.History == i })
		for _, term := range terms {
			if history.Time == 0 {
				history.Time = term.From
			}
			history.End = max(history.End, term.To)
		}
		// The first history is the one from which the others diverge.
		if i > 0 && len(terms) > 0 {
			t.extraEvents = append(t.extraEvents, t.newDivergenceEvent(i, terms))
		}
	}

	for _, a := range t.terms {
		for _, b := range t.terms {
			if t.isSplitBrain(a, b) {
				t.extraEvents = append(t.extraEvents, newSplitBrainEvent(a, b))
			}
		}
	}
	return nil
}

// collectTerms reads all histories to fill t.terms, without producing events.
func (t *Timeline) collectTerms() error {
	// An empty list would select all kinds, so select a kind that does not exist.
	selectedKinds := t.opts.Kinds
	t.opts.Kinds = []Kind{"none"}
	defer func() { t.opts.Kinds = selectedKinds }()

	for i := range t.Histories {
		for _, err := range t.readHistory(i) {
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// newDivergenceEvent returns the event for the start of a history with the given terms.
func (t *Timeline) newDivergenceEvent(index int, terms []Term) *Event {
	history := t.Histories[index]
	level := Warn
	outcome := "the diverged records were never committed and will be truncated when a leader is available"
	if !history.Trusted {
		level = Bad
		outcome = "both logs may contain committed records (run 'kraftctl inspect compare' for details)"
	}
	epochs := strings.Join(sliceutil.Map(terms, describeTerm), ", ")

	return &Event{
		Offset:     history.Offset,
		LastOffset: history.Offset,
		Time:       history.Time,
		LastTime:   history.End,
		Epoch:      terms[0].Epoch,
		Controller: terms[0].Leader,
		Kind:       HistoryDiverged,
		Level:      level,
		Count:      1,
		Copies:     history.Copies,
		History:    index,
		Text: fmt.Sprintf("the log of %s diverged from the log of %s at offset %d (%s); %s",
			text.And(history.Copies), text.And(t.Histories[0].Copies), history.Offset, epochs, outcome),
	}
}

func describeTerm(term Term) string {
	leader := "an unknown controller"
	if term.Leader >= 0 {
		leader = fmt.Sprintf("controller %d", term.Leader)
	}
	return fmt.Sprintf("epoch %d led by %s", term.Epoch, leader)
}

// isSplitBrain reports whether two leaders wrote different histories at the same time.
// So that each pair is found once, a must belong to the history with the lower index.
func (t *Timeline) isSplitBrain(a, b Term) bool {
	if a.History >= b.History {
		return false
	}
	if a.Leader == b.Leader || a.Epoch == b.Epoch {
		return false
	}
	overlapInTime := max(a.From, b.From) <= min(a.To, b.To)
	reachesDivergence := a.lastOffset >= t.Histories[b.History].Offset
	return overlapInTime && reachesDivergence
}

// newSplitBrainEvent returns the event for the period in which a and b overlap.
func newSplitBrainEvent(a, b Term) *Event {
	return &Event{
		Offset:     b.firstOffset,
		LastOffset: b.lastOffset,
		Time:       max(a.From, b.From),
		LastTime:   min(a.To, b.To),
		Epoch:      max(a.Epoch, b.Epoch),
		Controller: a.Leader,
		Kind:       TwoLeaders,
		Level:      Bad,
		Nodes:      []int32{a.Leader, b.Leader},
		Count:      2,
		History:    b.History,
		Text: fmt.Sprintf(
			"SPLIT BRAIN: controller %d (epoch %d) and controller %d (epoch %d) were leaders at the same time",
			a.Leader, a.Epoch, b.Leader, b.Epoch),
	}
}

// trackSharedRecord takes a record of the first history. In each history that diverges after
// that record, it updates [History.Left], the time of the last shared record.
func (t *Timeline) trackSharedRecord(step *metalog.Step) {
	for i := 1; i < len(t.Histories); i++ {
		if h := &t.Histories[i]; step.Offset < h.Offset {
			h.Left = step.Timestamp
		}
	}
}

// A historyCursor holds the next event of one history during a merge.
type historyCursor struct {
	next  func() (*Event, error, bool)
	event *Event
	err   error
	ok    bool // event or err is set

	// latest is the highest event time so far. It is the sort key, so that a history
	// stays in offset order even if a clock was set back.
	latest int64
}

func (c *historyCursor) advance() {
	c.event, c.err, c.ok = c.next()
	if c.event != nil {
		c.latest = max(c.latest, c.event.Time)
	}
}

// mergeHistories yields the events of all histories, interleaved by time.
func (t *Timeline) mergeHistories(yield func(*Event, error) bool) {
	cursors := make([]historyCursor, len(t.Histories))
	for i := range cursors {
		next, stop := iter.Pull2(t.readHistory(i))
		defer stop()
		cursors[i] = historyCursor{next: next, latest: math.MinInt64}
		cursors[i].advance()
	}

	for {
		earliest := earliestCursor(cursors)
		if earliest == nil {
			return
		}
		if !yield(earliest.event, earliest.err) || earliest.err != nil {
			return
		}
		earliest.advance()
	}
}

// earliestCursor returns the cursor whose event comes next, or nil if all are exhausted.
func earliestCursor(cursors []historyCursor) *historyCursor {
	var earliest *historyCursor
	for i := range cursors {
		cursor := &cursors[i]
		if !cursor.ok {
			continue
		}
		if earliest == nil || cursor.latest < earliest.latest {
			earliest = cursor
		}
	}
	return earliest
}
