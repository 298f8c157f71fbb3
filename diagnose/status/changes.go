package status

import (
	"fmt"

	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Changes describes how a later summary differs from an earlier one, in lowercase clauses. It
// ignores the lag and the offset, which change all the time. A new verdict is the last clause.
func Changes(before, after *Summary) []string {
	var changes []string
	hasNewLeader := after.LeaderID != before.LeaderID || after.LeaderEpoch != before.LeaderEpoch
	if hasNewLeader && after.LeaderID != NoLeader {
		changes = append(changes,
			fmt.Sprintf("node %d is the active controller (epoch %d)", after.LeaderID, after.LeaderEpoch))
	}

	// Without the metadata, a node that is not listed may still be registered.
	if after.Partitions != nil {
		changes = append(changes, nodeChanges(before, after)...)
		if before.Partitions == nil || before.Abnormal() != after.Abnormal() {
			changes = append(changes, "partitions: "+after.Abnormal())
		}
	}

	isComplete := before.Partitions != nil && after.Partitions != nil
	hasNewReasons := !isComplete && before.Conclusion() != after.Conclusion()
	if after.Verdict != before.Verdict || hasNewReasons {
		changes = append(changes, after.Conclusion())
	}
	return changes
}

// nodeChanges describes the nodes that have appeared, disappeared, or changed their state or vote.
func nodeChanges(before, after *Summary) []string {
	var changes []string
	for _, node := range after.Nodes {
		earlier, wasListed := before.node(node.ID)
		switch {
		case wasListed && earlier.State != node.State:
			changes = append(changes,
				fmt.Sprintf("node %d is %s (was %s)", node.ID, node.State.Phrase(), earlier.State.Phrase()))
		case !wasListed && (before.Partitions != nil || node.HasProblem()):
			changes = append(changes, fmt.Sprintf("node %d is %s", node.ID, node.State.Phrase()))
		}

		switch {
		case wasListed && node.IsVoter && !earlier.IsVoter:
			changes = append(changes, fmt.Sprintf("node %d became a voter", node.ID))
		case wasListed && !node.IsVoter && earlier.IsVoter:
			changes = append(changes, fmt.Sprintf("node %d is no longer a voter", node.ID))
		}
	}
	for _, node := range before.Nodes {
		if _, isListed := after.node(node.ID); !isListed {
			changes = append(changes, fmt.Sprintf("node %d is no longer part of the cluster", node.ID))
		}
	}
	return changes
}

func (s *Summary) node(id int32) (nodestate.Node, bool) {
	return sliceutil.Find(s.Nodes, func(n nodestate.Node) bool { return n.ID == id })
}
