package image

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TestAllSortsOnlyAfterAChange checks that the cached order of Topics.All follows additions
// and removals, is independent in a clone, and is reused while nothing changes.
func TestAllSortsOnlyAfterAChange(t *testing.T) {
	state := New()
	put := func(id byte, name string) {
		partition := Partition{Replicas: []int32{1}, Directories: []metadata.UUID{{1}}}
		state.Topics.Put(metadata.UUID{15: id}, name, []Partition{partition})
	}

	check := func(state *Image, want ...string) {
		t.Helper()
		var got []string
		for topic := range state.Topics.All() {
			got = append(got, topic.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got topics %v, want %v", got, want)
		}
	}

	put(1, "b")
	check(state, "b")
	put(2, "a")
	check(state, "a", "b")
	clone := state.clone(func(metadata.UUID) bool { return true })
	state.Topics.remove(state.Topics.ByName("b"))
	check(state, "a")
	check(clone, "a", "b")

	for id := range byte(100) {
		put(10+id, fmt.Sprint("topic", id))
	}

	allocations := testing.AllocsPerRun(3, func() {
		for range state.Topics.All() {
		}
	})
	if allocations > 0 {
		t.Errorf("a repeated pass over 101 topics made %v allocations, want 0", allocations)
	}
}

// TestUnsettled checks that a partition is unsettled if it has no leader, has a replica
// outside the ISR, or is being reassigned.
func TestUnsettled(t *testing.T) {
	both := []int32{1, 2}
	state := New()
	state.Topics.Put(metadata.UUID{15: 1}, "t", []Partition{
		{ID: 0, Leader: 1, Replicas: both, ISR: both},
		{ID: 1, Leader: 1, Replicas: both, ISR: []int32{2, 1}},
		{ID: 2, Leader: 1, Replicas: both, ISR: both, LastKnownELR: both},
		{ID: 3, Leader: NoLeader, Replicas: both, ISR: both},
		{ID: 4, Leader: 1, Replicas: both, ISR: []int32{1}},
		{ID: 5, Leader: 1, Replicas: both, ISR: []int32{1, 3}},
		{ID: 6, Leader: 1, Replicas: both, ISR: both, Adding: []int32{2}},
		{ID: 9, Leader: 1, Replicas: both, ISR: both, Removing: []int32{2}},
	})

	var got []int32
	for _, partition := range state.Topics.Unsettled() {
		got = append(got, partition.ID)
	}
	if want := []int32{3, 4, 5, 6, 9}; !slices.Equal(got, want) {
		t.Errorf("got partitions %v, want %v", got, want)
	}
}

// TestPlacedEvaluatesEachPlacementOnce spreads 600 partitions over 3 brokers with 2 disks
// each, which makes 6 distinct placements.
func TestPlacedEvaluatesEachPlacementOnce(t *testing.T) {
	var partitions []Partition
	for id := range int32(600) {
		disk := metadata.UUID{byte(1 + id%2)}
		partitions = append(
			partitions,
			Partition{ID: id, Replicas: []int32{id % 3}, Directories: []metadata.UUID{disk}},
		)
	}

	state := New()
	state.Topics.Put(metadata.UUID{15: 1}, "t", partitions)

	calls := 0
	yielded := 0
	matches := func(placement *Partition) bool {
		calls++
		return placement.Replicas[0] == 0 && placement.Directories[0] == metadata.UUID{1}
	}

	for _, partition := range state.Topics.WithPlacement(matches) {
		yielded++
		if partition.ID%6 != 0 {
			t.Errorf("got partition %d, want only multiples of 6", partition.ID)
		}
	}
	if calls != 6 || yielded != 100 {
		t.Errorf("got %d calls and %d partitions, want 6 calls and 100 partitions", calls, yielded)
	}
}

// TestUnsettledSearchesOnlyAfterAChange checks that every kind of change invalidates the
// cached result of Topics.Unsettled.
func TestUnsettledSearchesOnlyAfterAChange(t *testing.T) {
	both := []int32{1, 2}
	state := New()
	check := func(want ...string) {
		t.Helper()
		var got []string
		for topic, p := range state.Topics.Unsettled() {
			got = append(got, fmt.Sprintf("%s-%d %v", topic.Name, p.ID, p.ELR))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got partitions %q, want %q", got, want)
		}
	}

	state.Topics.Put(metadata.UUID{15: 1}, "a", []Partition{{Leader: 1, Replicas: both, ISR: both}})
	check()
	state.Topics.Put(metadata.UUID{15: 2}, "b", []Partition{{Leader: NoLeader, Replicas: both, ELR: both}})
	check("b-0 [1 2]")
	if allocations := testing.AllocsPerRun(3, func() { state.Topics.findUnsettled() }); allocations > 0 {
		t.Errorf("a repeated search made %v allocations, want 0", allocations)
	}

	a := state.Topics.ByName("a")
	b := state.Topics.ByName("b")
	b.clearELR()
	check("b-0 []")
	a.lists.merge(a.find(0), &metadata.PartitionChangeRecord{Leader: noLeaderChange, Isr: []int32{1}})
	check("a-0 []", "b-0 []")
	a.put(1).leader = NoLeader
	check("a-0 []", "a-1 []", "b-0 []")
	state.Topics.remove(a)
	check("b-0 []")
}
