// This file decides which replicas of a partition may become leader: the in-sync replicas
// (ISR) and the eligible leader replicas (ELR, KIP-966). The best replicas are the most
// up-to-date ones that were found on the brokers' disks.
//
// In this file, ev.old is the state of the partition in the recovered metadata, and next
// is the new state that is being built.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// hasIneligibleCandidate reports whether the metadata has a leader, or lets Kafka elect
// one, that must not lead.
func (ev *partitionEvidence) hasIneligibleCandidate() bool {
	if !ev.old.Offline() && !ev.isEligible(ev.old.Leader) {
		return true
	}
	isIneligible := func(id int32) bool { return !ev.isEligible(id) }
	return slices.ContainsFunc(ev.old.ISR, isIneligible) || slices.ContainsFunc(ev.old.ELR, isIneligible) ||
		slices.ContainsFunc(ev.old.LastKnownELR, isIneligible)
}

// removeIneligible removes the brokers that must not lead from next. If no in-sync replica
// remains, it chooses new ones and returns the risk that they lack records.
func (ev *partitionEvidence) removeIneligible(next *image.Partition) Risk {
	next.ISR = sliceutil.Filter(next.ISR, ev.isEligible)
	next.ELR = sliceutil.Filter(next.ELR, ev.isEligible)
	next.LastKnownELR = sliceutil.Filter(next.LastKnownELR, ev.isEligible)
	if len(next.InSync()) > 0 {
		return noRisk
	}
	return ev.replaceISR(next)
}

// isEligible reports whether a broker may remain in the ISR or the ELR.
func (ev *partitionEvidence) isEligible(brokerID int32) bool {
	// The log of a running broker may have grown since it was examined, so such a broker
	// is never removed for being behind.
	switch ev.stateOf(brokerID) {
	case replicaFound:
		isUpToDate := ev.isBest(brokerID) && !ev.needsUnexaminedReplica()
		return isUpToDate || ev.broker(brokerID).isRunning

	case replicaAbsent:
		// The broker would start with an empty log, which is safe only if no other
		// replica has records.
		return !ev.hasData() && !ev.anyInState(ev.old.InSync(), replicaUnexamined)

	case replicaUnexamined:
		// An outdated ISR does not show that the replica has the records that were found.
		mayBeBehind := ev.isMetadataOutdated && ev.hasData()
		return !mayBeBehind || ev.broker(brokerID).isRunning

	default: // replicaLost
		return false
	}
}

// needsUnexaminedReplica reports whether the replicas that were found all lack committed
// records that an unexamined in-sync replica may still have.
func (ev *partitionEvidence) needsUnexaminedReplica() bool {
	if ev.isMetadataOutdated {
		return false // The unexamined replica may have left the ISR since.
	}
	return ev.lacksCommittedRecords() && ev.anyInState(ev.old.InSync(), replicaUnexamined)
}

// replaceISR chooses new in-sync replicas for next after all former ones became ineligible.
// It returns the risk that the new ones lack records.
func (ev *partitionEvidence) replaceISR(next *image.Partition) Risk {
	survivors := ev.survivors(next.Replicas)
	if len(survivors) == 0 {
		// There is nothing to truncate, so the first broker to return starts with an empty
		// log. With an ELR, Kafka would wait for all of the brokers, so only one is kept.
		next.ISR = ev.old.InSync()
		if ev.hasELR && len(next.ISR) > 1 {
			next.ISR = next.ISR[:1]
		}
		ev.clearLostDirectories(next)
		return certain(NoReplica)
	}

	// The metadata is wrong about the ISR if it is outdated, or if all in-sync replicas
	// became ineligible without any being lost. The disks then show the real ISR.
	best := sliceutil.Filter(next.Replicas, ev.isBest)
	isISRWrong := ev.isMetadataOutdated || !ev.anyInState(ev.old.InSync(), replicaLost)
	disksShowISR := len(best) > 0 && ev.hasData() // empty replicas would all be equally good
	if isISRWrong && disksShowISR {
		next.ISR = best
		next.Recovery = image.Recovered
		return noRisk
	}

	if id, ok := ev.inSyncUntilShutdown(survivors); ok {
		next.ISR = []int32{id}
		return possible(OutOfSync)
	}
	ev.chooseUncleanISR(next, survivors, best)
	return likely(OutOfSync)
}

// chooseUncleanISR makes one out-of-sync survivor the ISR of next, because Kafka allows
// only one in-sync replica after an unclean election (KIP-704). best lists the survivors
// that have a best replica. If there are several survivors and not all of them were examined,
// next is left without an in-sync replica, and the plan must not be applied.
func (ev *partitionEvidence) chooseUncleanISR(next *image.Partition, survivors, best []int32) {
	switch {
	case len(survivors) == 1:
		next.ISR = survivors
	case ev.anyInState(survivors, replicaUnexamined):
		return
	case len(best) > 0:
		next.ISR = best[:1]
	default:
		next.ISR = survivors[:1]
	}
	next.Recovery = image.Recovering
}

// inSyncUntilShutdown returns the survivor that left the ISR in a controlled shutdown that
// was never completed. That broker was in sync until it stopped. ok is false if there is
// no such broker, or if its disk shows that it does not have a best replica.
func (ev *partitionEvidence) inSyncUntilShutdown(survivors []int32) (brokerID int32, ok bool) {
	brokerID, ok = ev.in.LastToLeaveISR[ev.id]
	if !ok {
		return 0, false
	}
	if !ev.isShuttingDown(brokerID) {
		return 0, false // the leader may have accepted more records since the broker left the ISR
	}
	if !slices.Contains(survivors, brokerID) {
		return 0, false
	}
	return brokerID, ev.stateOf(brokerID) == replicaUnexamined || ev.isBest(brokerID)
}

// elect sets the leader of next as the active controller would
// (org.apache.kafka.controller.PartitionChangeBuilder), and updates the ISR and the ELR
// to match.
func (ev *partitionEvidence) elect(next *image.Partition) {
	formerLeader := next.Leader
	inSync := next.ISR // shared, because a copy for each of a million partitions is costly
	if len(next.ELR) > 0 {
		inSync = next.InSync()
	}
	next.Leader = ev.chooseLeader(*next)

	switch {
	case !next.Offline():
		next.LastKnownELR = nil
		if !slices.Contains(next.ISR, next.Leader) {
			// The leader was elected from the ELR, and becomes the only in-sync replica.
			next.ISR = []int32{next.Leader}
			next.ELR = sliceutil.Filter(inSync, func(id int32) bool { return id != next.Leader })
		}

	case ev.hasELR && len(inSync) > 0:
		// No leader can be elected yet, so the in-sync replicas wait in the ELR. A broker leaves
		// the ELR when it registers after an unclean shutdown. If all of them do, Kafka
		// elects the first entry of LastKnownELR (KIP-966).
		next.ISR = nil
		next.ELR = inSync
		next.LastKnownELR = inSync[:1]
		if slices.Contains(inSync, formerLeader) {
			next.LastKnownELR = []int32{formerLeader}
		}
	}
}

// chooseLeader returns the broker that can be elected leader of partition as soon as the
// metadata log is recovered, or [image.NoLeader].
func (ev *partitionEvidence) chooseLeader(partition image.Partition) int32 {
	// Elect keeps a leader that is in the ISR, so the brokers that must register again or
	// have lost their replica are first removed from this copy of the partition.
	partition.ISR = sliceutil.Filter(partition.ISR, func(id int32) bool {
		return !ev.broker(id).willRestart && ev.stateOf(id) != replicaLost
	})
	return partition.Elect(func(id int32) bool {
		return ev.canLeadImmediately(id) && ev.stateOf(id) != replicaLost
	})
}
