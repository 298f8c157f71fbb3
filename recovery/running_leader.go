package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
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

// NodesToStop returns the nodes that must stop before the leader's quorum can be replaced. A broker
// that has fetched another history cannot follow the recovered log without a restart.
func (l *RunningLeader) NodesToStop() []int32 {
	ids := l.ActiveVoters()
	for _, observer := range l.Status.Observers {
		if l.Inclusion.LacksHistory() && !l.Status.IsSilent(observer.ID) {
			ids = append(ids, observer.ID)
		}
	}
	return sortedDistinct(ids)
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

// RunningLeader returns the leader that answered during the planning, or nil. A plan file does not have it.
func (p *Plan) RunningLeader() *RunningLeader { return p.runningLeader }
