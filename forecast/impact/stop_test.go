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
		want      string // empty if the restart continues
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
		c := newCluster(newPartition(brokers, brokers), map[string]string{impact.MinISR: test.minISR})
		c.Voters = test.voters
		next := c.Next(test.restarted, false).StopOnImpact()

		wantStop := test.want != ""
		hasNodes := len(next.Nodes) > 0
		if next.IsStopped() != wantStop || hasNodes == wantStop || !strings.Contains(next.Sentence(), test.want) {
			t.Errorf("%s: got nodes %v and %q; want stop=%t and %q",
				test.name, next.Nodes, next.Sentence(), wantStop, test.want)
		}
	}
}

func TestNextNamesReassignment(t *testing.T) {
	moving := newPartition([]int32{11, 12, 13}, []int32{11, 12})
	moving.PartitionId = 0
	moving.AddingReplicas = []int32{13}
	next := newCluster(moving, nil).Next(nil, false).StopOnImpact()

	const want = "do not restart any node yet: a reassignment is still copying 1 partition (orders-0) to broker 13"
	if got := next.Sentence(); got != want || next.IsStopped() {
		t.Errorf("got %q, stopped=%t; want %q", got, next.IsStopped(), want)
	}
}
