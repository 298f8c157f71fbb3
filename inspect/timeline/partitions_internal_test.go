package timeline

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestElectionThatCompletesReassignment(t *testing.T) {
	before := image.Partition{
		Leader: 5, Replicas: []int32{4, 5}, ISR: []int32{5}, Adding: []int32{4}, Removing: []int32{5},
	}
	after := image.Partition{Leader: 4, Replicas: []int32{4}, ISR: []int32{4}}
	if isUncleanElection(&before, &after) {
		t.Error("the handover to a replica that has just caught up is unclean, want clean")
	}

	after.Recovery = image.Recovering
	if !isUncleanElection(&before, &after) {
		t.Error("an election that Kafka has marked as unclean is clean, want unclean")
	}
}

func TestFlappingPartitionCountsOnce(t *testing.T) {
	change := func(topic string, partition int32, leader string) partitionChange {
		return partitionChange{topic: topic, partition: partition, detail: "to broker " + leader}
	}
	tests := []struct {
		changes []partitionChange
		want    string
	}{
		{
			changes: []partitionChange{change("a", 0, "1"), change("a", 64, "1"), change("b", 0, "1")},
			want:    "3 partitions in 2 topics (a-0, a-64, b-0) moved to broker 1",
		},
		{
			changes: []partitionChange{change("a", 0, "1"), change("a", 0, "1")},
			want:    "partition a-0 moved to broker 1; 2 changes in total",
		},
		{
			changes: []partitionChange{change("a", 1, "1"), change("a", 1, "2"), change("a", 0, "1")},
			want: "2 partitions (a-1, a-0) moved to broker 1 (2 changes), to broker 2 (1 change); " +
				"3 changes in total",
		},
	}
	for _, test := range tests {
		e := &Event{subject: &subject{infix: " moved "}, partitions: test.changes}
		if got := string(e.describe(nil)); got != test.want {
			t.Errorf("the description of %v is %q, want %q", test.changes, got, test.want)
		}
	}
}
