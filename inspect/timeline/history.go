package timeline

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A History is one branch of a log whose copies have diverged. The first history is that
// of the most advanced copy. Each other history starts where it diverges from the first.
type History struct {
	Copies []string `json:"copies"` // the names of the copies that end in this history
	Offset int64    `json:"offset"` // the first offset

	// These times are in milliseconds since the Unix epoch, or 0 if unknown.
	Left int64 `json:"left"` // of the last record shared with the first history
	Time int64 `json:"time"` // of the first record
	End  int64 `json:"end"`  // of the last record

	// Trusted is false for all histories if more than one may have been committed.
	Trusted bool `json:"trusted"`
}

// A Term is the period in which one controller was the leader.
type Term struct {
	Epoch  int32 `json:"epoch"`
	Leader int32 `json:"leader"` // the node ID, or -1 if unknown

	// From and To are the times of the first and last record, in milliseconds since the
	// Unix epoch. They are close to the real bounds, because a leader writes twice a second.
	From int64 `json:"from"`
	To   int64 `json:"to"`

	History int `json:"history"` // an index into [Timeline.Histories]

	firstOffset, lastOffset int64 // of the first and last record
}

// A part is a range of one copy's log from which events are derived. A history has one
// part, or two if its oldest records come from another copy.
type part struct {
	log      *metalog.Log
	from, to int64        // the offsets, with to exclusive
	history  int          // an index into [Timeline.Histories]
	extents  []copyExtent // one for each copy
	span     metalog.Span // what must be read to produce the selected events
}

// A copyExtent tells how much of a history a copy contains.
type copyExtent struct {
	name  string
	until int64 // exclusive offset
}

// findHistories compares the copies, and decides which copy each history is read from.
func (t *Timeline) findHistories(logs []*metalog.Log) error {
	for _, log := range logs {
		t.Copies = append(t.Copies, copyName(log))
	}
	if len(logs) == 1 {
		t.parts = []part{{log: logs[0], to: math.MaxInt64}}
		return nil
	}

	allCopies, err := copies.Read(logs)
	if err != nil {
		return err
	}
	assessment, err := copies.Assess(allCopies, nil)
	if err != nil {
		return err
	}
	t.ClusterID = assessment.ClusterID

	for i, source := range assessment.Histories() {
		history := History{Copies: []string{}, Trusted: assessment.Conflict == nil}
		if i > 0 {
			history.Offset = copies.Agree(assessment.Best(), source).Until
		}
		t.addHistory(history, source, allCopies)
	}

	t.addDamageOfUnreadCopies(allCopies)
	return t.prependOlderRecords(assessment)
}

// addHistory adds a history that is read from source, and records how much of it each of
// the copies contains.
func (t *Timeline) addHistory(history History, source *copies.Copy, allCopies []*copies.Copy) {
	var extents []copyExtent
	for _, other := range allCopies {
		sharedUntil := copies.Agree(source, other).Until
		endsInHistory := sharedUntil >= other.End && sharedUntil > history.Offset
		if endsInHistory {
			history.Copies = append(history.Copies, other.Name)
		}

		// The comparison stops at damage, but the source is read beyond it.
		if other == source {
			sharedUntil = math.MaxInt64
		}
		extents = append(extents, copyExtent{name: other.Name, until: sharedUntil})
	}

	t.parts = append(t.parts, part{
		log:     source.Log,
		from:    history.Offset,
		to:      math.MaxInt64,
		history: len(t.Histories),
		extents: extents,
	})
	t.Histories = append(t.Histories, history)
}

// addDamageOfUnreadCopies reports damage in the copies that no history is read from. The
// records after the damage are treated as missing from such a copy.
func (t *Timeline) addDamageOfUnreadCopies(allCopies []*copies.Copy) {
	for _, c := range allCopies {
		isRead := slices.ContainsFunc(t.parts, func(p part) bool { return p.log == c.Log })
		if c.Damage == nil || isRead {
			continue
		}

		t.Damaged = true
		if c.Tail != nil {
			t.Notes = append(t.Notes, fmt.Sprintf(
				"%s is corrupt at offset %d, so its later records (up to offset %d) are treated as missing; "+
					"run 'kraftctl inspect timeline %s' to see them",
				c.Name, c.End, c.Tail.Until-1, text.ShellQuote(c.Name)))
		}

		e := newDamageEvent(c.Damage, c.End, c.LastTime, c.LastEpoch, unknownNode)
		e.Copies = []string{c.Name}
		e.History = t.historyOf(c)
		if t.opts.Contains(e.Offset, e.Time) {
			t.extraEvents = append(t.extraEvents, e)
		}
	}
}

// historyOf returns the first history that contains all valid records of c, or 0.
func (t *Timeline) historyOf(c *copies.Copy) int {
	for _, p := range t.parts {
		for _, extent := range p.extents {
			if extent.name == c.Name && extent.until >= c.End {
				return p.history
			}
		}
	}
	return 0
}

// prependOlderRecords extends the first history backward if another copy still has records
// that the most advanced copy has already deleted.
func (t *Timeline) prependOlderRecords(assessment *copies.Assessment) error {
	var bestStart, earliestStart int64
	var oldest *metalog.Log
	for i, c := range assessment.Ranked {
		start, err := c.Log.Start(metalog.Since(0))
		if err != nil {
			return err
		}
		if i == 0 { // the most advanced copy ranks first
			bestStart = start.Offset
			earliestStart = start.Offset
			continue
		}

		// The older records are usable only if they lead up to the most advanced copy.
		startsEarlier := start.Offset < earliestStart && len(c.Log.Segments) > 0
		if startsEarlier && copies.Agree(assessment.Best(), c).Until >= bestStart {
			earliestStart = start.Offset
			oldest = c.Log
		}
	}

	if oldest != nil {
		t.parts[0].from = bestStart
		t.parts = slices.Insert(t.parts, 0, part{log: oldest, to: bestStart, extents: t.parts[0].extents})
	}
	return nil
}

// annotate sets the History of an event that was derived from p. If only some copies contain
// the event, it also sets Copies.
func (p *part) annotate(e *Event) {
	e.History = p.history

	var names []string
	for _, extent := range p.extents {
		if extent.until > e.LastOffset {
			names = append(names, extent.name)
		}
	}
	if len(names) < len(p.extents) {
		e.Copies = names
	}
}

// trackTerm extends the current term by the current record, or starts a new term.
func (o *observer) trackTerm(history int) {
	step := o.step
	if n := len(o.terms); n == 0 || o.terms[n-1].Epoch != step.Epoch {
		o.terms = append(o.terms, Term{
			Epoch:       step.Epoch,
			Leader:      o.state().Leader.ID,
			From:        step.Timestamp,
			To:          step.Timestamp,
			History:     history,
			firstOffset: step.Offset,
		})
	}

	term := &o.terms[len(o.terms)-1]
	term.To = max(term.To, step.Timestamp)
	term.lastOffset = max(term.lastOffset, step.Offset)
}

// copyName returns the name by which events and notes refer to a copy of the log.
func copyName(log *metalog.Log) string { return log.LogDir().Path }
