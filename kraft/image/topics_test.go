package image

import (
	"fmt"
	"iter"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// putTopic adds a topic with one partition to state. The last byte of its ID is id.
func putTopic(state *Image, id byte, name string) {
	p := Partition{Replicas: []int32{1}, Directories: []metadata.UUID{{1}}}
	state.Topics.Put(metadata.UUID{15: id}, name, []Partition{p})
}

// TestAllFollowsChanges checks that the cached order of Topics.All follows additions and
// removals, and is independent in a clone.
func TestAllFollowsChanges(t *testing.T) {
	check := func(step string, state *Image, want ...string) {
		t.Helper()
		var got []string
		for topic := range state.Topics.All() {
			got = append(got, topic.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got topics %v, want %v", step, got, want)
		}
	}

	state := New()
	putTopic(state, 1, "b")
	check("after adding b", state, "b")

	putTopic(state, 2, "a")
	check("after adding a", state, "a", "b")

	clone := state.clone()
	state.Topics.remove(state.Topics.ByName("b"))
	check("after removing b", state, "a")
	check("clone from before the removal", clone, "a", "b")
}

// TestAllReusesTheOrder checks that Topics.All does not sort again while nothing changes.
func TestAllReusesTheOrder(t *testing.T) {
	const topicCount = 100
	state := New()
	for id := range byte(topicCount) {
		putTopic(state, id, fmt.Sprint("topic", id))
	}

	// AllocsPerRun does not count its first call, which sorts the topics.
	allocations := testing.AllocsPerRun(100, func() {
		for range state.Topics.All() {
		}
	})
	if allocations > 0 {
		t.Errorf("a repeated pass over %d topics made %v allocations, want 0", topicCount, allocations)
	}
}

// TestFilters checks which partitions each iterator selects. A partition is unsettled if it has no
// leader, has a replica outside the ISR, or is being reassigned.
func TestFilters(t *testing.T) {
	both := []int32{1, 2}
	state := New()
	state.Topics.Put(metadata.UUID{15: 1}, "t", []Partition{
		// Settled partitions.
		{ID: 0, Leader: 1, Replicas: both, ISR: both},
		{ID: 1, Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{3, 1}},
		{ID: 2, Leader: 1, Replicas: both, ISR: both, LastKnownELR: both},

		// Unsettled partitions. The last one follows a gap in the numbers.
		{ID: 3, Leader: NoLeader, Replicas: both, ISR: both},
		{ID: 4, Leader: 1, Replicas: both, ISR: []int32{1}},
		{ID: 5, Leader: 1, Replicas: both, ISR: []int32{1, 3}},
		{ID: 6, Leader: 1, Replicas: both, ISR: both, Adding: []int32{2}},
		{ID: 9, Leader: 1, Replicas: both, ISR: both, Removing: []int32{2}},
	})

	tests := []struct {
		name       string
		partitions iter.Seq2[*Topic, Partition]
		want       []int32
	}{
		{"Unsettled", state.Topics.Unsettled(), []int32{3, 4, 5, 6, 9}},
		{"Offline", state.Topics.Offline(), []int32{3}},
		{"Reassigning", state.Topics.Reassigning(), []int32{6, 9}},
		{"WithReplicaOn(3)", state.Topics.WithReplicaOn(func(id int32) bool { return id == 3 }), []int32{1}},
	}
	for _, test := range tests {
		var got []int32
		for _, p := range test.partitions {
			got = append(got, p.ID)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s yields partitions %v, want %v", test.name, got, test.want)
		}
	}
}

// TestWithPlacementEvaluatesEachPlacementOnce spreads partitions evenly over all disks of
// all brokers, and selects those on the first disk of the first broker.
func TestWithPlacementEvaluatesEachPlacementOnce(t *testing.T) {
	const (
		brokers                = 3
		disksPerBroker         = 2
		placements             = brokers * disksPerBroker
		partitionsPerPlacement = 100
	)

	var partitions []Partition
	for id := range int32(placements * partitionsPerPlacement) {
		disk := metadata.UUID{byte(1 + id%disksPerBroker)}
		p := Partition{ID: id, Replicas: []int32{id % brokers}, Directories: []metadata.UUID{disk}}
		partitions = append(partitions, p)
	}

	state := New()
	state.Topics.Put(metadata.UUID{15: 1}, "t", partitions)

	yielded := 0
	matches := func(placement *Partition) bool {
		return placement.Replicas[0] == 0 && placement.Directories[0] == metadata.UUID{1}
	}

	for _, p := range state.Topics.WithPlacement(matches) {
		yielded++
		if p.ID%placements != 0 {
			t.Errorf("got partition %d, want only multiples of %d", p.ID, placements)
		}
	}
	if yielded != partitionsPerPlacement {
		t.Errorf("got %d partitions, want %d", yielded, partitionsPerPlacement)
	}
}
