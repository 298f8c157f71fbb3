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
