package status

import (
	"github.com/kraftctl/kraftctl/cluster/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/text"
)

// addNodes adds the table of nodes, and what it shows apart from problems.
func (s *Summary) addNodes(table nodestate.Table) {
	s.Nodes = table.Nodes
	s.NeedsSecondLook = table.IsInTransition && s.Directory == ""
	if noContact := table.NoContact; noContact != nil && noContact.IsExpected {
		s.Notes = append(s.Notes, "the verdict rests on the metadata, because no broker could be queried at its "+
			"advertised address ("+noContact.Error+")")
	}

	var unused []int32
	for _, node := range table.Nodes {
		if node.IsBroker() && !node.IsNeeded {
			unused = append(unused, node.ID)
		}
	}
	if len(unused) > 0 {
		s.Notes = append(s.Notes, "no partition has a replica on the stopped "+text.Nodes("broker", unused))
	}
}
