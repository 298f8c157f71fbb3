package recovery

import "slices"

// This file has the queries about the nodes of a plan.

// The values in [Node.Roles].
const (
	RoleBroker     = "broker"
	RoleController = "controller"
)

// findNode returns the plan's entry for a node, or nil.
func (p *Plan) findNode(id int32) *Node {
	index := slices.IndexFunc(p.Nodes, func(node Node) bool { return node.ID == id })
	if index < 0 {
		return nil
	}
	return &p.Nodes[index]
}

// isBroker reports whether a node has the broker role, or has replicas that can be elected
// leader although the metadata does not list that role.
func (p *Plan) isBroker(node *Node) bool {
	return slices.Contains(node.Roles, RoleBroker) || slices.Contains(p.TopicData.LeadingBrokers, node.ID)
}

// IsController reports whether the plan lists the node with the given ID as a controller.
func (p *Plan) IsController(id int32) bool {
	node := p.findNode(id)
	return node != nil && slices.Contains(node.Roles, RoleController)
}

// HasNode reports whether the plan lists the node with the given ID.
func (p *Plan) HasNode(id int32) bool {
	return p.findNode(id) != nil
}

// wasVoter reports whether a node was a voter before the recovery.
func (p *Plan) wasVoter(id int32) bool {
	return slices.Contains(p.Quorum.Voters, id)
}

// SelectNodes returns the sorted IDs of the nodes that satisfy a condition.
func (p *Plan) SelectNodes(satisfies func(*Node) bool) []int32 {
	var ids []int32
	for i := range p.Nodes {
		if satisfies(&p.Nodes[i]) {
			ids = append(ids, p.Nodes[i].ID)
		}
	}
	return ids
}
