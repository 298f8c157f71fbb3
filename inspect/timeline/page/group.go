package page

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// maxPageEvents limits the rows of the HTML page, to keep the page responsive.
	maxPageEvents = 100_000
	// maxRareEvents is the number of events up to which a kind is never grouped.
	maxRareEvents = maxPageEvents / 100
	// maxGroupTopics limits the topics that a group of events lists.
	maxGroupTopics = 20
)

// An eventGrouper collects the events for the HTML page. When there are too many, it merges
// the events of each frequent kind that fall into the same bucket of time.
type eventGrouper struct {
	rows          []*tableRow
	total         int                   // the number of events added
	countByKind   map[timeline.Kind]int // the number of events added, by kind
	bucketMinutes int64                 // the width of a bucket, or 0 if nothing has been grouped

	// Once there are buckets, a frequent event joins its group as soon as it is added, which saves
	// the time and memory for its description.
	rowByKey map[groupKey]*tableRow // the latest row of each group
	joined   int                    // the number of such events since the last call of group

	line []byte // reused for each description
}

// A groupKey identifies the events that can share a row.
type groupKey struct {
	bucket  int64
	kind    timeline.Kind
	level   timeline.Level
	history int
}

func newEventGrouper() *eventGrouper {
	return &eventGrouper{countByKind: map[timeline.Kind]int{}, rowByKey: map[groupKey]*tableRow{}}
}

// add adds e, which may lack its description, and groups the events if they exceed maxPageEvents.
func (g *eventGrouper) add(e *timeline.Event) {
	g.total++
	g.countByKind[e.Kind]++

	e.Summarize()
	row := rowOf(e)
	if group := g.findGroup(&row); group != nil {
		group.absorb(&row)
		g.joined++
	} else {
		row.text = e.Description(&g.line)

		// The slices of e will be reused for later events.
		stored := row
		stored.ranges = e.RangesOfTopics()
		stored.nodes = slices.Clone(e.Nodes)
		stored.topics = slices.Clone(e.Topics)
		g.store(&stored)
	}
	if len(g.rows)+g.joined <= maxPageEvents {
		return
	}

	// Shrink to half the limit, so that grouping is not repeated for every new event.
	g.bucketMinutes = max(g.bucketMinutes, 1)
	g.group()
	for len(g.rows) > maxPageEvents/2 {
		g.bucketMinutes *= 2
		g.group()
	}
}

// note explains the grouping to the reader of the page.
func (g *eventGrouper) note() string {
	return fmt.Sprintf(
		"The timeline has %s. Frequent events are grouped into one row per %s, which lists at most %d topics. "+
			"To see individual events, select a shorter period with --from and --to.",
		text.Count(g.total, "event"), text.Count(g.bucketMinutes, "minute"), maxGroupTopics)
}

// keyOf returns the group of row. The bucket width must not be 0.
func (g *eventGrouper) keyOf(row *tableRow) groupKey {
	bucketWidth := g.bucketMinutes * time.Minute.Milliseconds()
	return groupKey{bucket: row.time / bucketWidth, kind: row.kind, level: row.level, history: row.history}
}

// findGroup returns the stored row that should absorb row, or nil if row stays separate.
func (g *eventGrouper) findGroup(row *tableRow) *tableRow {
	if g.bucketMinutes == 0 || g.countByKind[row.kind] <= maxRareEvents {
		return nil
	}
	return g.rowByKey[g.keyOf(row)]
}

// store adds a row.
func (g *eventGrouper) store(row *tableRow) {
	if g.bucketMinutes > 0 {
		g.rowByKey[g.keyOf(row)] = row
	}
	g.rows = append(g.rows, row)
}

// group merges the rows, using the current bucket width.
func (g *eventGrouper) group() {
	rows := g.rows
	g.rows = rows[:0] // a row is never stored at a higher index than before
	g.joined = 0
	clear(g.rowByKey)

	for _, row := range rows {
		if group := g.findGroup(row); group != nil {
			group.absorb(row)
		} else {
			g.store(row)
		}
	}
	clear(rows[len(g.rows):]) // let the garbage collector free the absorbed rows
}
