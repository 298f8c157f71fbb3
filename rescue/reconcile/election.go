// This file decides which replicas of a partition may become leader: the in-sync replicas
// (ISR) and the eligible leader replicas (ELR, KIP-966). The best replicas are the most
// up-to-date ones that were found on the brokers' disks.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// isEligible reports whether a broker may remain in the ISR or the ELR.
func (pc *partitionCase) isEligible(brokerID int32) bool {
	// The log of a running broker may have grown since it was examined, so such a broker
	// is never removed for being behind.
	isRunning := pc.broker(brokerID).isRunning

	switch pc.stateOf(brokerID) {
	case replicaFound:
		if isRunning {
			return true
		}
		return pc.isBest(brokerID) && !pc.prefersUnexamined()

	case replicaAbsent:
		// The broker would start with an empty log, which is safe only if no other
		// replica has records.
		return !pc.hasData() && !pc.anyInState(pc.old.InSync(), replicaUnexamined)

	case replicaUnexamined:
		// An outdated ISR does not show that the replica has the records that were found.
		mayBeBehind := pc.isOutdated && pc.hasData()
		return isRunning || !mayBeBehind

	default:
		return false
	}
}

// prefersUnexamined reports whether all replicas that were found lack committed records,
// which only an in-sync replica that was not examined can still have.
func (pc *partitionCase) prefersUnexamined() bool {
	return pc.lacksCommittedRecords() && !pc.isOutdated && pc.anyInState(pc.old.InSync(), replicaUnexamined)
}

// replaceISR chooses new in-sync replicas for next after all former ones became ineligible.
// It returns why the new ones may lack records, or "" if that choice loses nothing.
func (pc *partitionCase) replaceISR(next *image.Partition) Cause {
	survivors := pc.survivors(next.Replicas)
	if len(survivors) == 0 {
		// There is nothing to truncate, so the first broker to return starts with an empty
		// log. With an ELR, Kafka would wait for all of the brokers, so only one is kept.
		next.ISR = pc.old.InSync()
		if pc.hasELR && len(next.ISR) > 1 {
			next.ISR = next.ISR[:1]
		}
		return NoReplica
	}

	// If the metadata is wrong about the ISR, the disks show the real in-sync replicas.
	best := filter(next.Replicas, pc.isBest)
	isISRWrong := pc.isOutdated || !pc.anyInState(pc.old.InSync(), replicaLost)
	if isISRWrong && len(best) > 0 && pc.hasData() {
		next.ISR = best
		next.Recovery = image.Recovered
		return ""
	}

	if id, ok := pc.inSyncUntilShutdown(survivors); ok {
		next.ISR = []int32{id}
		return LeftISRAtShutdown
	}

	// This is an unclean election, in which Kafka allows only one in-sync replica (KIP-704).
	switch {
	case len(survivors) == 1:
		next.ISR = survivors
	case pc.anyInState(survivors, replicaUnexamined):
		return Undecided
	case len(best) > 0:
		next.ISR = best[:1]
	default:
		next.ISR = survivors[:1]
	}
	next.Recovery = image.Recovering
	return OutOfSync
}

// inSyncUntilShutdown returns the survivor that left the ISR in a controlled shutdown that
// was never completed. That broker was in sync until it stopped. ok is false if there is
// no such broker, or if its disk shows that it does not have a best replica.
func (pc *partitionCase) inSyncUntilShutdown(survivors []int32) (brokerID int32, ok bool) {
	brokerID, ok = pc.in.LastToLeaveISR[pc.id]
	if !ok || !pc.isShuttingDown(brokerID) || !slices.Contains(survivors, brokerID) {
		return 0, false
	}
	return brokerID, pc.stateOf(brokerID) == replicaUnexamined || pc.isBest(brokerID)
}

// elect sets the leader of next as the active controller would
// (org.apache.kafka.controller.PartitionChangeBuilder).
func (pc *partitionCase) elect(next *image.Partition) {
	formerLeader := next.Leader
	inSync := next.InSync()

	// A broker that restarts must register again before it can lead.
	available := *next
	available.ISR = filter(next.ISR, func(id int32) bool {
		return !pc.broker(id).restarts && pc.stateOf(id) != replicaLost
	})
	next.Leader = available.Elect(func(id int32) bool {
		return pc.keepsRunning(id) && pc.stateOf(id) != replicaLost
	})

	if next.Leader >= 0 {
		next.LastKnownELR = nil
		if !slices.Contains(next.ISR, next.Leader) {
			// The leader was elected from the ELR, and becomes the only in-sync replica.
			next.ISR = []int32{next.Leader}
			next.ELR = filter(inSync, func(id int32) bool { return id != next.Leader })
		}
		return
	}

	// No broker can lead yet, so the in-sync replicas wait in the ELR. A broker leaves the
	// ELR when it registers after an unclean shutdown. If all of them do, Kafka elects the
	// first entry of LastKnownELR (KIP-966).
	if pc.hasELR && len(inSync) > 0 {
		next.ISR = nil
		next.ELR = inSync
		next.LastKnownELR = inSync[:1]
		if slices.Contains(inSync, formerLeader) {
			next.LastKnownELR = []int32{formerLeader}
		}
	}
}
