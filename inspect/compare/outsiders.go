// This file describes the nodes whose metadata logs do not fit that of a running quorum.

package compare

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
)

// outsiderVerdict returns the verdict for a cluster whose majority is running. outsiders must
// not be empty.
func outsiderVerdict(a *copies.Assessment, quorum *copies.RunningQuorum, outsiders []copies.Outsider) Verdict {
	v := newVerdict(a)
	v.Words = []string{fmt.Sprintf("A majority of the voters (%s) is running, and node %d is the quorum leader.",
		text.Nodes("node", quorum.Members), quorum.LeaderID)}

	leaderHasAll := true
	for _, outsider := range outsiders {
		if outsider.NodeID >= 0 {
			v.Hold = append(v.Hold, outsider.NodeID)
		}
		v.Words = append(v.Words, describeOutsider(quorum, outsider))
		leaderHasAll = leaderHasAll && outsider.IsReplaceable()
	}
	slices.Sort(v.Hold)
	v.Hold = slices.Compact(v.Hold)

	v.Complete = a.Complete && leaderHasAll
	if leaderHasAll {
		v.Trust = quorum.Leader.Name
	}
	return v
}

// describeOutsider explains how the metadata log of an outsider compares with the leader's.
func describeOutsider(quorum *copies.RunningQuorum, outsider copies.Outsider) string {
	node := outsider.Title()
	var reason string
	switch {
	case outsider.Inclusion == nil:
		reason = fmt.Sprintf("the log of the leader (node %d) was not read", quorum.LeaderID)
	case outsider.IsNeeded:
		return fmt.Sprintf("Do not restart %s yet. The quorum has no majority without that node.", node)
	case outsider.IsReplaceable():
		return describeReplaceable(quorum, outsider)
	default:
		reason = outsider.Inclusion.Describe(quorum.Leader.Title(), node)
	}
	return fmt.Sprintf("Do not start %s, and do not move its metadata log: %s. The running voters may have started "+
		"from empty or stale disks, and %[1]s would delete the metadata that they lack.", node, reason)
}

// describeReplaceable describes an outsider whose history the leader has.
func describeReplaceable(quorum *copies.RunningQuorum, outsider copies.Outsider) string {
	node := outsider.Title()
	description := fmt.Sprintf("Do not start %s with its current metadata log. The running voters need no repair "+
		"for that node, because %s.", node, outsider.Inclusion.Describe(quorum.Leader.Title(), node))
	if agreement := copies.Agree(quorum.Leader, outsider.Copy); agreement.Diverged {
		description += fmt.Sprintf(" Only %s has its records from offset %d onward. "+
			"To see whether they change configurations or ACLs, run '%s'.",
			node, agreement.Until, outsider.DumpCommand(agreement.Until))
	}
	return description
}
