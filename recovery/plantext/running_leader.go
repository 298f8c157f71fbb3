package plantext

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// describeRunningLeader returns the paragraph that precedes the plan.
func describeRunningLeader(l *recovery.RunningLeader) string {
	leader := fmt.Sprintf("node %d", l.Status.LeaderID)
	comparison := "the log of " + leader + " could not be compared with the surviving logs"
	if l.Node != "" {
		comparison = l.Inclusion.Describe(leader, l.Node)
	}

	conclusion := "Check whether the cluster needs a recovery at all."
	switch {
	case l.Inclusion.LacksHistory():
		conclusion = fmt.Sprintf("To recover the metadata of %s, first stop %s.",
			l.Node, text.Nodes("node", l.NodesToStop()))
	case l.Inclusion.HasHistory():
		conclusion = "The cluster probably does not need a recovery."
	}
	return text.Escapef("THE QUORUM HAS A LEADER: %s (reached through %s).\n%s\n%s\n\n",
		leader, l.Status.Answered, text.Sentence(comparison), conclusion)
}
