package timeline

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file derives the events for copies of a log that have diverged. Each branch of the
// log is a history, and a term is the period in which one controller was the leader.

// addDivergenceEvents reports where the histories diverge and where their leaders overlap.
// It also sets the start and end time of each history. All of this depends on the terms of
// every history, so the logs are read an extra time.
func (t *Timeline) addDivergenceEvents() error {
	if err := t.collectTerms(); err != nil {
		return err
	}

	for i := range t.Histories {
		terms := sliceutil.Filter(t.terms, func(term Term) bool { return term.History == i })
		t.Histories[i].extendTimes(terms)
		if i != mainHistory && len(terms) > 0 {
			t.extraEvents = append(t.extraEvents, t.newDivergenceEvent(i, terms))
		}
	}
	t.extraEvents = append(t.extraEvents, t.findSplitBrains()...)
	return nil
}

// extendTimes makes h.Time and h.End cover the given terms, which are in log order.
func (h *History) extendTimes(terms []Term) {
	for _, term := range terms {
		if h.Time == 0 { // not yet known
			h.Time = term.From
		}
		h.End = max(h.End, term.To)
	}
}

// collectTerms replays all histories only for the side effect of filling t.terms.
func (t *Timeline) collectTerms() error {
	// Deselect all events during the replay, so that no time is spent on deriving them.
	selectedKinds := t.opts.Kinds
	t.opts.Kinds = []Kind{noKind}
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

	// In a trusted history, the divergence is harmless because no committed record is lost.
	level := Warn
	outcome := "the diverged records were never committed and will be truncated when a leader is available"
	if !history.Trusted {
		level = Bad
		outcome = "both logs may contain committed records (run 'kraftctl inspect compare' on both for details)"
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
			text.And(history.Copies), text.And(t.Histories[mainHistory].Copies), history.Offset, epochs, outcome),
	}
}

// describeTerm returns a phrase such as "epoch 6 led by controller 3".
func describeTerm(term Term) string {
	leader := "an unknown controller"
	if term.Leader >= 0 {
		leader = fmt.Sprintf("controller %d", term.Leader)
	}
	return fmt.Sprintf("epoch %d led by %s", term.Epoch, leader)
}

// findSplitBrains returns an event for each pair of terms in which two leaders wrote
// different histories at the same time.
func (t *Timeline) findSplitBrains() []*Event {
	var events []*Event
	for _, base := range t.terms {
		for _, branch := range t.terms {
			// Ordering the pair by history finds each pair only once.
			if base.History < branch.History && t.isSplitBrain(base, branch) {
				events = append(events, newSplitBrainEvent(base, branch))
			}
		}
	}
	return events
}

// isSplitBrain reports whether the leader of base was still writing after the history of
// branch had diverged, while branch had another leader in another epoch.
func (t *Timeline) isSplitBrain(base, branch Term) bool {
	if base.Leader == branch.Leader || base.Epoch == branch.Epoch {
		return false
	}
	overlapInTime := max(base.From, branch.From) <= min(base.To, branch.To)
	reachesDivergence := base.lastOffset >= t.Histories[branch.History].Offset
	return overlapInTime && reachesDivergence
}

// newSplitBrainEvent returns the event for the period in which two terms overlap.
func newSplitBrainEvent(base, branch Term) *Event {
	return &Event{
		Offset:     branch.firstOffset,
		LastOffset: branch.lastOffset,
		Time:       max(base.From, branch.From),
		LastTime:   min(base.To, branch.To),
		Epoch:      max(base.Epoch, branch.Epoch),
		Controller: base.Leader,
		Kind:       TwoLeaders,
		Level:      Bad,
		Nodes:      []int32{base.Leader, branch.Leader},
		Count:      2, // leaders
		History:    branch.History,
		Text: fmt.Sprintf(
			"SPLIT BRAIN: controller %d (epoch %d) and controller %d (epoch %d) were leaders at the same time",
			base.Leader, base.Epoch, branch.Leader, branch.Epoch),
	}
}

// trackSharedRecord updates [History.Left], the time of the last shared record, in each
// history that diverges after r, which is a record of p.
func (t *Timeline) trackSharedRecord(p *part, r *metalog.Record) {
	if p.history != mainHistory || r.InSnapshot() {
		return
	}
	for i := mainHistory + 1; i < len(t.Histories); i++ {
		if history := &t.Histories[i]; r.Offset < history.Offset {
			history.Left = r.Timestamp
		}
	}
}
