package image

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// noLeaderChange is the Leader of a PartitionChangeRecord that keeps the current leader.
const noLeaderChange = -2

// noRecoveryChange is the LeaderRecoveryState of a PartitionChangeRecord that keeps the
// current state.
const noRecoveryChange = -1

// createTopic adds a topic. A topic with the same ID is replaced. A topic with the same
// name remains reachable only by its ID.
func (b *Builder) createTopic(r *metadata.TopicRecord) {
	topics := &b.img.Topics
	name := strings.Clone(r.Name)
	if old := topics.byID[r.TopicId]; old != nil {
		b.reportApplied(DuplicateTopicID, "/topics/byId/"+r.TopicId.String(),
			"topic %q reuses the ID of topic %q, which removes that topic's partitions (%d in total)",
			name, old.Name, old.Len())
		topics.remove(old)
	} else if old := topics.byName[name]; old != nil {
		b.reportApplied(DuplicateTopicName, "/topics/byName/"+name,
			"topic %q was created with ID %s but already exists with ID %s", name, r.TopicId.String(), old.ID.String())
	}
	topics.add(r.TopicId, name)
}

// removeTopic deletes a topic together with its configuration.
func (b *Builder) removeTopic(r *metadata.RemoveTopicRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.reportSkipped(UnknownTopic, "/topics/byId/"+r.TopicId.String(),
			"tried to remove the topic with ID %s, which does not exist", r.TopicId.String())
		return
	}
	b.img.Topics.remove(topic)
	delete(b.img.Configs, Resource{Type: TopicConfig, Name: topic.Name})
}

// advancesEpochs reports whether r is a later state of the existing partition old. Kafka
// replaces the partition in that case. The kraftctl commands recover and restore write
// such records to raise epochs.
func advancesEpochs(r *metadata.PartitionRecord, old *partition) bool {
	if r.LeaderEpoch < old.leaderEpoch || r.PartitionEpoch < old.epoch {
		return false
	}
	return r.LeaderEpoch > old.leaderEpoch || r.PartitionEpoch > old.epoch
}

// replayPartition creates a partition or replaces its whole state.
func (b *Builder) replayPartition(r *metadata.PartitionRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.reportSkipped(UnknownTopic, partitionPath(r.TopicId, r.PartitionId),
			"tried to create partition %d of the topic with ID %s, which does not exist",
			r.PartitionId, r.TopicId.String())
		return
	}

	if !directoriesMatchReplicas(r.Directories, r.Replicas) {
		b.reportBadDirectories(topic, r.PartitionId, len(r.Directories), len(r.Replicas))
		return
	}
	if !b.checkRecoveryState(topic, r.PartitionId, r.LeaderRecoveryState) {
		return
	}

	old := topic.find(r.PartitionId)
	isDuplicate := old != nil && !b.inSnapshot() && !advancesEpochs(r, old)
	if isDuplicate {
		b.reportApplied(DuplicatePartition, topic.path(r.PartitionId),
			"partition %s-%d was created again (leader epoch %d, previously %d)",
			topic.Name, r.PartitionId, r.LeaderEpoch, old.leaderEpoch)
	}

	p := topic.put(r.PartitionId)
	*p = topic.lists.fromRecord(r)
	b.checkLeader(topic, r.PartitionId, p)

	// Remember the state, so that records that repeat it need no decoding.
	b.partitionCache.Put(b.current.Value, func() partition { return *p })
}

// IsRepeatedPartition reports whether value is a PartitionRecord that differs from an
// earlier one only in its topic ID and partition number, as nearly all records of a
// snapshot do. The builder can apply such a record without decoding it, so pass this
// method as [metalog.Span.LeaveEncoded] when reading records for b. It does not change b.
func (b *Builder) IsRepeatedPartition(value []byte) bool {
	_, ok := b.partitionCache.Get(value)
	return ok
}

// replayRepeatedPartition applies an encoded record that [Builder.IsRepeatedPartition] selected.
func (b *Builder) replayRepeatedPartition(value []byte) {
	topicID, number, _ := metadata.PartitionOf(value) // the caller ensures that value is a PartitionRecord
	topic := b.img.Topics.ByID(topicID)
	state, cached := b.partitionCache.Get(value)
	if cached && topic != nil && topic.find(number) == nil {
		p := topic.put(number)
		*p = state
		b.checkLeader(topic, number, p)
		return
	}

	// The topic is missing, the partition exists already, or the cache was emptied.
	// Decode the record, so that replayPartition can apply it or report the problem.
	rec, _, err := metadata.Decode(value)
	if err != nil {
		b.reportSkipped(UnknownRecord, "", "%v", err)
		return
	}
	b.replay(rec)
}

// replayPartitionChange validates r and merges it into an existing partition.
func (b *Builder) replayPartitionChange(r *metadata.PartitionChangeRecord) {
	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.reportSkipped(UnknownTopic, partitionPath(r.TopicId, r.PartitionId),
			"tried to change partition %d of the topic with ID %s, which does not exist",
			r.PartitionId, r.TopicId.String())
		return
	}
	p := topic.find(r.PartitionId)
	if p == nil {
		b.reportSkipped(UnknownPartition, topic.path(r.PartitionId),
			"tried to change partition %s-%d, which does not exist", topic.Name, r.PartitionId)
		return
	}

	changesReplicas := r.Replicas != nil
	if changesReplicas && !directoriesMatchReplicas(r.Directories, r.Replicas) {
		b.reportBadDirectories(topic, r.PartitionId, len(r.Directories), len(r.Replicas))
		return
	}
	changesRecovery := r.LeaderRecoveryState != noRecoveryChange
	if changesRecovery && !b.checkRecoveryState(topic, r.PartitionId, r.LeaderRecoveryState) {
		return
	}

	topic.lists.merge(p, r)
	if changesReplicas || r.Leader != noLeaderChange {
		b.checkLeader(topic, r.PartitionId, p)
	}
}

// merge applies the fields that are set in r to p. It follows
// org.apache.kafka.metadata.PartitionRegistration.merge.
func (l *listPool) merge(p *partition, r *metadata.PartitionChangeRecord) {
	l.forgetUnsettled()
	if r.Isr != nil {
		p.isr = l.ids.intern(r.Isr)
	}
	if r.Replicas != nil {
		p.replicas = l.ids.intern(r.Replicas)
	}
	if r.Directories != nil {
		p.dirs = l.internDirectories(r.Directories)
	}

	// These four lists are usually empty, and are stored together in p.rare.
	changesRareLists := r.RemovingReplicas != nil || r.AddingReplicas != nil ||
		r.EligibleLeaderReplicas != nil || r.LastKnownElr != nil
	if changesRareLists {
		p.rare = l.internRare(p.rare, &rareLists{
			removing:     r.RemovingReplicas,
			adding:       r.AddingReplicas,
			elr:          r.EligibleLeaderReplicas,
			lastKnownELR: r.LastKnownElr,
		})
	}

	if r.Leader != noLeaderChange {
		p.leader = r.Leader
		p.leaderEpoch++
	}
	if r.LeaderRecoveryState != noRecoveryChange {
		p.recovery = r.LeaderRecoveryState
	}
	p.epoch++
}

// clearELR clears the eligible leader replicas of the named topic, or of all topics if
// the name is empty.
func (b *Builder) clearELR(r *metadata.ClearElrRecord) {
	if r.TopicName == "" {
		for _, topic := range b.img.Topics.byID {
			topic.clearELR()
		}
		return
	}

	topic := b.img.Topics.byName[r.TopicName]
	if topic == nil {
		b.reportSkipped(UnknownTopic, "/topics/byName/"+strings.Clone(r.TopicName),
			"tried to clear the eligible leader replicas of topic %q, which does not exist", r.TopicName)
		return
	}
	topic.clearELR()
}

// clearELR empties the ELR and the last known ELR of every partition. Only the partitions
// that change get a new epoch.
func (t *Topic) clearELR() {
	t.lists.forgetUnsettled()

	// The removing and adding replicas are nil here, so internRare keeps them.
	cleared := rareLists{elr: {}, lastKnownELR: {}}
	for _, id := range t.IDs() {
		p := t.find(id)
		rare := t.lists.internRare(p.rare, &cleared)
		if rare != p.rare {
			p.rare = rare
			p.epoch++
		}
	}
}

// checkRecoveryState returns true if state is a valid leader recovery state. Otherwise it
// reports a problem and returns false.
func (b *Builder) checkRecoveryState(topic *Topic, id int32, state int8) bool {
	if state == Recovered || state == Recovering {
		return true
	}
	b.reportSkipped(BadRecoveryState, topic.path(id),
		"partition %s-%d has invalid leader recovery state %d (must be 0 or 1)", topic.Name, id, state)
	return false
}

// directoriesMatchReplicas reports whether a record has either no directories or one for
// each replica.
func directoriesMatchReplicas(directories []metadata.UUID, replicas []int32) bool {
	return len(directories) == 0 || len(directories) == len(replicas)
}

func (b *Builder) reportBadDirectories(topic *Topic, id int32, directories, replicas int) {
	b.reportSkipped(BadDirectories, topic.path(id),
		"partition %s-%d has %d directories for %d replicas", topic.Name, id, directories, replicas)
}

// checkLeader reports a problem if the leader of p is not one of its replicas.
func (b *Builder) checkLeader(topic *Topic, id int32, p *partition) {
	replicas := topic.lists.ids.list(p.replicas)
	if p.leader >= 0 && !slices.Contains(replicas, p.leader) {
		b.reportApplied(LeaderNotReplica, topic.path(id),
			"the leader of partition %s-%d is broker %d, which is not in replicas %v",
			topic.Name, id, p.leader, replicas)
	}
}
