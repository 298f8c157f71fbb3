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
	default:
		return fromNewISR
	}
}

// lossOnDisks returns why records may be missing although an eligible replica survives.
// next is the new state of the partition.
func (pc *partitionCase) lossOnDisks(next *image.Partition) Cause {
	if len(pc.replicas) > 0 {
		if cause := pc.lossInFoundReplicas(next); cause != "" {
			return cause
		}
	} else if !pc.anyInState(next.Replicas, replicaUnexamined) {
		return pc.lossWithoutReplicas()
	}
	return pc.lossFromIncompleteMetadata(next)
}

// lossInFoundReplicas returns the most serious loss that the replicas on the disks show.
func (pc *partitionCase) lossInFoundReplicas(next *image.Partition) Cause {
	switch {
	case pc.divergence == diverged:
		return Diverged
	case pc.lacksCommittedRecords() && !pc.anyInState(next.InSync(), replicaUnexamined):
		return CommittedRecordsMissing
	case slices.ContainsFunc(next.InSync(), pc.isRunningAndBehind):
		return RunningBrokerBehind
	case pc.divergence == mayHaveDiverged:
		return UnknownHistory
	default:
		return ""
	}
}

// lossWithoutReplicas returns the cause for a partition that is on no surviving disk. The
// loss is certain only if the metadata is complete, because the topic may otherwise have
// been deleted after the end of the recovered log.
func (pc *partitionCase) lossWithoutReplicas() Cause {
	if pc.in.MetadataIsComplete {
		return NoReplica
	}

	foundOtherPartitions := pc.index.topics[pc.id.Topic] != nil
	if foundOtherPartitions && pc.hasSeenAllBrokers {
		return MissingFromTopic
	}
	return NotOnAnyDisk
}

// lossFromIncompleteMetadata returns the loss that is possible if the recovered ISR is not
// the last one, so that a lost or unexamined replica may have been ahead of the others.
func (pc *partitionCase) lossFromIncompleteMetadata(next *image.Partition) Cause {
	mayHaveMovedToLostDisk := pc.isOutdated && pc.hasLostDisks
	switch {
	case pc.in.MetadataIsComplete:
		return ""
	case mayHaveMovedToLostDisk || pc.anyInState(next.Replicas, replicaLost):
		return NewerOnLostDisks
	case pc.anyInState(next.Replicas, replicaUnexamined):
		return NotExamined
	default:
		return ""
	}
}

// isRunningAndBehind reports whether a running broker lacks records that a stopped broker
// has and knew to be committed. The records cannot be fetched from a stopped broker.
func (pc *partitionCase) isRunningAndBehind(brokerID int32) bool {
	replica := pc.replicaOn(brokerID)
	if replica == nil || !replica.isRunning {
		return false
	}
	return slices.ContainsFunc(pc.replicas, func(other foundReplica) bool {
		committedEnd := min(other.end.EndOffset, other.highWatermark)
		return !other.isRunning && replica.end.EndOffset < committedEnd
	})
}
