// This file determines why a partition may lack records after the recovery. In this file,
// the empty Cause means that no loss is suspected.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// chooseLoss returns the cause to report for a partition, given the loss from replacing
// its ISR and the loss that the disks show.
func chooseLoss(fromNewISR, onDisks Cause) Cause {
	switch {
	case fromNewISR == "":
		return onDisks
	case fromNewISR == Undecided:
		// This cause blocks the recovery plan, so no other cause may hide it.
		return Undecided
	case onDisks == Diverged:
		// A divergence is a certain loss, so it outranks the possible losses of a new ISR.
		return Diverged
	case onDisks.RequiresConsent() && !fromNewISR.RequiresConsent():
		return onDisks
	default:
		return fromNewISR
	}
}

// lossOnDisks returns the loss that follows from the replicas that were or were not found
// on the disks. next is the new state of the partition.
func (ev *partitionEvidence) lossOnDisks(next *image.Partition) Cause {
	// A disk that was not examined may still have the partition.
	if len(ev.replicas) == 0 && !ev.anyInState(next.Replicas, replicaUnexamined) {
		return ev.lossWithoutReplicas()
	}

	if cause := ev.lossInFoundReplicas(next); cause != "" {
		return cause
	}
	return ev.lossFromIncompleteMetadata(next)
}

// lossInFoundReplicas returns the most serious loss that the replicas on the disks show.
func (ev *partitionEvidence) lossInFoundReplicas(next *image.Partition) Cause {
	switch {
	case ev.divergence == divergedCommitted:
		return Diverged
	case ev.lacksCommittedRecords() && !ev.anyInState(next.InSync(), replicaUnexamined):
		return CommittedRecordsMissing
	case slices.ContainsFunc(next.ISR, ev.isRunningAndBehind), slices.ContainsFunc(next.ELR, ev.isRunningAndBehind):
		return RunningBrokerBehind
	case ev.divergence == diverged:
		return DivergedTail
	case ev.divergence == mayHaveDiverged:
		return UnknownHistory
	case !ev.hasIntactInSyncReplica(next):
		return NoIntactReplica
	default:
		return ""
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

// isOnCurrentDisk reports whether a broker has the replica as the disaster left it. The disks of a
// dead broker may have been restored from a snapshot, so they supply records but prove nothing.
// A disk that was not examined counts, because the plan reports that risk for the whole broker.
func (ev *partitionEvidence) isOnCurrentDisk(brokerID int32) bool {
	state := ev.stateOf(brokerID)
	return !ev.broker(brokerID).isDead && (state == replicaFound || state == replicaUnexamined)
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

// lossWithoutReplicas returns the cause for a partition that is on no surviving disk. The
// loss is certain only if the metadata is complete, because the topic may otherwise have
// been deleted after the end of the recovered log.
func (ev *partitionEvidence) lossWithoutReplicas() Cause {
	if ev.in.MetadataIsComplete {
		return NoReplica
	}

	foundOtherPartitions := ev.index.topics[ev.id.Topic] != nil
	if foundOtherPartitions && ev.hasSeenAllBrokers {
		return MissingFromTopic
	}
	return NotOnAnyDisk
}

// lossFromIncompleteMetadata returns the loss that is possible if the recovered ISR is not
// the last one, so that a lost, restored or unexamined replica may have been ahead of the others.
func (ev *partitionEvidence) lossFromIncompleteMetadata(next *image.Partition) Cause {
	mayHaveMovedToLostDisk := ev.isISROutdated() && ev.hasLostDisks
	isLostOrRestored := func(id int32) bool { return ev.broker(id).isDead || ev.stateOf(id) == replicaLost }
	switch {
	case ev.in.MetadataIsComplete:
		return ""
	case mayHaveMovedToLostDisk || slices.ContainsFunc(next.Replicas, isLostOrRestored):
		return NewerOnLostDisks
	case ev.anyInState(next.Replicas, replicaUnexamined):
		return NotExamined
	default:
		return ""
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
