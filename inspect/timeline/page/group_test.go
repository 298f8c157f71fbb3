package page

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
)

// TestGrouperKeepsRareEventsAndTotals verifies that frequent events are grouped, rare
// events are kept, and no event is left uncounted.
func TestGrouperKeepsRareEventsAndTotals(t *testing.T) {
	const (
		eventCount   = 1_000_000
		rareInterval = 10_000
		nodeCount    = 5
		topicCount   = 70   // more than maxGroupTopics
		minRows      = 5000 // fewer rows would mean needlessly coarse groups
	)
	grouper := newEventGrouper()
	for i := range int64(eventCount) {
		e := timeline.Event{
			Offset:     i,
			LastOffset: i,
			Time:       i * 1000, // one event per second
			LastTime:   i * 1000,
			Kind:       timeline.ISRShrunk,
			Level:      timeline.Warn,
			Topics:     []string{fmt.Sprint("t", i%topicCount)},
			Nodes:      []int32{int32(i % nodeCount)},
		}
		if i%rareInterval == 0 {
			e.Kind = timeline.LeaderUnclean
			e.Level = timeline.Bad
		}
		grouper.add(&e)
	}
	grouper.group()

	if n := len(grouper.rows); n < minRows || n > maxPageEvents {
		t.Errorf("got %d rows, want %d to %d", n, minRows, maxPageEvents)
	}
	if want := "The timeline has 1000000 events. "; !strings.Contains(grouper.note(), want) {
		t.Errorf("got note %q, want it to contain %q", grouper.note(), want)
	}

	var events, rareEvents int
	for i, e := range grouper.rows {
		events += 1 + e.absorbed
		if e.kind == timeline.LeaderUnclean {
			rareEvents++
		}

		if i > 0 && e.time < grouper.rows[i-1].time {
			t.Fatalf("row %d is earlier than the previous row: %+v", i, e)
		}
		if len(e.topics) > maxGroupTopics {
			t.Fatalf("row %d has %d topics, want at most %d", i, len(e.topics), maxGroupTopics)
		}
		if e.absorbed > 0 && len(e.nodes) != nodeCount {
			t.Fatalf("row %d has nodes %v, want all %d", i, e.nodes, nodeCount)
		}
	}
	if events != eventCount {
		t.Errorf("got %d events, want %d", events, eventCount)
	}
	if want := eventCount / rareInterval; rareEvents != want {
		t.Errorf("got %d unclean elections, want %d", rareEvents, want)
	}
}
