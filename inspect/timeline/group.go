package timeline

import (
	"fmt"
	"math"
	"slices"
	"time"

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
	events        []*Event
	total         int          // the number of events added
	countByKind   map[Kind]int // the number of events added, by kind
	bucketMinutes int64        // the width of a bucket, or 0 if nothing has been grouped

	// Once there are buckets, a frequent event joins its group as soon as it is added, which saves
	// the time and memory for its description.
	indexByKey map[groupKey]int // the index in events of the latest event of each group
	joined     int              // the number of such events since the last call of group

	line []byte // reused for each description
}

// A groupKey identifies the events that can share a row.
type groupKey struct {
	bucket  int64
	kind    Kind
	level   Level
	history int
}

func newEventGrouper() *eventGrouper {
	return &eventGrouper{countByKind: map[Kind]int{}, indexByKey: map[groupKey]int{}}
}

// add adds e, which may lack its description, and groups the events if they exceed maxPageEvents.
func (g *eventGrouper) add(e *Event) {
	g.total++
	g.countByKind[e.Kind]++

	if row := g.findGroup(e); row != nil {
		if len(e.partitions) > 0 {
			e.summarizePartitions()
		}
		row.absorb(e)
		g.joined++
	} else {
		g.line = e.describe(g.line)

		// The slices of e will be reused for later events.
		stored := *e
		stored.Text += string(e.line)
		stored.ranges = e.rangesOfTopics()
		stored.Nodes = slices.Clone(e.Nodes)
		stored.Topics = slices.Clone(e.Topics)
		stored.partitions = nil
		stored.line = nil
		g.store(&stored)
	}
	if len(g.events)+g.joined <= maxPageEvents {
		return
	}

	// Shrink to half the limit, so that grouping is not repeated for every new event.
	g.bucketMinutes = max(g.bucketMinutes, 1)
	g.group()
	for len(g.events) > maxPageEvents/2 {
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

// keyOf returns the group of e. The bucket width must not be 0.
func (g *eventGrouper) keyOf(e *Event) groupKey {
	bucketWidth := g.bucketMinutes * time.Minute.Milliseconds()
	return groupKey{bucket: e.Time / bucketWidth, kind: e.Kind, level: e.Level, history: e.History}
}

// findGroup returns the row that should absorb e, or nil if e needs a row of its own.
func (g *eventGrouper) findGroup(e *Event) *Event {
	if g.bucketMinutes == 0 || g.countByKind[e.Kind] <= maxRareEvents {
		return nil
	}
	if index, exists := g.indexByKey[g.keyOf(e)]; exists {
		return g.events[index]
	}
	return nil
}

// store adds a row.
func (g *eventGrouper) store(e *Event) {
	if g.bucketMinutes > 0 {
		g.indexByKey[g.keyOf(e)] = len(g.events)
	}
	g.events = append(g.events, e)
}

// group merges the events, using the current bucket width.
func (g *eventGrouper) group() {
	events := g.events
	g.events = nil
	g.joined = 0
	clear(g.indexByKey)

	for _, e := range events {
		if row := g.findGroup(e); row != nil {
			row.absorb(e)
		} else {
			g.store(e)
		}
	}
}

// rangesOfTopics returns the value of [Event.ranges] for an event that has been described.
func (e *Event) rangesOfTopics() string {
	if !e.listsPartitions() {
		return ""
	}
	byTopic := map[string][]partitionChange{}
	for topic, changes := range e.partitionsByTopic {
		byTopic[topic] = changes
	}

	var ranges []byte
	for _, topic := range e.Topics {
		ranges = append(appendRanges(ranges, byTopic[topic]), ' ')
	}
	return string(ranges)
}

// absorb merges other into e.
func (e *Event) absorb(other *Event) {
	e.absorbed += 1 + other.absorbed
	e.Count += other.Count
	e.LastOffset = max(e.LastOffset, other.LastOffset)
	e.LastTime = max(e.LastTime, other.LastTime)

	const noLimit = math.MaxInt
	e.Nodes = appendMissing(e.Nodes, other.Nodes, noLimit)
	e.Topics = e.Topics[:min(len(e.Topics), maxGroupTopics)]
	e.Topics = appendMissing(e.Topics, other.Topics, maxGroupTopics)
	e.ranges = "" // a group does not list partition IDs
}

// appendMissing appends the items that list does not contain, until list has limit elements.
func appendMissing[E comparable](list, items []E, limit int) []E {
	for _, item := range items {
		if len(list) >= limit {
			break
		}
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
