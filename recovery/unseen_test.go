package recovery

import (
	"strings"
	"testing"
)

// TestExplanationOfEpochWithoutRecords checks how the plan explains an epoch that occurs
// in quorum-state but not in any log.
func TestExplanationOfEpochWithoutRecords(t *testing.T) {
	tests := map[string]struct {
		leader, voted int32 // the IDs in quorum-state
		want          string
	}{
		"a leader is known": {
			leader: 2,
			voted:  noNode,
			want:   "According to node 1, the leader of epoch 29 was node 2, but no provided log contains records",
		},
		"voted for itself": {leader: noNode, voted: 1, want: "epoch 29, in which node 1 was a candidate"},
		"voted for another": {
			leader: noNode,
			voted:  2,
			want:   "epoch 29, which node 1 reached without learning who the leader was",
		},
		"no leader and no vote": {
			leader: noNode,
			voted:  noNode,
			want:   "epoch 29, which node 1 reached without learning who the leader was",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			// The log ends in epoch 1, but quorum-state has reached epoch 29.
			n := newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, 3)
			n.setQuorumState(29, test.leader, test.voted, 1, 2, 3)
			plan := mustPlan(t, Options{Dead: []int32{2, 3}}, n)

			message := strings.Join(plan.Loss.Words, "\n")
			if !strings.Contains(message, test.want) {
				t.Errorf("the explanation lacks %q:\n%s", test.want, message)
			}
			if got := strings.Count(message, "epoch 29"); got != 1 {
				t.Errorf("the explanation mentions epoch 29 %d times, want once:\n%s", got, message)
			}
		})
	}
}
