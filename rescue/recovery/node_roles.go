package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/majority"
)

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

// firstVoters returns the voters of a static quorum that may join while the seed node runs
// alone. They are one fewer than a majority, so they cannot elect a leader
// without that node, whatever their disks contain. Surviving voters are preferred.
func (p *Plan) firstVoters(voters []int32) []int32 {
	others := p.withoutSeedNode(voters)
	slices.Sort(others)

	var surviving, dead []int32
	for _, id := range others {
		if slices.Contains(p.Quorum.Dead, id) {
			dead = append(dead, id)
		} else {
			surviving = append(surviving, id)
		}
	}

	count := min(majority.Of(len(voters))-1, len(others)) // the seed node has one vote
	return slices.Concat(surviving, dead)[:count]
}

// withoutSeedNode returns a copy of ids without the node that receives the recovered log.
func (p *Plan) withoutSeedNode(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id == p.Seed.NodeID })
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
