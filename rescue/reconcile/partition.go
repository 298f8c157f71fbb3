// This file decides the new state of one partition from the replicas that were found:
// which brokers it is assigned to, which of them may become leader, and what is lost.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// replicaState is what is known about the replica that is assigned to a broker.
type replicaState int

const (
	unseen replicaState = iota // the broker survives, but its disk was not examined
	found                      // the replica is in an inventory
	absent                     // the broker's inventory is complete and lacks the replica
	lost                       // the replica was on a dead broker or a dead disk
)

// partitionCase holds the evidence about one partition.
type partitionCase struct {
	*cluster
	id  PartitionID
	old *image.Partition

	// replicas are ranked, best first. They can be on brokers that old does not list.
	replicas   []foundReplica
	divergence divergence

	// isOutdated is true if a disk has a later leader epoch than the metadata, which proves
	// that the ISR in the metadata is not the last one.
	isOutdated bool
	// committed is the highest high watermark on any disk.
	committed int64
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
		pc.isOutdated = pc.isOutdated || replica.latestEpoch > old.LeaderEpoch
		pc.committed = max(pc.committed, replica.highWatermark)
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

	isEligible := pc.eligibility()
	hasIneligibleLeader := next.Leader >= 0 && !isEligible(next.Leader)
	result := decision{removedFromISR: hasIneligibleLeader || !all(pc.old.Candidates(), isEligible)}
	if result.removedFromISR {
		next.ISR = filter(next.ISR, isEligible)
		next.ELR = filter(next.ELR, isEligible)
		next.LastKnownELR = filter(next.LastKnownELR, isEligible)
		if len(next.InSync()) == 0 {
			result.loss = pc.replaceISR(&next)
		}
	}

	// A divergence is a certain loss, so it outranks the possible losses of a new ISR. An
	// undecided partition keeps its cause, because that blocks the plan.
	onDisks := pc.lossOnDisks(&next)
	if result.loss == "" || onDisks == Diverged && result.loss != Undecided {
		result.loss = onDisks
	}

	if result.removedFromISR || pc.broker(next.Leader).restarts {
		pc.elect(&next)
	}
	result.partition = next
	return result
}

// find returns the replica on a broker, or nil.
func (pc *partitionCase) find(brokerID int32) *foundReplica {
	for i := range pc.replicas {
		if pc.replicas[i].brokerID == brokerID {
			return &pc.replicas[i]
		}
	}
	return nil
}

// stateOf returns what is known about the partition's replica on a broker.
func (pc *partitionCase) stateOf(brokerID int32) replicaState {
	if pc.find(brokerID) != nil {
		return found
	}

	b := pc.broker(brokerID)
	index := slices.Index(pc.old.Replicas, brokerID)
	isOnDeadDisk := index >= 0 && index < len(pc.old.Directories) &&
		slices.Contains(pc.in.DeadDirectories, pc.old.Directories[index])
	switch {
	case b.isDead, isOnDeadDisk:
		return lost
	case b.isInventoried && b.isStopped:
		return absent
	default:
		return unseen
	}
}

// is returns a predicate that matches the brokers whose replica is in the given state.
func (pc *partitionCase) is(state replicaState) func(int32) bool {
	return func(brokerID int32) bool { return pc.stateOf(brokerID) == state }
}

// isBest reports whether a broker has a replica that no other replica is ahead of.
func (pc *partitionCase) isBest(brokerID int32) bool {
	replica := pc.find(brokerID)
	return replica != nil && replica.end == pc.replicas[0].end
}

// hasData reports whether any replica that was found has ever held a record.
func (pc *partitionCase) hasData() bool {
	return len(pc.replicas) > 0 && pc.replicas[0].end.EndOffset > 0
}

// assignFoundReplicas makes the assignment include the best replicas. They are on other
// brokers or disks if the partition was moved after the end of the recovered log.
func (pc *partitionCase) assignFoundReplicas(next *image.Partition) {
	// The replicas that were left behind by a reassignment are not needed if an assigned
	// replica is as good.
	needsOthers := pc.hasData() && !slices.ContainsFunc(pc.old.Replicas, pc.isBest)

	for _, replica := range pc.replicas {
		index := slices.Index(next.Replicas, replica.brokerID)
		if index >= 0 {
			correctDirectory(next, index, replica.directoryID)
			continue
		}
		if !pc.isBest(replica.brokerID) || !needsOthers && !pc.isOutdated {
			continue
		}

		// Take the place of a broker that no longer has the partition, so that the
		// replication factor stays the same.
		index = slices.IndexFunc(next.Replicas, pc.is(absent))
		next.Replicas = slices.Clone(next.Replicas)
		next.Directories = slices.Clone(next.Directories)
		if index >= 0 {
			replaced := next.Replicas[index]
			next.Adding = filter(next.Adding, func(id int32) bool { return id != replaced })
			next.Removing = filter(next.Removing, func(id int32) bool { return id != replaced })
			next.Replicas[index] = replica.brokerID
		} else {
			index = len(next.Replicas)
			next.Replicas = append(next.Replicas, replica.brokerID)
			next.Directories = append(next.Directories, clusterid.Zero)
		}

		// The broker reports the directory when it loads the replica (KIP-858).
		if index < len(next.Directories) {
			next.Directories[index] = clusterid.Zero
		}
	}
}

// correctDirectory records the directory in which a replica was found. The controller does
// not elect a replica whose recorded directory the broker no longer has.
func correctDirectory(partition *image.Partition, index int, actual clusterid.ID) {
	if index >= len(partition.Directories) || actual == clusterid.Zero {
		return
	}
	recorded := partition.Directories[index]
	isPending := recorded == clusterid.Zero || recorded == unassignedDirectory
	if recorded != actual && !isPending {
		partition.Directories = slices.Clone(partition.Directories)
		partition.Directories[index] = actual
	}
}

// unassignedDirectory is DirectoryId.UNASSIGNED.
var unassignedDirectory = clusterid.ID{15: 1}

// eligibility returns a function that reports whether a broker may remain in the ISR and
// among the eligible leader replicas.
func (pc *partitionCase) eligibility() func(int32) bool {
	// If all replicas that were found lack committed records, an in-sync replica that was
	// not examined is the only one that can have them.
	lacksCommitted := len(pc.replicas) > 0 && pc.replicas[0].end.EndOffset < pc.committed
	prefersUnseen := lacksCommitted && !pc.isOutdated && slices.ContainsFunc(pc.old.InSync(), pc.is(unseen))

	return func(brokerID int32) bool {
		switch pc.stateOf(brokerID) {
		case found:
			return pc.broker(brokerID).isRunning || pc.isBest(brokerID) && !prefersUnseen
		case absent:
			return !pc.hasData() && !slices.ContainsFunc(pc.old.InSync(), pc.is(unseen))
		case unseen:
			return !pc.isOutdated || !pc.hasData() || pc.broker(brokerID).isRunning
		default:
			return false
		}
	}
}

// survivors returns the assigned brokers whose replica is not lost.
func (pc *partitionCase) survivors(partition *image.Partition) []int32 {
	return filter(partition.Replicas, func(id int32) bool { return pc.stateOf(id) != lost })
}

// replaceISR chooses new in-sync replicas after all former ones became ineligible. It
// returns why they may lack records.
func (pc *partitionCase) replaceISR(next *image.Partition) Cause {
	survivors := pc.survivors(next)
	if len(survivors) == 0 {
		// There is nothing to truncate, so the first broker to return starts with an empty
		// log. With eligible leader replicas, Kafka would wait for all of them.
		next.ISR = pc.old.InSync()
		if pc.hasELR {
			next.ISR = next.ISR[:min(1, len(next.ISR))]
		}
		return NoReplica
	}

	// The metadata is wrong about the ISR, and the disks show the better replicas.
	best := filter(next.Replicas, pc.isBest)
	inSyncWasLost := slices.ContainsFunc(pc.old.InSync(), pc.is(lost))
	if len(best) > 0 && pc.hasData() && (pc.isOutdated || !inSyncWasLost) {
		next.ISR = best
		next.Recovery = image.Recovered
		return ""
	}

	// A broker whose controlled shutdown was never completed had been in sync until it stopped.
	if id, ok := pc.in.LastToLeaveISR[pc.id]; ok && pc.isShuttingDown(id) && slices.Contains(survivors, id) {
		if state := pc.stateOf(id); state == unseen || pc.isBest(id) {
			next.ISR = []int32{id}
			return LeftISRAtShutdown
		}
	}

	switch {
	case len(survivors) == 1:
		next.ISR = survivors
	case slices.ContainsFunc(survivors, pc.is(unseen)):
		return Undecided
	case len(best) > 0:
		next.ISR = best[:1]
	default:
		next.ISR = survivors[:1]
	}
	// This is an unclean election, in which Kafka allows only one in-sync replica (KIP-704).
	next.Recovery = image.Recovering
	return OutOfSync
}

// lossOnDisks returns why records may be missing although an eligible replica survives.
func (pc *partitionCase) lossOnDisks(next *image.Partition) Cause {
	mayHaveMore := func(id int32) bool { return pc.stateOf(id) == unseen }

	if len(pc.replicas) > 0 {
		if pc.divergence == diverged {
			return Diverged
		}
		if pc.replicas[0].end.EndOffset < pc.committed && !slices.ContainsFunc(next.InSync(), mayHaveMore) {
			return CommittedRecordsMissing
		}
		if slices.ContainsFunc(next.InSync(), pc.isRunningAndBehind) {
			return RunningBrokerBehind
		}
		if pc.divergence == mayHaveDiverged {
			return UnknownHistory
		}
	}

	switch {
	case len(pc.replicas) == 0 && !slices.ContainsFunc(next.Replicas, mayHaveMore):
		if pc.in.MetadataIsComplete {
			return NoReplica
		}
		if pc.index.topics[pc.id.Topic] != nil && pc.hasSeenAllBrokers {
			return MissingFromTopic
		}
		return NotOnAnyDisk
	case pc.in.MetadataIsComplete:
		return ""
	case slices.ContainsFunc(next.Replicas, pc.is(lost)), pc.isOutdated && pc.hasLostDisks:
		return NewerOnLostDisks
	case slices.ContainsFunc(next.Replicas, mayHaveMore):
		return NotExamined
	default:
		return ""
	}
}

// isRunningAndBehind reports whether a running broker lacked records that a stopped broker
// has and knew to be committed. The running broker cannot fetch them while the other is down.
func (pc *partitionCase) isRunningAndBehind(brokerID int32) bool {
	own := pc.find(brokerID)
	if own == nil || !own.isRunning {
		return false
	}
	return slices.ContainsFunc(pc.replicas, func(other foundReplica) bool {
		return !other.isRunning && own.end.EndOffset < min(other.end.EndOffset, other.highWatermark)
	})
}

// elect chooses the leader as the active controller would (PartitionChangeBuilder).
func (pc *partitionCase) elect(next *image.Partition) {
	formerLeader := next.Leader
	inSync := next.InSync()

	canLeadNow := func(id int32) bool { return pc.keepsRunning(id) && pc.stateOf(id) != lost }
	running := *next
	running.ISR = filter(next.ISR, func(id int32) bool { return !pc.broker(id).restarts && pc.stateOf(id) != lost })
	next.Leader = running.Elect(canLeadNow)

	switch {
	case next.Leader >= 0:
		next.LastKnownELR = nil
		if !slices.Contains(next.ISR, next.Leader) {
			next.ISR = []int32{next.Leader}
			next.ELR = filter(inSync, func(id int32) bool { return id != next.Leader })
		}

	case pc.hasELR && len(inSync) > 0:
		// A broker loses its eligibility when it registers after an unclean shutdown. If all
		// of them do, Kafka elects the first entry of LastKnownELR (KIP-966).
		next.ISR = nil
		next.ELR = inSync
		next.LastKnownELR = inSync[:1]
		if slices.Contains(inSync, formerLeader) {
			next.LastKnownELR = []int32{formerLeader}
		}
	}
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
