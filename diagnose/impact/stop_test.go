package impact_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/kraft/release"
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
			c := newCluster(newPartition(brokers, brokers), map[string]string{facts.MinISR: test.minISR})
			clear(c.State.Voters)
			c.State.AddStaticVoters(test.voters)
			next := c.Next(test.restarted, impact.ByNode).StopOnImpact()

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
	next := newCluster(moving, nil).Next(nil, impact.ByNode).StopOnImpact()

	const want = "do not restart any node yet: a reassignment is still copying 1 partition (orders-0) to broker 13"
	if got := next.Sentence(); got != want {
		t.Errorf("Sentence() = %q, want %q", got, want)
	}
	if next.IsStopped() {
		t.Error("IsStopped() = true, want false because waiting resolves a reassignment")
	}
}

func TestStopUsesMinISROfBrokers(t *testing.T) {
	brokers := []int32{11, 12, 13}
	minISR := func(value string) map[string]string { return map[string]string{facts.MinISR: value} }
	tests := []struct {
		name   string
		values map[int32]map[string]string
		want   string // a part of the sentence
	}{
		{name: "no broker has answered", want: "min.insync.replicas is unknown"},
		{name: "writes continue", values: map[int32]map[string]string{11: minISR("2")}, want: "restart node 11"},
		{name: "writes are blocked", values: map[int32]map[string]string{11: minISR("3")}, want: "reject writes"},
		{
			name:   "the highest value stands in for a silent broker",
			values: map[int32]map[string]string{98: minISR("1"), 99: minISR("3")},
			want:   "reject writes",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(newPartition(brokers, brokers), nil)
			c.UseBrokerValues(test.values)

			next := c.Next(map[int32]bool{1: true, 2: true, 3: true}, impact.ByNode).StopOnImpact()
			if got := next.Sentence(); !strings.Contains(got, test.want) {
				t.Errorf("Sentence() = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

func TestStopIfUntracked(t *testing.T) {
	const level36 = 14
	brokers := []int32{11, 12, 13}
	tests := []struct {
		name            string
		level           int16
		voters, skipped []int32
		wantStop        bool
	}{
		{name: "dedicated controllers", level: level36, voters: []int32{1, 2, 3}, wantStop: true},
		{name: "one is skipped", level: level36, voters: []int32{1, 2, 3}, skipped: []int32{1}, wantStop: true},
		{name: "all are skipped", level: level36, voters: []int32{1, 2, 3}, skipped: []int32{1, 2, 3}},
		{name: "combined nodes", level: level36, voters: brokers},
		{name: "controllers register", level: release.LevelControllers, voters: []int32{1, 2, 3}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(newPartition(brokers, brokers), nil)
			clear(c.State.Voters)
			c.State.AddStaticVoters(test.voters)
			c.State.Features[release.MetadataVersionFeature] = test.level

			stop := c.StopIfUntracked(test.skipped)
			if isStopped := stop != nil && stop.IsStopped(); isStopped != test.wantStop {
				t.Errorf("StopIfUntracked(%v) = %+v, want a stop: %t", test.skipped, stop, test.wantStop)
			}
		})
	}
}

func TestAppendedAdviceIsPrinted(t *testing.T) {
	next := impact.Wait("node 3 is down")
	next.Append(". Remove voter 3")

	if got, want := next.Sentence(), "do not restart any node yet: node 3 is down. Remove voter 3"; got != want {
		t.Errorf("Sentence() = %q, want %q", got, want)
	}
	if want := "wait: node 3 is down. Remove voter 3"; next.Reason != want {
		t.Errorf("Reason = %q, want %q", next.Reason, want)
	}
}
