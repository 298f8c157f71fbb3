package timeline

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file decides which records to read when several nodes provide a copy of the
// metadata log. The copies can differ in length, and can have diverged.

const (
	// mainHistory is the index of the history of the most advanced copy.
	mainHistory = 0
	// endOfLog is an exclusive offset that lies beyond every record.
	endOfLog = math.MaxInt64
)

// A History is one branch of a log whose copies have diverged. The main history comes first,
// and is that of the most advanced copy. Each other history starts where it diverges from
// the main history.
type History struct {
	Copies []string `json:"copies"` // the names of the copies that end in this history
	Offset int64    `json:"offset"` // the first offset

	// These times are in milliseconds since the Unix epoch, or 0 if unknown.
	Left int64 `json:"left"` // of the last record shared with the main history
	Time int64 `json:"time"` // of the first record
	End  int64 `json:"end"`  // of the last record

	// Trusted is true if the histories do not conflict. If more than one of them may contain
	// committed records, it is false for all.
	Trusted bool `json:"trusted"`
}

// A part is a range of one copy's log from which events are derived. A history has one
// part, and further ones if some records come from another copy or precede every snapshot.
type part struct {
	log      *metalog.Log
	from, to int64        // the offsets, with to exclusive
	history  int          // an index into [Timeline.Histories]
	extents  []copyExtent // one for each copy
	span     metalog.Span // what must be read to produce the selected events

	// early is set if the part has no state to start from. The part that follows starts from a snapshot.
	early *metalog.EarlyRecords

	// These fields are set only if the main history is divided among several copies; see stitch.go.
	stateFrom   int64    // see [recordSource]
	canContinue bool     // the previous part ends at from, and its records are intact
	isContinued bool     // the next part needs the state at the end of this part
	sequels     []sequel // the records of other copies that follow span
}

// isNeeded reports whether p has records to read, or provides the final state of its history.
func (p *part) isNeeded() bool {
	return p.span.From < p.span.To || p.to == endOfLog || p.isContinued
}

// readsDamageOf reports whether the replay of p reaches c.Damage, which must not be nil.
func (p *part) readsDamageOf(c *copies.Copy) bool {
	if p.log != c.Log {
		return false
	}
	if offset := c.Damage.FirstOffset; offset >= 0 && p.history == mainHistory {
		return p.from <= offset && offset < p.to
	}
	return p.to == endOfLog
}

// A copyExtent tells how much of a history a copy contains.
type copyExtent struct {
	name  string
	until int64 // exclusive offset
}

// findHistories compares the copies, and decides which copy each history is read from. It
// sets the ClusterID, Copies, Histories and parts of t, and reports damaged copies.
func (t *Timeline) findHistories(logs []*metalog.Log) error {
	for _, log := range logs {
		t.Copies = append(t.Copies, copyName(log))
	}
	if len(logs) == 1 {
		t.parts = []part{{log: logs[0], to: endOfLog}}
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
	t.NodeIDs = identifyCopies(allCopies)

	for i, source := range assessment.Histories() {
		history := History{Copies: []string{}, Trusted: assessment.Conflict == nil}
		if i != mainHistory {
			history.Offset = copies.Agree(assessment.Best(), source).Until
		}
		t.addHistory(history, source, allCopies)
	}

	if err := t.divideMainHistory(assessment, allCopies); err != nil {
		return err
	}
	t.addDamageOfUnreadCopies(allCopies)
	return nil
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
			sharedUntil = endOfLog
		}
		extents = append(extents, copyExtent{name: other.Name, until: sharedUntil})
	}

	t.parts = append(t.parts, part{
		log:     source.Log,
		from:    history.Offset,
		to:      endOfLog,
		history: len(t.Histories),
		extents: extents,
	})
	t.Histories = append(t.Histories, history)
}

// addDamageOfUnreadCopies reports the damage that lies outside all parts, which
// a replay would never reach. The records after the damage are treated as missing from such
// a copy.
func (t *Timeline) addDamageOfUnreadCopies(allCopies []*copies.Copy) {
	for _, c := range allCopies {
		if c.Damage == nil || slices.ContainsFunc(t.parts, func(p part) bool { return p.readsDamageOf(c) }) {
			continue
		}

		t.Damaged = true
		if hasRecordsAfterDamage := c.Tail != nil; hasRecordsAfterDamage {
			t.Notes = append(t.Notes, fmt.Sprintf(
				"%s is corrupt at offset %d, so its later records (up to offset %d) are treated as missing; "+
					"run 'kraftctl inspect timeline %s' to see them",
				c.Name, c.End, c.Tail.Until-1, text.ShellQuote(c.Name)))
		}

		e := newDamageEvent(c.Damage, c.End, c.LastTime, c.LastEpoch, unknownNode)
		e.Copies = []string{c.Name}
		e.History = t.historyOf(c)
		// The unreadable records are not older than the last valid record.
		if t.overlapsRange(e.Offset, e.LastOffset+1) && e.Time <= t.opts.ToTime {
			t.extraEvents = append(t.extraEvents, e)
		} else {
			t.addUnlistedDamage(c.Damage)
		}
	}
}

// historyOf returns the first history that contains all valid records of c. It falls back
// to the main history.
func (t *Timeline) historyOf(c *copies.Copy) int {
	for _, p := range t.parts {
		for _, extent := range p.extents {
			if extent.name == c.Name && extent.until >= c.End {
				return p.history
			}
		}
	}
	return mainHistory
}

// annotate sets the History of an event that was derived from p. If only some copies contain
// the event, it also sets Copies.
func (p *part) annotate(e *Event) {
	e.History = p.history

	// Most events are in all copies, which leaves Copies empty.
	lacksEvent := func(extent copyExtent) bool { return extent.until <= e.LastOffset }
	if !slices.ContainsFunc(p.extents, lacksEvent) {
		return
	}
	for _, extent := range p.extents {
		if !lacksEvent(extent) {
			e.Copies = append(e.Copies, extent.name)
		}
	}
}

// copyName returns the name by which events and notes refer to a copy of the log.
func copyName(log *metalog.Log) string { return log.LogDir().Path }

// identifyCopies returns the node ID of each copy, by name. It omits the copies that their ID does
// not identify, such as a node's disk and its backup.
func identifyCopies(all []*copies.Copy) map[string]int32 {
	nodeIDs := map[string]int32{}
	for _, group := range sliceutil.GroupBy(all, func(c *copies.Copy) int32 { return c.NodeID }) {
		if len(group) == 1 && group[0].NodeID >= 0 {
			nodeIDs[group[0].Name] = group[0].NodeID
		}
	}
	return nodeIDs
}
