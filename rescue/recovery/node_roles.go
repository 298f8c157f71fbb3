package recovery

import "slices"

// This file has the queries about the nodes of a plan that decide the order of their steps.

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

// canLeadPartitions reports whether a broker holds a replica that can become leader.
func (p *Plan) canLeadPartitions(brokerID int32) bool {
	hasTopicData := p.TopicData.RecordLoss != "" // always set in a plan that has TopicData
	if hasTopicData {
		return slices.Contains(p.TopicData.LeadingBrokers, brokerID)
	}

	// A plan from an earlier version of kraftctl lists only the ISRs, and the out-of-sync
	// replicas that it chose as leaders.
	for _, partitions := range p.InSync {
		for isr := range partitions.All() {
			if slices.Contains(isr, brokerID) {
				return true
			}
		}
	}
	return slices.ContainsFunc(p.Replicas.Stale, func(stale StalePartition) bool { return stale.Leader == brokerID })
}

// partitionsErasedBy returns the partitions that a lost broker would lead with an empty log.
// These are the partitions for which the plan chose no leader. Only earlier versions of
// kraftctl applied such a plan.
func (p *Plan) partitionsErasedBy(brokerID int32) []string {
	var partitions []string
	for _, stale := range p.Replicas.Stale {
		if stale.Leader < 0 && slices.Contains(stale.InSync, brokerID) {
			partitions = append(partitions, stale.Partition)
		}
	}
	return partitions
}

// firstVoters returns the voters of a static quorum that start right after the node with
// the recovered log. They are one fewer than a majority, so they cannot elect a leader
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

	count := min(len(voters)/2, len(others))
	return slices.Concat(surviving, dead)[:count]
}

// withoutSeedNode returns a copy of ids without the node that receives the recovered log.
func (p *Plan) withoutSeedNode(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id == p.Seed.NodeID })
}

// HasNode reports whether the plan lists the node with the given ID.
func (p *Plan) HasNode(id int32) bool {
	return p.findNode(id) != nil
}
