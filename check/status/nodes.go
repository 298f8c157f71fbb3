package status

import (
	"fmt"

	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// addNodes adds the table of nodes, and what it shows apart from problems.
func (s *Summary) addNodes(table nodestate.Table) {
	s.Nodes = table.Nodes
	s.NeedsSecondLook = table.IsInTransition && s.Directory == ""
	s.addNodePods(table.Pods)
	switch noContact := table.NoContact; {
	case noContact.PreventsVerdict():
		s.NotChecked = append(s.NotChecked, noContact.Skipped())
	case noContact != nil:
		s.caveat = nodestate.NoContactCaveat
		s.Notes = append(s.Notes, "the verdict rests on the metadata, because no broker could be queried at its "+
			"advertised address ("+noContact.Error+")")
	}
	for _, listener := range table.SilentListeners {
		s.Notes = append(s.Notes, fmt.Sprintf("no broker is reachable from here on listener %s (%s)",
			listener.Name, listener.Error))
	}

	var unused []int32
	for _, node := range table.Nodes {
		switch {
		case node.LeadsPartitions:
			s.NotChecked = append(s.NotChecked, finding.Skipped{
				What: fmt.Sprintf("whether clients can use broker %d", node.ID),
				Because: fmt.Sprintf("broker %d leads partitions, but is %s at %s (%s)",
					node.ID, node.State.Phrase(), node.Address, node.Evidence[0]),
				Fix: finding.Fixf("Check advertised.listeners on broker %d, and any firewall.", node.ID),
			})
		case node.State == nodestate.Unreachable:
			s.Notes = append(s.Notes, fmt.Sprintf("broker %d is %s at %s, but does not lead any partition",
				node.ID, node.State.Phrase(), node.Address))
		case node.IsBroker() && !node.IsNeeded:
			unused = append(unused, node.ID)
		}
	}
	if len(unused) > 0 {
		s.Notes = append(s.Notes, "no partition has a replica on the stopped "+text.Nodes("broker", unused))
	}
}

// nodeProblems returns one clause for each fault that a needed node has.
func nodeProblems(nodes []nodestate.Node) []string {
	var problems []string
	for _, state := range nodestate.Faults {
		affected := sliceutil.Filter(nodes, func(n nodestate.Node) bool { return n.HasProblem() && n.State == state })
		ids := sliceutil.Map(affected, func(n nodestate.Node) int32 { return n.ID })

		const maxListed = 8
		switch {
		case len(ids) == 1:
			problems = append(problems, fmt.Sprintf("node %d is %s", ids[0], state.Phrase()))
		case len(ids) > maxListed:
			problems = append(problems, fmt.Sprintf("%d nodes are %s", len(ids), state.Phrase()))
		case len(ids) > 1:
			problems = append(problems, text.Nodes("node", ids)+" are "+state.Phrase())
		}
	}
	return problems
}
