package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Each node lacks one condition under which it could keep its old log while the quorum has a leader.
func TestDecideKeepsNoUnsafeLog(t *testing.T) {
	const controller, broker, abandonedEpoch = 2, 7, 500

	plan := &Plan{Mode: Endpoints, Nodes: []Node{{ID: controller}, {ID: broker}}}
	plan.Seed = Seed{NodeID: 1, Epoch: 1000}
	plan.Chosen.Name = "source"
	plan.Copies = []RankedCopy{{Name: "source", EndOffset: 100, LastEpoch: 5}}
	plan.Loss.Kept = 100
	plan.AbandonedEpochs = []int32{abandonedEpoch}
	plan.TopicData.RunningBrokers = []int32{broker}

	tests := []struct {
		name string
		node NodeState
		want Decision
	}{
		{"broker within the seed", NodeState{ID: broker, Disk: PreRecovery}, Decision{Action: Keep}},
		{"broker without a log", NodeState{ID: broker, Disk: NoLog}, Decision{Action: Join}},
		{
			"broker beyond the seed",
			NodeState{ID: broker, Disk: PreRecovery, LogEnd: metalog.OffsetAndEpoch{Offset: 101}},
			Decision{Action: Join},
		},
		{"voter", NodeState{ID: controller, IsController: true, Disk: PreRecovery}, Decision{Action: Keep}},
		{
			"voter with the log of an abandoned recovery",
			NodeState{
				ID: controller, IsController: true, Disk: PreRecovery,
				LogEnd: metalog.OffsetAndEpoch{Epoch: abandonedEpoch, Offset: 101},
			},
			Decision{Action: Join},
		},
		{
			"running voter that has not met the leader",
			NodeState{ID: controller, IsController: true, Disk: PreRecovery, Running: true},
			refuse(StillRunning),
		},
	}
	for _, test := range tests {
		situation := &Situation{Nodes: []NodeState{test.node}, Quorum: QuorumState{HasLeader: true}}
		if got := plan.Rollout().Decide(situation, &test.node); got != test.want {
			t.Errorf("%s: Decide(%+v) = %+v, want %+v", test.name, test.node, got, test.want)
		}
	}
}
