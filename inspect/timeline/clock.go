package timeline

// This file handles timestamps that decrease; see [metalog.ClockCorrection].

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// trackClock looks for a clock correction at r, which is a record of p.
func (t *Timeline) trackClock(p *part, r *metalog.Record) {
	if p.history == mainHistory && !r.InSnapshot() && r.Offset >= p.from {
		t.clock.Observe(r.Offset, r.Timestamp)
	}
}

// ClockNote returns the note that the time goes back within the selected range, or "". It is final only
// after the events have been read.
func (t *Timeline) ClockNote() string {
	isSelected := func(c metalog.ClockCorrection) bool {
		return t.opts.Contains(c.Offset, c.To) || t.opts.Contains(c.Offset-1, c.From)
	}
	return metalog.DescribeClockCorrections(sliceutil.Filter(t.clock.Corrections, isSelected))
}

// allNotes returns t.Notes and the note about the clock. Call it after the events have been read.
func (t *Timeline) allNotes() []string {
	if note := t.ClockNote(); note != "" {
		return append(slices.Clip(t.Notes), note)
	}
	return t.Notes
}

// isDistortedBy reports whether the length of g cannot be derived from its timestamps, because of c.
func (g leaderGap) isDistortedBy(c metalog.ClockCorrection) bool {
	if g.before.lastOffset < c.Offset && c.Offset <= g.after.firstOffset {
		return true
	}

	// The log does not show a jump forward, but c may undo one, or be undone by one. The gap is taken to
	// contain that jump if the jump would fit, and would be most of the gap.
	fits := g.duration()/2 <= c.Size() && c.Size() <= g.duration()
	isInEitherTerm := g.before.firstOffset <= c.Offset && c.Offset <= g.after.lastOffset
	returnsIntoGap := c.Offset > g.after.firstOffset && c.To < g.after.From
	return fits && (isInEitherTerm || returnsIntoGap)
}
