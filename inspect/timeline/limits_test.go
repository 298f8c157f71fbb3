package timeline

import (
	"slices"
	"testing"
)

// The tests in this file verify that memory use stays bounded for very large logs.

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
