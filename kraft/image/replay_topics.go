package image

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// createTopic adds a topic. A topic with the same ID is replaced. A topic with the same
// name remains reachable only by its ID.
func (b *Builder) createTopic(r *metadata.TopicRecord) {
	b.applyPendingChanges()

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
	if b.opts.IsPartial {
		delete(b.img.Configs, Resource{Type: TopicConfig, Name: name})
	}
	topics.add(r.TopicId, name)
}

// removeTopic deletes a topic together with its configuration.
func (b *Builder) removeTopic(r *metadata.RemoveTopicRecord) {
	b.applyPendingChanges()

	topic := b.img.Topics.ByID(r.TopicId)
	if topic == nil {
		b.reportSkipped(UnknownTopic, "/topics/byId/"+r.TopicId.String(),
			"tried to remove the topic with ID %s, which does not exist", r.TopicId.String())
		return
	}
	if b.opts.OnTopicDeleted != nil {
		b.opts.OnTopicDeleted(topic, b.current)
	}
	b.img.Topics.remove(topic)
	delete(b.img.Configs, Resource{Type: TopicConfig, Name: topic.Name})
}

// advancesEpochs reports whether r is a later state of the existing partition old. Kafka
// replaces the partition in that case. A disaster recovery writes such records to raise
// epochs.
func advancesEpochs(r *metadata.PartitionRecord, old *partition) bool {
	if r.LeaderEpoch < old.leaderEpoch || r.PartitionEpoch < old.epoch {
		return false
	}
	return r.LeaderEpoch > old.leaderEpoch || r.PartitionEpoch > old.epoch
}

// replayPartition creates a partition or replaces its whole state.
func (b *Builder) replayPartition(r *metadata.PartitionRecord) {
	b.applyPendingChanges()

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
	if !isValidRecoveryState(r.LeaderRecoveryState) {
		b.reportBadRecoveryState(topic, r.PartitionId, r.LeaderRecoveryState)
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
}

// clearELR clears the eligible leader replicas of the named topic, or of all topics if
// the name is empty.
func (b *Builder) clearELR(r *metadata.ClearElrRecord) {
	b.applyPendingChanges()

	if r.TopicName == "" {
		for _, topic := range b.img.Topics.byID {
			topic.clearELR()
		}
		return
	}

	topic := b.img.Topics.byName[r.TopicName]
	if topic == nil {
		b.reportSkipped(UnknownTopic, "/topics/byName/"+r.TopicName,
			"tried to clear the eligible leader replicas of topic %q, which does not exist", r.TopicName)
		return
	}
	topic.clearELR()
}

// clearELR empties the ELR and the last known ELR of every partition. Only the partitions
// that change get a new epoch.
func (t *Topic) clearELR() {
	cleared := rareListChanges{elr: changeTo(emptyList), lastKnownELR: changeTo(emptyList)}
	for _, id := range t.IDs() {
		p := t.find(id)
		rare := t.lists.mergeRare(p.rare, cleared)
		if rare != p.rare {
			p.rare = rare
			p.epoch++
		}
	}
}

// isValidRecoveryState reports whether state is a valid leader recovery state.
func isValidRecoveryState(state int8) bool { return state == Recovered || state == Recovering }

func (b *Builder) reportBadRecoveryState(topic *Topic, id int32, state int8) {
	b.reportSkipped(BadRecoveryState, topic.path(id),
		"partition %s-%d has invalid leader recovery state %d (must be 0 or 1)", topic.Name, id, state)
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
	if b.opts.OnProblem == nil || b.opts.IgnoreLeaders {
		return // the replicas are rarely in the CPU cache, so do not read them needlessly
	}
	replicas := topic.lists.ids.list(p.replicas)
	if p.leader >= 0 && !slices.Contains(replicas, p.leader) {
		b.reportApplied(LeaderNotReplica, topic.path(id),
			"the leader of partition %s-%d is broker %d, which is not in replicas %v",
			topic.Name, id, p.leader, replicas)
	}
}
