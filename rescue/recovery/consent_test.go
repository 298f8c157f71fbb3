package recovery

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

func TestAcceptedLosses(t *testing.T) {
	plan := &Plan{
		Seed: Seed{NodeID: 1, Epoch: epochStep, EndOffset: 110},
		TopicData: TopicData{Losses: []reconcile.Loss{
			{Cause: reconcile.NoReplica, Partitions: []string{"lost-0"}},
			{Cause: reconcile.NotOnAnyDisk, Partitions: []string{"deleted-0"}},
			{Cause: reconcile.NotExamined, Partitions: []string{"unexamined-0"}},
		}},
	}
	registeredAt := func(offset int64) *Cluster {
		return &Cluster{State: &image.Image{Brokers: map[int32]*image.Broker{5: {ID: 5, Epoch: offset}}}}
	}

	tests := []struct {
		name     string
		logEpoch int32
		cluster  *Cluster
		want     []string
	}{
		{name: "first start", cluster: registeredAt(20), want: []string{"lost-0", "deleted-0"}},
		{name: "the broker has fetched the recovered log", logEpoch: epochStep + 1},
		{name: "the broker has rejoined, and has lost its disk again", cluster: registeredAt(150)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			machine := newTestMachine(t, "5", roleBroker, UnformattedEmpty, kafkaStopped)
			machine.LogEnd = metalog.OffsetAndEpoch{Epoch: test.logEpoch}
			if got := plan.AcceptedLosses(machine, test.cluster); !slices.Equal(got, test.want) {
				t.Errorf("AcceptedLosses() = %v, want %v", got, test.want)
			}
		})
	}
}
