package timeline

import (
	"iter"
	"math"
)

// This file merges the events of diverged histories into one sequence.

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

// advance loads the next event or error of the history.
func (c *historyCursor) advance() {
	c.event, c.err, c.ok = c.next()
	if c.event != nil {
		c.latest = max(c.latest, c.event.Time)
	}
}

// mergeHistories yields the events of all histories, interleaved by time. It ends after
// the first error.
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
		wantsMore := yield(earliest.event, earliest.err)
		if !wantsMore || earliest.err != nil {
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
