// This file collects the evidence about one partition and decides its new state. The
// steps of the decision are in older_segments.go, assignment.go, election.go and partition_loss.go.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// replicaState is what is known about the replica that is assigned to a broker.
type replicaState int

const (
	replicaUnexamined replicaState = iota // the broker survives, but its disk was not examined
	replicaFound                          // the replica is in an inventory
	replicaAbsent                         // the broker's inventory is complete and lacks the replica
	replicaLost                           // the replica was on a dead broker or a dead disk
)

// partitionEvidence is what the metadata and the brokers' disks show about one partition.
// A best replica is one that no other replica on the disks is ahead of.
type partitionEvidence struct {
	*cluster
	id  metadata.TopicIDPartition
	old *image.Partition // the state in the recovered metadata

	// replicas are those found on the disks, best (most up to date) first. They can be on
	// brokers that old does not list.
	replicas []foundReplica
	// divergence is whether any of them has records that the best replica lacks.
	divergence divergence

	// isMetadataOutdated is true if a disk has a later leader epoch than the metadata,
	// which proves that the ISR in the metadata is not the last one.
	isMetadataOutdated bool
	// committedOffset is the highest high watermark on any disk.
	committedOffset int64
}

// decision is the new state of a partition.
type decision struct {
	partition image.Partition
	// See [Partition] for these risks.
	missing, truncation Risk
	// removedFromISR is true if a replica is no longer eligible to become leader.
	removedFromISR bool
}

// differsFrom reports whether the decision changes the leader, the replicas that can become
// leader or the assignment of old.
func (d *decision) differsFrom(old *image.Partition) bool {
	next := &d.partition
	if d.removedFromISR || next.Leader != old.Leader {
		return true
	}
	return !slices.Equal(next.Replicas, old.Replicas) || !slices.Equal(next.Directories, old.Directories)
}

// gatherEvidence looks up the replicas of a partition. old is the partition's state in the
// metadata. The replicas are stored in buffer, which may be nil, to avoid an allocation.
func (c *cluster) gatherEvidence(topicID clusterid.ID, old *image.Partition, buffer []foundReplica) partitionEvidence {
	id := metadata.TopicIDPartition{TopicID: topicID, Partition: old.ID}
	ev := partitionEvidence{cluster: c, id: id, old: old}
	ev.replicas, ev.divergence = c.index.find(id, buffer)
	for _, replica := range ev.replicas {
		if replica.latestEpoch > old.LeaderEpoch {
			ev.isMetadataOutdated = true
		}
		ev.committedOffset = max(ev.committedOffset, replica.highWatermark)
	}
	ev.demoteIncompleteReplicas()
	return ev
}

// decide returns the state of the partition in the recovered log.
func (ev *partitionEvidence) decide() decision {
	next := *ev.old
	for _, replica := range ev.replicas {
		next.LeaderEpoch = max(next.LeaderEpoch, replica.latestEpoch)
	}

	// The assignment comes first, because a new ISR is chosen from the assigned replicas.
	ev.assignFoundReplicas(&next)

	var fromNewISR Risk
	hasIneligible := ev.hasIneligibleCandidate()
	if hasIneligible {
		fromNewISR = ev.removeIneligible(&next)
	}
	if ev.removeWithoutEpochs(&next) {
		hasIneligible = true
	}
	missing := ev.riskOfMissingRecords(&next, fromNewISR)
	truncation := ev.riskOfTruncation(&next)

	// The leader may have become ineligible, or may have to register again before it leads.
	if hasIneligible || ev.broker(next.Leader).willRestart {
		ev.elect(&next)
	}
	return decision{partition: next, missing: missing, truncation: truncation, removedFromISR: hasIneligible}
}

// bestReplica returns the most up-to-date replica. At least one must have been found.
func (ev *partitionEvidence) bestReplica() *foundReplica {
	return &ev.replicas[0]
}

// replicaOn returns the replica that was found on a broker, or nil.
func (ev *partitionEvidence) replicaOn(brokerID int32) *foundReplica {
	for i := range ev.replicas {
		if ev.replicas[i].brokerID == brokerID {
			return &ev.replicas[i]
		}
	}
	return nil
}

// stateOf returns what is known about the partition's replica on a broker.
func (ev *partitionEvidence) stateOf(brokerID int32) replicaState {
	if ev.replicaOn(brokerID) != nil {
		return replicaFound
	}

	b := ev.broker(brokerID)
	switch {
	case b.isDead || ev.isOnDeadDisk(brokerID):
		return replicaLost
	case b.isInventoried && b.isStopped:
		return replicaAbsent
	default:
		return replicaUnexamined
	}
}

// isOnDeadDisk reports whether the metadata places a broker's replica in a dead directory.
func (ev *partitionEvidence) isOnDeadDisk(brokerID int32) bool {
	index := slices.Index(ev.old.Replicas, brokerID)
	if index < 0 || index >= len(ev.old.Directories) {
		return false
	}
	return slices.Contains(ev.in.DeadDirectories, ev.old.Directories[index])
}

// anyInState reports whether the replica of any of the brokers is in the given state.
func (ev *partitionEvidence) anyInState(brokerIDs []int32, state replicaState) bool {
	return slices.ContainsFunc(brokerIDs, func(id int32) bool { return ev.stateOf(id) == state })
}

// allFound reports whether each of the brokers has a replica that was found and satisfies
// condition. It is false if there are no brokers.
func (ev *partitionEvidence) allFound(brokerIDs []int32, condition func(*foundReplica) bool) bool {
	for _, id := range brokerIDs {
		if replica := ev.replicaOn(id); replica == nil || !condition(replica) {
			return false
		}
	}
	return len(brokerIDs) > 0
}

// isBest reports whether a broker has a replica that no other replica is ahead of.
func (ev *partitionEvidence) isBest(brokerID int32) bool {
	replica := ev.replicaOn(brokerID)
	if replica == nil {
		return false
	}
	if replica.mustRefetch {
		return false // it lacks older records, wherever it ends
	}
	return replica.end == ev.bestReplica().end
}

// isAdopted reports whether the partition is only on the disks, not in the metadata. Such
// a partition has no leader epoch yet (see [cluster.initialPartition]).
func (ev *partitionEvidence) isAdopted() bool {
	return ev.old.LeaderEpoch < 0
}

// hasData reports whether any replica that was found has ever held a record.
func (ev *partitionEvidence) hasData() bool {
	return len(ev.replicas) > 0 && ev.bestReplica().end.EndOffset > 0
}

// survivors returns the brokers whose replica is not lost.
func (ev *partitionEvidence) survivors(brokerIDs []int32) []int32 {
	return sliceutil.Filter(brokerIDs, func(id int32) bool { return ev.stateOf(id) != replicaLost })
}

// lacksCommittedRecords reports whether even the best replica that was found ends before
// the high watermark on some disk.
func (ev *partitionEvidence) lacksCommittedRecords() bool {
	return len(ev.replicas) > 0 && ev.bestReplica().end.EndOffset < ev.committedOffset
}
