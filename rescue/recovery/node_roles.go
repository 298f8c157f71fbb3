package recovery

import "slices"

// This file has the queries about the nodes of a plan.

const (
	roleBroker     = "broker"
	roleController = "controller"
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
	return slices.Contains(node.Roles, roleBroker) || slices.Contains(p.TopicData.LeadingBrokers, node.ID)
}

// mustBeVoter reports whether a node has to be a voter when the recovery is complete.
//
// That applies to the voters from before the disaster. Any other controller had been
// removed on purpose, unless the cluster has been recovered before: an earlier recovery
// may have taken its vote away.
func (p *Plan) mustBeVoter(node *Node) bool {
	if !slices.Contains(node.Roles, roleController) {
		return false
	}
	return slices.Contains(p.Quorum.Voters, node.ID) || p.followsEarlierRecovery()
}

// followsEarlierRecovery reports whether the cluster has been recovered before.
func (p *Plan) followsEarlierRecovery() bool {
	if p.sourceLog().LastEpoch >= epochStep {
		return true
	}

	// The first recovery of a cluster starts in epoch epochStep. A later epoch indicates an
	// earlier recovery, unless abandoned attempts account for it.
	return p.Seed.Epoch > epochStep && len(p.AbandonedEpochs) == 0
}

// IsController reports whether the plan lists the node with the given ID as a controller.
func (p *Plan) IsController(id int32) bool {
	node := p.findNode(id)
	return node != nil && slices.Contains(node.Roles, roleController)
}

// HasNode reports whether the plan lists the node with the given ID.
func (p *Plan) HasNode(id int32) bool {
	return p.findNode(id) != nil
}
