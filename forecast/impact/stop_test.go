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
		wantStop  bool
		wantText  string // a part of the sentence
	}{
		{name: "no impact", minISR: "2", voters: []int32{1, 2, 3}, restarted: controllersDone},
		{
			name:      "writes are blocked",
			minISR:    "3",
			voters:    []int32{1, 2, 3},
			restarted: controllersDone,
			wantStop:  true,
			wantText:  "will reject writes with acks=all",
		},
		{name: "safe nodes come first", minISR: "3", voters: []int32{1, 2, 3}},
		{
			name:      "two voters",
			minISR:    "2",
			voters:    []int32{1, 2},
			restarted: brokersDone,
			wantStop:  true,
			wantText:  "the quorum will lose its majority",
		},
		{name: "unknown voters", minISR: "2", wantStop: true, wantText: "its voters are unknown"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(newPartition(brokers, brokers), map[string]string{impact.MinISR: test.minISR})
			c.Voters = test.voters
			next := c.Next(test.restarted, singleNodes).StopOnImpact()

			if next.IsStopped() != test.wantStop {
				t.Errorf("IsStopped() = %t, want %t", next.IsStopped(), test.wantStop)
			}
			if isEmpty := len(next.Nodes) == 0; isEmpty != test.wantStop {
				t.Errorf("Nodes = %v, want no nodes: %t", next.Nodes, test.wantStop)
			}
			if got := next.Sentence(); !strings.Contains(got, test.wantText) {
				t.Errorf("Sentence() = %q, want it to contain %q", got, test.wantText)
			}
		})
	}
}

func TestNextWaitsForReassignment(t *testing.T) {
	moving := newPartition([]int32{11, 12, 13}, []int32{11, 12})
	moving.PartitionId = 0 // the default is -1
	moving.AddingReplicas = []int32{13}
	next := newCluster(moving, nil).Next(nil, singleNodes).StopOnImpact()

	const want = "do not restart any node yet: a reassignment is still copying 1 partition (orders-0) to broker 13"
	if got := next.Sentence(); got != want {
		t.Errorf("Sentence() = %q, want %q", got, want)
	}
	if next.IsStopped() {
		t.Error("IsStopped() = true, want false because waiting resolves a reassignment")
	}
}
