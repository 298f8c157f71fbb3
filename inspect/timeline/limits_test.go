package timeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// The tests in this file verify that memory use stays bounded for very large logs.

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
		e := Event{
			Offset:     i,
			LastOffset: i,
			Time:       i * 1000, // one event per second
			LastTime:   i * 1000,
			Kind:       ISRShrunk,
			Level:      Warn,
			Topics:     []string{fmt.Sprint("t", i%topicCount)},
			Nodes:      []int32{int32(i % nodeCount)},
		}
		if i%rareInterval == 0 {
			e.Kind = LeaderUnclean
			e.Level = Bad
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
		if e.kind == LeaderUnclean {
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

func TestDownsamplingKeepsPeakAndLastSample(t *testing.T) {
	const (
		sampleCount    = 1_000_000
		intervalMillis = 10
		wantPeak       = 996
		minSamples     = maxHealthSamples / 8
	)

	// The number of offline partitions climbs to the peak repeatedly, and ends at 0.
	var tracker healthTracker
	for i := range sampleCount {
		tracker.current.Offline = i % (wantPeak + 1)
		tracker.sample(int64(i) * intervalMillis)
	}
	tracker.current.Offline = 0
	tracker.sample(sampleCount * intervalMillis)

	n := len(tracker.samples)
	if n < minSamples || n > maxHealthSamples {
		t.Fatalf("got %d samples, want %d to %d", n, minSamples, maxHealthSamples)
	}
	peak := 0
	for _, sample := range tracker.samples {
		peak = max(peak, sample.Offline)
	}
	if peak != wantPeak {
		t.Errorf("got a peak of %d offline partitions, want %d", peak, wantPeak)
	}
	if last := tracker.samples[n-1]; last.Offline != 0 {
		t.Errorf("got last sample %+v, want no offline partitions", last)
	}
}

func TestQueueKeepsLimitedMemoryForReuse(t *testing.T) {
	const mediumCount = 100
	partitionCounts := []int{1, 100_000, 2}
	partitionCounts = append(partitionCounts, slices.Repeat([]int{maxSparePartitions}, mediumCount)...)

	q := queue{yield: func(*Event) bool { return true }}
	for _, count := range partitionCounts {
		q.push(&Event{subject: &subject{}, partitions: make([]partitionChange, count), Topics: make([]string, count)})
	}
	q.releaseAll()

	for _, e := range q.recycled {
		if size := max(cap(e.partitions), cap(e.Topics)); size > maxRecycledPartitions {
			t.Fatalf("a recycled event has room for %d items, want at most %d", size, maxRecycledPartitions)
		}
	}
	if got := len(q.spareLists); got != maxSpareLists {
		t.Errorf("got %d spare lists, want %d", got, maxSpareLists)
	}
	for _, list := range q.spareLists {
		if len(list) > 0 || cap(list) > maxSparePartitions {
			t.Errorf("got a spare list with length %d and capacity %d, want 0 and at most %d",
				len(list), cap(list), maxSparePartitions)
		}
	}
}
