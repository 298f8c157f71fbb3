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
	events        []Event
	total         int          // the number of events added
	countByKind   map[Kind]int // the number of events added, by kind
	bucketMinutes int64        // the width of a bucket, or 0 if nothing has been grouped
}

func newEventGrouper() *eventGrouper {
	return &eventGrouper{countByKind: map[Kind]int{}}
}

// add stores a copy of e, and groups the events if they exceed maxPageEvents.
func (g *eventGrouper) add(e *Event) {
	g.total++
	g.countByKind[e.Kind]++

	// The slices of e will be reused for later events.
	stored := *e
	stored.Nodes = slices.Clone(e.Nodes)
	stored.Topics = slices.Clone(e.Topics)
	stored.partitions = nil
	stored.line = nil
	g.events = append(g.events, stored)
	if len(g.events) <= maxPageEvents {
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

// group merges events in place, using the current bucket width.
func (g *eventGrouper) group() {
	type groupKey struct {
		bucket  int64
		kind    Kind
		level   Level
		history int
	}
	bucketWidth := g.bucketMinutes * time.Minute.Milliseconds()

	kept := g.events[:0]
	indexByKey := map[groupKey]int{}
	for _, e := range g.events {
		key := groupKey{bucket: e.Time / bucketWidth, kind: e.Kind, level: e.Level, history: e.History}
		index, exists := indexByKey[key]
		isFrequent := g.countByKind[e.Kind] > maxRareEvents
		if exists && isFrequent {
			kept[index].absorb(&e)
			continue
		}
		indexByKey[key] = len(kept)
		kept = append(kept, e)
	}

	clear(g.events[len(kept):]) // let the garbage collector free the absorbed events
	g.events = kept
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
	e.Partitions = nil // a group does not list partition IDs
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
