package recovery

import (
	"cmp"
	"slices"
)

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

// isBroker reports whether a node has the broker role, or has replicas that can lead although
// the metadata does not list that role.
func (p *Plan) isBroker(node *Node) bool {
	return slices.Contains(node.Roles, roleBroker) || slices.Contains(p.TopicData.LeadingBrokers, node.ID)
}

// wasVoter reports whether a node was a voter before the disaster. Any other controller had
// been removed on purpose, unless an earlier recovery took its vote away.
func (p *Plan) wasVoter(node *Node) bool {
	if !slices.Contains(node.Roles, roleController) {
		return false
	}

	// The first recovery of a cluster has epoch epochStep. A later seed epoch indicates an
	// earlier recovery, unless abandoned attempts account for it.
	followsEarlierSeed := p.Seed.Epoch > epochStep && len(p.AbandonedEpochs) == 0
	sourceWasRecovered := p.sourceLog().LastEpoch >= epochStep
	return slices.Contains(p.Quorum.Voters, node.ID) || followsEarlierSeed || sourceWasRecovered
}

// canLeadPartitions reports whether a broker holds a replica that can become leader.
func (p *Plan) canLeadPartitions(brokerID int32) bool {
	if p.TopicData.RecordLoss != "" {
		return slices.Contains(p.TopicData.LeadingBrokers, brokerID)
	}

	// Plans of earlier builds have only the ISRs, and the replicas that they chose instead.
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
// Only earlier builds applied a plan that leaves the leader of such a partition undecided.
func (p *Plan) partitionsErasedBy(brokerID int32) []string {
	var partitions []string
	for _, stale := range p.Replicas.Stale {
		if stale.Leader < 0 && slices.Contains(stale.InSync, brokerID) {
			partitions = append(partitions, stale.Partition)
		}
	}
	return partitions
}

// firstVoters returns the voters of a static quorum that start right after the seed node.
// They are one fewer than a majority, so they cannot elect a leader without it, whatever their
// disks contain. Surviving voters are preferred.
func (p *Plan) firstVoters(voters []int32) []int32 {
	rank := func(id int32) int {
		if slices.Contains(p.Quorum.Dead, id) {
			return 1
		}
		return 0
	}

	others := p.withoutSeedNode(voters)
	slices.SortFunc(others, func(a, b int32) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b))
	})
	return others[:min(len(voters)/2, len(others))]
}

// withoutSeedNode returns a copy of ids without the node that receives the recovered log.
func (p *Plan) withoutSeedNode(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id == p.Seed.NodeID })
}
