package recovery

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// This file compares a node's disks with the plan before the node joins the recovered
// cluster. The "seed" is the recovered metadata log, and the "source log" is the surviving
// metadata log from which the seed was built.

// contradiction is a difference between a node's disks and the plan that would make Kafka
// discard data when the node joins the recovered cluster.
type contradiction struct {
	reason Reason // NewerMetadataLog, LongerReplica, ShorterReplica or UnknownPartition
	// replicas are the affected replicas, unless the reason is NewerMetadataLog. A missing
	// replica has only a name, and no directory.
	replicas []localReplica
}

// localReplica is a replica together with its log directory.
type localReplica struct {
	facts.Replica
	dir *facts.Directory
}

// findContradiction returns a contradiction between the disks of machine and the plan, or
// nil. A newer metadata log takes precedence over any difference in the replicas.
func (p Rollout) findContradiction(machine *Machine) *contradiction {
	// The data of a reset node is given up.
	_, isReset := p.FindReset(machine.Node.NodeID)
	if isReset && machine.Disk != Recovered {
		return nil
	}
	if p.isUnknownNewerLog(machine.Node.NodeID, machine.LogEnd) {
		return &contradiction{reason: NewerMetadataLog}
	}

	switch {
	case machine.Running:
		// The replicas may have grown, because a broker accepts records without a quorum.
		return nil
	case p.Mode == Endpoints:
		// Changing the voters' addresses does not affect replicas.
		return nil
	case p.hasFollowedSeed(machine):
		// A broker that has rejoined receives new records and topics.
		return nil
	default:
		return p.findReplicaContradiction(machine)
	}
}

// findReplicaContradiction returns a contradiction between the replicas of a stopped broker
// and the plan, or nil.
func (p Rollout) findReplicaContradiction(machine *Machine) *contradiction {
	brokerID := machine.Node.NodeID
	expectedEmpty := p.partitionsWithoutReplica()

	var longer, unknown []localReplica
	for _, replica := range p.usableReplicas(machine) {
		switch {
		case !p.hasPartition(&replica.Replica):
			// Complete metadata lacks a topic only if the topic was deleted. If the plan has
			// examined the directory, it has already decided not to add the topic.
			if !p.Loss.Safe && !p.hasExamined(brokerID, replica.dir) {
				unknown = append(unknown, replica)
			}
		case p.isRefetched(brokerID, replica.Name):
			// The replica is moved aside, and the plan reports any records that only it has.
		case expectedEmpty[replica.Name]:
			if p.mayFollowEmptyLeader(brokerID, &replica.Replica) {
				longer = append(longer, replica)
			}
		case p.wouldTruncate(brokerID, &replica.Replica):
			longer = append(longer, replica)
		}
	}

	if len(unknown) > 0 {
		return &contradiction{reason: UnknownPartition, replicas: unknown}
	}
	if len(longer) > 0 {
		return &contradiction{reason: LongerReplica, replicas: longer}
	}
	if shorter := p.findShorterReplicas(machine); len(shorter) > 0 {
		return &contradiction{reason: ShorterReplica, replicas: shorter}
	}
	return nil
}

// findShorterReplicas returns the partitions for which a broker can become leader
// although it no longer has the records that the plan found. The broker must not have
// joined the recovered cluster, in which replicas are legitimately truncated, moved and deleted.
func (p Rollout) findShorterReplicas(machine *Machine) []localReplica {
	brokerID := machine.Node.NodeID
	data := &p.TopicData

	if len(machine.LogDirs) == 0 || !slices.Contains(data.StoppedBrokers, brokerID) {
		return nil
	}

	replicas := p.longestReplicas(machine)
	hasUnseenDisk := slices.Contains(data.UnseenBrokers, brokerID)

	var shorter []localReplica
	for name, expected := range data.Ends.All() {
		// The plan lets a stopped broker lead if it has the best replica. It also does so if
		// that replica may be on a disk that was not examined; such a broker is not checked.
		leaders := expected.PossibleLeaders()
		mayBeOnUnseenDisk := hasUnseenDisk && len(leaders) > 1
		if !slices.Contains(leaders, brokerID) || mayBeOnUnseenDisk {
			continue
		}

		// Retention does not lower the end offset, even if it deletes all records.
		switch replica, exists := replicas[name]; {
		case !exists:
			shorter = append(shorter, localReplica{Replica: facts.Replica{Name: name}})
		case replica.EndOffset < expected.Position().EndOffset:
			shorter = append(shorter, replica)
		}
	}
	slices.SortFunc(shorter, func(a, b localReplica) int { return cmp.Compare(a.Name, b.Name) })
	return shorter
}

// longestReplicas returns the replicas of a broker by partition name. If a partition is in
// several log directories, the replica with the highest end offset is returned. Replicas
// whose topic ID differs from the plan's are ignored.
func (p Rollout) longestReplicas(machine *Machine) map[string]localReplica {
	longest := map[string]localReplica{}
	for _, dir := range machine.LogDirs {
		for replica := range dir.Contents.Value.Replicas.All() {
			if p.HasOtherID(replica.Topic, replica.TopicID) {
				continue
			}
			if best, exists := longest[replica.Name]; !exists || replica.EndOffset > best.EndOffset {
				longest[replica.Name] = localReplica{Replica: replica, dir: dir}
			}
		}
	}
	return longest
}

// isUnknownNewerLog reports whether a node's metadata log has records from before the
// recovery that are more recent than the source log, and that the plan has not compared.
//
// Only the records count. A running broker writes the new epoch to quorum-state as soon as
// it hears of the leader, and then exits because it would have to truncate its log.
func (p Rollout) isUnknownNewerLog(nodeID int32, end metalog.OffsetAndEpoch) bool {
	if end.Offset == 0 {
		return false // the log is empty
	}
	if end.Epoch >= p.Seed.Epoch || p.isAbandoned(end.Epoch) {
		return false // a recovery wrote the last records
	}
	if end.Compare(logEndOf(p.SourceLog())) <= 0 {
		return false
	}

	for _, compared := range p.Copies {
		if coversLog(compared, nodeID, end) {
			return false
		}
	}
	return true
}

// coversLog reports whether a log that the plan compared already accounts for the metadata
// log of node nodeID, which ends at end.
func coversLog(compared RankedCopy, nodeID int32, end metalog.OffsetAndEpoch) bool {
	// Within one epoch, a shorter log is a prefix of a longer one, whichever node has it.
	if compared.LastEpoch == end.Epoch && compared.EndOffset >= end.Offset {
		return true
	}
	if !compared.belongsTo(nodeID) {
		return false
	}

	// The plan records the end of the valid part of a corrupt log. The records after that
	// point would be of no use to a new plan either.
	isCorrupt := compared.Cut > 0 || compared.EndOffset < 0
	return isCorrupt || end.Compare(logEndOf(compared)) <= 0
}

// logEndOf returns the end offset and the last epoch of a log that the plan compared.
func logEndOf(log RankedCopy) metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: log.EndOffset, Epoch: log.LastEpoch}
}

// hasFollowedSeed reports whether a broker has been part of the recovered cluster.
func (p Rollout) hasFollowedSeed(machine *Machine) bool {
	// The first leader of the recovered log is elected in a later epoch than the seed's.
	if machine.LogEnd.Epoch > p.Seed.Epoch {
		return true
	}

	// The metadata log may have been removed since, but the advanced leader epochs remain.
	firstAdvancedEpoch := int64(p.Seed.Epoch/EpochStep) * epochMargin
	for _, dir := range machine.LogDirs {
		for replica := range dir.Contents.Value.Replicas.All() {
			if int64(max(replica.LatestEpoch, replica.LastBatchEpoch)) >= firstAdvancedEpoch {
				return true
			}
		}
	}
	return false
}

// usableReplicas returns the replicas with records that a new plan would take into account.
func (p Rollout) usableReplicas(machine *Machine) []localReplica {
	var replicas []localReplica
	for _, dir := range machine.LogDirs {
		if id := dir.Meta.Value.DirectoryID; id != nil && slices.Contains(p.Replicas.DeadDirectories, id.String()) {
			continue
		}
		for replica := range dir.Contents.Value.Replicas.All() {
			// All records of an idle tiered partition can be in remote storage.
			tiered, _ := dir.Contents.Value.Tiering.Find(&replica)
			hasRecords := replica.HasRecords || tiered.HasRemoteOnlyRecords()
			if hasRecords && replica.TopicID != clusterid.Zero {
				replicas = append(replicas, localReplica{Replica: replica, dir: dir})
			}
		}
	}
	return replicas
}

// hasPartition reports whether the recovered metadata contains the partition of a replica.
func (p *Plan) hasPartition(replica *facts.Replica) bool {
	partitionCount := p.InSync[replica.Topic].Len()

	// The plan may add partitions from the brokers' disks. Adoptions is sorted by topic.
	byTopic := func(adoption reconcile.Adoption, topic string) int { return cmp.Compare(adoption.Topic, topic) }
	if index, isAdopted := slices.BinarySearchFunc(p.TopicData.Adoptions, replica.Topic, byTopic); isAdopted {
		partitionCount = p.TopicData.Adoptions[index].Count
	}
	return int(replica.Partition) < partitionCount && !p.HasOtherID(replica.Topic, replica.TopicID)
}

// HasOtherID reports whether the plan knows a topic of the same name with a different ID.
func (p *Plan) HasOtherID(topic string, id clusterid.ID) bool {
	planned, isKnown := p.TopicData.TopicIDs[topic]
	return isKnown && planned != id.String()
}

// hasExamined reports whether the plan was created with the replicas of a log directory.
func (p Rollout) hasExamined(brokerID int32, dir *facts.Directory) bool {
	return slices.ContainsFunc(p.Brokers, func(examined replicadiff.Comparison) bool {
		if examined.NodeID != brokerID {
			return false
		}
		// Kafka 3.6 and earlier has no directory IDs, and supports only one log directory.
		id := dir.Meta.Value.DirectoryID
		return id == nil || examined.DirectoryID == id.String()
	})
}

// partitionsWithoutReplica returns the partitions that the plan expects to be empty.
func (p Rollout) partitionsWithoutReplica() map[string]bool {
	partitions := map[string]bool{}
	for _, loss := range p.TopicData.Losses {
		if loss.Cause != reconcile.NoReplica {
			continue
		}
		for _, name := range loss.Partitions {
			partitions[name] = true
		}
	}
	return partitions
}

// mayFollowEmptyLeader reports whether a stopped broker could lose a replica that the plan did not
// find, as when a disk was wrongly reported as lost. The records are safe only if no other broker can
// become leader with an empty log.
func (p Rollout) mayFollowEmptyLeader(brokerID int32, replica *facts.Replica) bool {
	isOnlyInSync := slices.Equal(p.InSync[replica.Topic].Of(replica.Partition), []int32{brokerID})
	return !isOnlyInSync && !slices.Contains(p.TopicData.RunningBrokers, brokerID)
}

// wouldTruncate reports whether a stopped broker's replica has records that the partition's
// next leader lacks.
func (p Rollout) wouldTruncate(brokerID int32, replica *facts.Replica) bool {
	keptRunning := func(id int32) bool { return slices.Contains(p.TopicData.RunningBrokers, id) }
	end, isKnown := p.TopicData.endOf(replica.Name)
	if !isKnown || keptRunning(brokerID) {
		return false
	}

	// If a possible leader kept running, the replica may have fetched the records from it.
	leaders := end.PossibleLeaders()
	if slices.Contains(leaders, brokerID) || slices.ContainsFunc(leaders, keptRunning) {
		return false
	}

	// A log in which all records have expired has no epoch to compare.
	expected := end.Position()
	if expected.LeaderEpoch < 0 {
		return replica.EndOffset > expected.EndOffset
	}
	return reconcile.PositionOf(replica).Compare(expected) > 0
}
