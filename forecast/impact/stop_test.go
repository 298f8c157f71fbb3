package impact_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/forecast/impact"
)

func TestStopOnImpact(t *testing.T) {
	brokers := []int32{11, 12, 13}
	controllersDone := map[int32]bool{1: true, 2: true, 3: true}
	brokersDone := map[int32]bool{11: true, 12: true, 13: true}

	tests := []struct {
		name      string
		minISR    string
		voters    []int32
		restarted map[int32]bool
		want      string // a part of the sentence; empty if the restart continues
	}{
		{name: "no impact", minISR: "2", voters: []int32{1, 2, 3}, restarted: controllersDone},
		{
			name:      "writes are blocked",
			minISR:    "3",
			voters:    []int32{1, 2, 3},
			restarted: controllersDone,
			want:      "will reject writes with acks=all",
		},
		{name: "safe nodes come first", minISR: "3", voters: []int32{1, 2, 3}},
		{
			name:      "two voters",
			minISR:    "2",
			voters:    []int32{1, 2},
			restarted: brokersDone,
			want:      "the quorum will lose its majority",
		},
		{name: "unknown voters", minISR: "2", want: "its voters are unknown"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(newPartition(brokers, brokers), map[string]string{impact.MinISR: test.minISR})
			c.Voters = test.voters
			next := c.Next(test.restarted, false).StopOnImpact()

			wantStop := test.want != ""
			if next.IsStopped() != wantStop {
				t.Errorf("IsStopped() = %t, want %t", next.IsStopped(), wantStop)
			}
			if isEmpty := len(next.Nodes) == 0; isEmpty != wantStop {
				t.Errorf("Nodes = %v, want no nodes: %t", next.Nodes, wantStop)
			}
			if got := next.Sentence(); !strings.Contains(got, test.want) {
				t.Errorf("Sentence() = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

func TestNextNamesReassignment(t *testing.T) {
	moving := newPartition([]int32{11, 12, 13}, []int32{11, 12})
	moving.PartitionId = 0
	moving.AddingReplicas = []int32{13}
	next := newCluster(moving, nil).Next(nil, false).StopOnImpact()

	const want = "do not restart any node yet: a reassignment is still copying 1 partition (orders-0) to broker 13"
	if got := next.Sentence(); got != want {
		t.Errorf("Sentence() = %q, want %q", got, want)
	}
	if next.IsStopped() {
		t.Error("IsStopped() = true, want false because waiting resolves a reassignment")
	}
}
