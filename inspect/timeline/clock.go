package timeline

// This file handles timestamps that decrease; see [metalog.ClockCorrection].

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// trackClock looks for a clock correction at r, which is a record of p.
func (t *Timeline) trackClock(p *part, r *metalog.Record) {
	if p.history == mainHistory && !r.InSnapshot() && r.Offset >= p.from {
		t.clock.Observe(r.Offset, r.Timestamp)
	}
}

// clockNote returns the note that the time goes back within the selected range, or "".
func (t *Timeline) clockNote() string {
	isSelected := func(c metalog.ClockCorrection) bool {
		return t.opts.Contains(c.Offset, c.To) || t.opts.Contains(c.Offset-1, c.From)
	}
	return metalog.DescribeClockCorrections(sliceutil.Filter(t.clock.Corrections, isSelected))
}
