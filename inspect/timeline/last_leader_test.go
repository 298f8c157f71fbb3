package timeline

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestElectionFinder(t *testing.T) {
	const recovered = recoveryepoch.Step
	replicas := []int32{1, 2, 3, 4}
	lastKnown := image.Partition{Replicas: replicas, LastKnownELR: []int32{1}}
	outOfSync := image.Partition{Replicas: replicas, ISR: []int32{2}}
	onlyReplica := image.Partition{Replicas: []int32{1}, LastKnownELR: []int32{1}}

	// Broker 1 is elected.
	tests := []struct {
		name                       string
		before                     image.Partition
		outageEpoch, electionEpoch int32
		returns                    int32 // the broker that joins the ISR afterward
		isReported                 bool
		wantAbsent                 []int32
	}{
		{"the last known leader", lastKnown, 3, 4, 0, true, []int32{2, 3, 4}},
		{"an out-of-sync replica", outOfSync, 3, 4, 0, true, []int32{2}},
		{"the previous leader has returned", outOfSync, 3, 4, 2, true, nil},
		{"the only replica", onlyReplica, 3, 4, 0, false, nil},
		{"planned by a recovery", lastKnown, recovered, recovered + 1, 0, false, nil},
		{"a crash after a recovery", lastKnown, recovered + 1, recovered + 2, 3, true, []int32{2, 4}},
	}
	for _, test := range tests {
		after := image.Partition{Replicas: test.before.Replicas, Leader: 1}
		at := func(epoch int32) *metalog.Step { return &metalog.Step{Record: &metalog.Record{Epoch: epoch}} }

		finder := newRecentSummary(0).elections
		finder.observeOutage(at(test.outageEpoch))
		finder.observeElection(at(test.electionEpoch), &image.Topic{}, &test.before, &after)
		finder.observeISR(&image.Topic{}, &image.Partition{ID: 1, ISR: replicas}) // another partition
		finder.observeISR(&image.Topic{}, &image.Partition{ISR: []int32{1, test.returns}})

		isReported := len(finder.found) == 1
		if isReported != test.isReported || isReported && !slices.Equal(finder.found[0].Absent, test.wantAbsent) {
			t.Errorf("%s: got the elections %+v, want reported %t with the absent brokers %v",
				test.name, finder.found, test.isReported, test.wantAbsent)
		}
	}
}
