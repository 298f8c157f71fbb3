package timeline

import (
	"fmt"
	"strings"
	"testing"
)

// TestThin folds what is frequent, keeps what is rare, and loses no count.
func TestThin(t *testing.T) {
	few := thinned{count: map[Kind]int{}}
	for i := range 1_000_000 {
		e := Event{Offset: int64(i), LastOffset: int64(i), Time: int64(i) * 1000, LastTime: int64(i) * 1000, Kind: ISRShrunk, Level: Warn, Count: 2, Topics: []string{fmt.Sprint("t", i%70)}, Nodes: []int32{int32(i % 5)}}
		if i%10_000 == 0 {
			e.Kind, e.Level = LeaderUnclean, Bad
		}
		few.add(&e)
	}
	few.fold()
	if n := len(few.events); n > maxEvents || n < 5000 || !strings.Contains(few.note(), "The timeline has 1000000 events. ") {
		t.Errorf("%d events are left, %q", n, few.note())
	}
	partitions, events, bad := 0, 0, 0
	for i, e := range few.events {
		partitions, events = partitions+e.Count, events+1+e.more
		if e.Kind == LeaderUnclean {
			bad++
		}
		if i > 0 && e.Time < few.events[i-1].Time || len(e.Topics) > maxTopics || e.more > 0 && len(e.Nodes) != 5 {
			t.Fatalf("%+v", e)
		}
	}
	if partitions != 2_000_000 || events != 1_000_000 || bad != 100 {
		t.Errorf("%d partitions, %d events, %d unclean elections", partitions, events, bad)
	}
}

func TestThinHealth(t *testing.T) {
	var h health
	for i := range 1_000_000 {
		h.now.Offline = i % 997
		h.sample(int64(i) * 10)
	}
	h.now.Offline = 0
	h.sample(10_000_000)
	worst := 0
	for _, s := range h.samples {
		worst = max(worst, s.Offline)
	}
	if n := len(h.samples); n > maxHealth || n < maxHealth/8 || worst != 996 || h.samples[n-1].Offline != 0 {
		t.Errorf("%d samples, the highest is %d, the last %+v", n, worst, h.samples[n-1])
	}
}

// The memory of an event about many partitions is not kept for later ones, which are mostly about few.
func TestQueueKeepsLittleMemory(t *testing.T) {
	q := queue{out: func(*Event) bool { return true }}
	for _, n := range []int{1, 100_000, 2} {
		q.waiting = append(q.waiting, &Event{subject: &subject{words: make([]string, 3)}, parts: make([]affected, n)})
	}
	q.end()
	if len(q.spares) != 2 {
		t.Errorf("%d spare events are left", len(q.spares))
	}
}
