package recovery

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// RunningLeader is a leader of the cluster that has answered while the plan was created. It affects
// only the text and the steps. It is no reason to refuse, because voters with empty disks can elect
// a leader too.
type RunningLeader struct {
	Status *quorum.Status

	// Inclusion compares the leader's log with the log of Node, which is a title such as "node 1".
	// Node is empty if the leader's log could not be read.
	Inclusion copies.Inclusion
	Node      string
}

// ActiveVoters returns the leader and the voters from which it has recently heard.
func (l *RunningLeader) ActiveVoters() []int32 {
	return slices.DeleteFunc(l.Status.VoterIDs(), func(id int32) bool {
		return id != l.Status.LeaderID && l.Status.IsSilent(id)
	})
}

// nodesToStop returns the nodes that must stop before the leader's quorum can be replaced. A broker
// that has fetched another history cannot follow the recovered log without a restart.
func (l *RunningLeader) nodesToStop() []int32 {
	ids := l.ActiveVoters()
	for _, observer := range l.Status.Observers {
		if l.Inclusion.LacksHistory() && !l.Status.IsSilent(observer.ID) {
			ids = append(ids, observer.ID)
		}
	}
	return sortedDistinct(ids)
}

// describe returns the paragraph that precedes the plan.
func (l *RunningLeader) describe() string {
	leader := fmt.Sprintf("node %d", l.Status.LeaderID)
	comparison := "the log of " + leader + " could not be compared with the surviving logs"
	if l.Node != "" {
		comparison = l.Inclusion.Describe(leader, l.Node)
	}

	conclusion := "Check whether the cluster needs a recovery at all."
	switch {
	case l.Inclusion.LacksHistory():
		conclusion = fmt.Sprintf("To recover the metadata of %s, first stop %s.",
			l.Node, text.Nodes("node", l.nodesToStop()))
	case l.Inclusion.HasHistory():
		conclusion = "The cluster probably does not need a recovery."
	}
	return text.Escapef("THE QUORUM HAS A LEADER: %s (reached through %s).\n%s\n%s\n\n",
		leader, l.Status.Answered, text.Sentence(comparison), conclusion)
}

// confirmationSteps keeps the operator from killing a cluster that has the metadata.
func (l *RunningLeader) confirmationSteps() finding.Fix {
	switch l.Inclusion.Coverage {
	case copies.OtherHistory:
		return finding.Fix{}
	case copies.LacksTopics:
		// The log of a former leader can end with a topic that was never committed.
		topics := copies.FormatTopics(l.Inclusion.NodeOnlyTopics)
		return finding.Fixf("Skip all further steps unless you need %s.", topics)
	default:
		return finding.Fixf("Skip all further steps if the running cluster has your topics. " +
			"To replace a single lost disk, see 'kraftctl help lost-controller-disk'.")
	}
}
