// This file answers two independent questions about a partition: which records the disaster may
// have destroyed, and which surviving records the recovery discards. Neither answer hides the other.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// riskOfMissingRecords returns the risk that acknowledged records are on no possible leader's disk.
// next is the new state of the partition, and fromNewISR is the risk of replacing its ISR.
func (ev *partitionEvidence) riskOfMissingRecords(next *image.Partition, fromNewISR Risk) Risk {
	switch {
	case fromNewISR.RequiresConsent:
		return fromNewISR
	case len(ev.replicas) == 0 && !ev.anyInState(next.Replicas, replicaUnexamined):
		return ev.riskWithoutReplicas()
	case ev.lacksCommittedRecords() && !ev.anyInState(next.InSync(), replicaUnexamined):
		return certain(NoIntactReplica)
	case fromNewISR != noRisk:
		return fromNewISR
	case !ev.hasIntactInSyncReplica(next):
		return possible(NoIntactReplica)
	default:
		return ev.riskFromIncompleteMetadata(next)
	}
}

// riskOfTruncation returns the risk that a surviving replica deletes records to match its leader.
func (ev *partitionEvidence) riskOfTruncation(next *image.Partition) Risk {
	mayElectLaggard := slices.ContainsFunc(next.ISR, ev.isRunningAndBehind) ||
		slices.ContainsFunc(next.ELR, ev.isRunningAndBehind)

	switch {
	case ev.divergence == divergedCommitted:
		return certain(Diverged)
	case ev.divergence == diverged || mayElectLaggard:
		return likely(Diverged)
	case ev.divergence == mayHaveDiverged:
		return possible(Diverged)
	case ev.divergence == divergedUncommitted:
		return harmless(Diverged) // Kafka drops such records at any change of leader.
	default:
		return noRisk
	}
}

// hasIntactInSyncReplica decides whether a partition can be said to keep its records: an in-sync
// replica must be intact, on a disk that is known to be current. Such a replica has all acknowledged
// records, even if it is not the longest one.
//
// The high watermark on a disk is a few seconds old, so it cannot show that the last acknowledged
// records are missing (observed on 4.3.1).
func (ev *partitionEvidence) hasIntactInSyncReplica(next *image.Partition) bool {
	isDamaged := func(id int32) bool { return ev.index.lostWrites[id] && ev.stateOf(id) == replicaFound }
	isIntact := func(id int32) bool { return ev.isOnCurrentDisk(id) && !isDamaged(id) }

	if inSync := ev.old.InSync(); len(inSync) > 0 && !ev.isISROutdated() {
		return slices.ContainsFunc(inSync, isIntact)
	}

	// The last ISR is unknown, so it may have had only a damaged replica.
	return slices.ContainsFunc(next.Replicas, isIntact) && !slices.ContainsFunc(next.Replicas, isDamaged)
}

// isOnCurrentDisk reports whether a broker has the replica as the disaster left it.
func (ev *partitionEvidence) isOnCurrentDisk(brokerID int32) bool {
	// The disks of a dead broker may have been restored from a snapshot, so they supply records but
	// prove nothing.
	if ev.broker(brokerID).isDead {
		return false
	}

	// A disk that was not examined counts, because the plan reports that risk for the whole broker.
	state := ev.stateOf(brokerID)
	return state == replicaFound || state == replicaUnexamined
}

// isISROutdated reports whether the disks show that the metadata lacks the partition's last ISR.
func (ev *partitionEvidence) isISROutdated() bool {
	return ev.isMetadataOutdated || ev.isAdopted()
}

// dependsOnUnflushedRecords reports whether every possible leader on a current disk crashed or was
// killed.
func (ev *partitionEvidence) dependsOnUnflushedRecords(candidates []int32) bool {
	return ev.allFound(candidates, func(replica *foundReplica) bool {
		return replica.mayBeUnflushed() || !ev.isOnCurrentDisk(replica.brokerID)
	})
}

// riskWithoutReplicas rates a partition that is on no surviving disk. The loss is certain only if
// the metadata is complete, because the topic may otherwise have been deleted after the end of the
// recovered log. That is unlikely if other partitions of the topic still exist.
func (ev *partitionEvidence) riskWithoutReplicas() Risk {
	foundOtherPartitions := ev.index.topics[ev.id.TopicID] != nil
	switch {
	case ev.in.MetadataIsComplete:
		return certain(NoReplica)
	case foundOtherPartitions && ev.hasSeenAllBrokers:
		return likely(NoReplica)
	default:
		return possible(NoReplica)
	}
}

// riskFromIncompleteMetadata returns the risk that the recovered ISR is not the last one, so that a
// lost, restored or unexamined replica was ahead of the others.
func (ev *partitionEvidence) riskFromIncompleteMetadata(next *image.Partition) Risk {
	mayHaveMovedToLostDisk := ev.isISROutdated() && ev.hasLostDisks
	isLostOrRestored := func(id int32) bool { return ev.broker(id).isDead || ev.stateOf(id) == replicaLost }
	switch {
	case ev.in.MetadataIsComplete:
		return noRisk
	case mayHaveMovedToLostDisk || slices.ContainsFunc(next.Replicas, isLostOrRestored):
		return possible(NewerOnLostDisks)
	case ev.anyInState(next.Replicas, replicaUnexamined):
		return possible(NotExamined)
	default:
		return noRisk
	}
}

// isRunningAndBehind reports whether a running broker lacks records that a stopped broker
// has and knew to be committed. The records cannot be fetched from a stopped broker.
func (ev *partitionEvidence) isRunningAndBehind(brokerID int32) bool {
	replica := ev.replicaOn(brokerID)
	if replica == nil || !replica.isRunning {
		return false
	}
	return slices.ContainsFunc(ev.replicas, func(other foundReplica) bool {
		committedEnd := min(other.end.EndOffset, other.highWatermark)
		return !other.isRunning && replica.end.EndOffset < committedEnd
	})
}
