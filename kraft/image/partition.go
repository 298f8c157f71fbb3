package image

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The states of a partition's leader after an election.
const (
	Recovered  int8 = 0 // the usual state
	Recovering int8 = 1 // the state after an unclean election
)

// NoLeader is the leader of a partition that has none.
const NoLeader int32 = -1

// Partition is the state of a partition. Its slices are shared and must not be modified.
type Partition struct {
	ID          int32
	Leader      int32 // a broker ID, or NoLeader
	LeaderEpoch int32 // incremented when the leader is set
	Epoch       int32 // incremented by every change
	Recovery    int8  // Recovered or Recovering

	Replicas     []int32 // the brokers that host the partition
	ISR          []int32 // the in-sync replicas
	Removing     []int32 // the replicas that a reassignment is removing
	Adding       []int32 // the replicas that a reassignment is adding
	ELR          []int32 // the eligible leader replicas outside the ISR (KIP-966)
	LastKnownELR []int32 // former eligible leader replicas

	// Directories has the log directory of each replica, in the order of Replicas. An
	// unassigned directory is the zero ID (KIP-858). After a malformed PartitionChangeRecord,
	// the two lists can differ in length.
	Directories []metadata.UUID
}

// Reassigning reports whether replicas are being added or removed.
func (p *Partition) Reassigning() bool { return len(p.Removing)+len(p.Adding) > 0 }

// ReplicationFactor returns the number of replicas. Like kafka-topics.sh --describe, it ignores
// replicas that a reassignment is adding.
func (p *Partition) ReplicationFactor() int { return max(len(p.Replicas)-len(p.Adding), 0) }

// UnderReplicated reports whether a replica is outside the ISR. It ignores replicas that
// a reassignment is adding.
//
// Predictions use Resolver.IsShortOfReplicas in package topicconfig, which counts those replicas
// too.
func (p *Partition) UnderReplicated() bool {
	for _, r := range p.Replicas {
		if !slices.Contains(p.ISR, r) && !slices.Contains(p.Adding, r) {
			return true
		}
	}
	return false
}

// Offline reports whether the partition has no leader.
func (p *Partition) Offline() bool { return p.Leader < 0 }

// PartitionCounts counts partitions, and those in each abnormal condition.
type PartitionCounts struct {
	All             int `json:"partitionCount"`
	Offline         int `json:"offlineCount"`
	UnderReplicated int `json:"underReplicatedCount"`
	Reassigning     int `json:"reassigningCount"`
}

// Add counts p.
func (c *PartitionCounts) Add(p *Partition) {
	c.All++
	if p.Offline() {
		c.Offline++
	}
	if p.UnderReplicated() {
		c.UnderReplicated++
	}
	if p.Reassigning() {
		c.Reassigning++
	}
}

// InSync returns the replicas that can be elected without data loss: the ISR and the ELR.
// The result is a new slice.
func (p *Partition) InSync() []int32 { return slices.Concat([]int32{}, p.ISR, p.ELR) }

// Candidates returns, without duplicates, the replicas that Kafka can elect on its own
// once their brokers are running: the ISR, the ELR and the last known leader, in that order.
// The last known leader is elected only if the other two are empty, and may have lost records.
func (p *Partition) Candidates() []int32 {
	candidates := slices.Clone(p.ISR)
	for _, id := range slices.Concat(p.ELR, p.LastKnownELR) {
		if !slices.Contains(candidates, id) {
			candidates = append(candidates, id)
		}
	}
	return candidates
}

// IsCandidate reports whether broker is among [Partition.Candidates]. It does not allocate.
func (p *Partition) IsCandidate(broker int32) bool {
	return slices.Contains(p.ISR, broker) || slices.Contains(p.ELR, broker) || slices.Contains(p.LastKnownELR, broker)
}

// Elect returns the leader after a clean election among the running brokers, or
// [NoLeader]. As in org.apache.kafka.controller.PartitionChangeBuilder, the current
// leader stays while it is in the ISR, whether or not it is running. Otherwise the first
// running replica in the ISR wins. The ELR takes the place of an empty ISR.
func (p *Partition) Elect(isRunning func(broker int32) bool) int32 {
	electable := p.ISR
	if len(electable) == 0 {
		electable = p.ELR
	}
	if slices.Contains(electable, p.Leader) {
		return p.Leader
	}
	for _, id := range p.Replicas {
		if slices.Contains(electable, id) && isRunning(id) {
			return id
		}
	}
	return NoLeader
}

// HasDirectories reports whether any replica is assigned to a log directory (KIP-858).
func (p *Partition) HasDirectories() bool { return !allUnassigned(p.Directories) }

// HasOnlineReplica reports whether the broker's replica of p is in an online log
// directory. An unassigned directory counts as online, as in
// org.apache.kafka.common.DirectoryId.isOnline.
func (b *Broker) HasOnlineReplica(p *Partition) bool {
	i := slices.Index(p.Replicas, b.ID)
	replicaHasDirectory := i >= 0 && i < len(p.Directories)
	if !replicaHasDirectory || len(b.Directories) == 0 {
		// No directory is recorded. Up to Kafka 3.6, directories have no IDs.
		return true
	}

	// As directory IDs, Zero means MIGRATING and One means UNASSIGNED.
	dir := p.Directories[i]
	isUnassigned := dir == clusterid.Zero || dir == clusterid.One
	return isUnassigned || slices.Contains(b.Directories, dir)
}
