// This file collects the evidence about one partition and decides its new state. The
// steps of the decision are in assignment.go, election.go and partition_loss.go.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// replicaState is what is known about the replica that is assigned to a broker.
type replicaState int

const (
	replicaUnexamined replicaState = iota // the broker survives, but its disk was not examined
	replicaFound                          // the replica is in an inventory
	replicaAbsent                         // the broker's inventory is complete and lacks the replica
	replicaLost                           // the replica was on a dead broker or a dead disk
)

// partitionCase holds the evidence about one partition.
type partitionCase struct {
	*cluster
	id  PartitionID
	old *image.Partition // the state in the recovered metadata

	// replicas are those found on the disks, best (most up to date) first. They can be on
	// brokers that old does not list.
	replicas   []foundReplica
	divergence divergence

	// isOutdated is true if a disk has a later leader epoch than the metadata, which proves
	// that the ISR in the metadata is not the last one.
	isOutdated bool
	// committedOffset is the highest high watermark on any disk.
	committedOffset int64
}

// decision is the new state of a partition.
type decision struct {
	partition image.Partition
	// loss is the most serious reason why records may be missing, or empty.
	loss Cause
	// removedFromISR is true if a replica is no longer eligible to become leader.
	removedFromISR bool
}

// newCase returns the evidence about a partition. It overwrites buffer, which may be nil.
func (c *cluster) newCase(topicID clusterid.ID, old *image.Partition, buffer []foundReplica) partitionCase {
	id := PartitionID{Topic: topicID, Number: old.ID}
	pc := partitionCase{cluster: c, id: id, old: old}
	pc.replicas, pc.divergence = c.index.find(id, buffer)
	for _, replica := range pc.replicas {
		if replica.latestEpoch > old.LeaderEpoch {
			pc.isOutdated = true
		}
		pc.committedOffset = max(pc.committedOffset, replica.highWatermark)
	}
	return pc
}

// decide returns the state of the partition in the recovered log.
func (pc *partitionCase) decide() decision {
	next := *pc.old
	for _, replica := range pc.replicas {
		next.LeaderEpoch = max(next.LeaderEpoch, replica.latestEpoch)
	}
	pc.assignFoundReplicas(&next)

	hasIneligibleLeader := next.Leader >= 0 && !pc.isEligible(next.Leader)
	removedFromISR := hasIneligibleLeader || !all(pc.old.Candidates(), pc.isEligible)
	var isrLoss Cause
	if removedFromISR {
		next.ISR = filter(next.ISR, pc.isEligible)
		next.ELR = filter(next.ELR, pc.isEligible)
		next.LastKnownELR = filter(next.LastKnownELR, pc.isEligible)
		if len(next.InSync()) == 0 {
			isrLoss = pc.replaceISR(&next)
		}
	}
	loss := chooseLoss(isrLoss, pc.lossOnDisks(&next))

	if removedFromISR || pc.broker(next.Leader).restarts {
		pc.elect(&next)
	}
	return decision{partition: next, loss: loss, removedFromISR: removedFromISR}
}

// replicaOn returns the replica that was found on a broker, or nil.
func (pc *partitionCase) replicaOn(brokerID int32) *foundReplica {
	for i := range pc.replicas {
		if pc.replicas[i].brokerID == brokerID {
			return &pc.replicas[i]
		}
	}
	return nil
}

// stateOf returns what is known about the partition's replica on a broker.
func (pc *partitionCase) stateOf(brokerID int32) replicaState {
	if pc.replicaOn(brokerID) != nil {
		return replicaFound
	}

	b := pc.broker(brokerID)
	switch {
	case b.isDead || pc.isOnDeadDisk(brokerID):
		return replicaLost
	case b.isInventoried && b.isStopped:
		return replicaAbsent
	default:
		return replicaUnexamined
	}
}

// isOnDeadDisk reports whether the metadata places a broker's replica in a dead directory.
func (pc *partitionCase) isOnDeadDisk(brokerID int32) bool {
	index := slices.Index(pc.old.Replicas, brokerID)
	if index < 0 || index >= len(pc.old.Directories) {
		return false
	}
	return slices.Contains(pc.in.DeadDirectories, pc.old.Directories[index])
}

// anyInState reports whether the replica of any of the brokers is in the given state.
func (pc *partitionCase) anyInState(brokerIDs []int32, state replicaState) bool {
	return slices.ContainsFunc(brokerIDs, func(id int32) bool { return pc.stateOf(id) == state })
}

// isBest reports whether a broker has a replica that no other replica is ahead of.
func (pc *partitionCase) isBest(brokerID int32) bool {
	replica := pc.replicaOn(brokerID)
	return replica != nil && replica.end == pc.replicas[0].end
}

// isAdopted reports whether the partition is only on the disks, not in the metadata. Such
// a partition has no leader epoch yet (see [cluster.initialPartition]).
func (pc *partitionCase) isAdopted() bool {
	return pc.old.LeaderEpoch < 0
}

// hasData reports whether any replica that was found has ever held a record.
func (pc *partitionCase) hasData() bool {
	return len(pc.replicas) > 0 && pc.replicas[0].end.EndOffset > 0
}

// survivors returns the brokers whose replica is not lost.
func (pc *partitionCase) survivors(brokerIDs []int32) []int32 {
	return filter(brokerIDs, func(id int32) bool { return pc.stateOf(id) != replicaLost })
}

// lacksCommittedRecords reports whether even the best replica that was found ends before
// the high watermark on some disk.
func (pc *partitionCase) lacksCommittedRecords() bool {
	return len(pc.replicas) > 0 && pc.replicas[0].end.EndOffset < pc.committedOffset
}

// all reports whether every ID satisfies a predicate.
func all(ids []int32, satisfies func(int32) bool) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return !satisfies(id) })
}

// filter returns a new slice with the IDs that satisfy keep. Unlike sliceutil.Filter, it
// returns nil and does not allocate if there are none, which is common for the lists of a
// partition.
func filter(ids []int32, keep func(int32) bool) []int32 {
	var kept []int32
	for _, id := range ids {
		if keep(id) {
			kept = append(kept, id)
		}
	}
	return kept
}
