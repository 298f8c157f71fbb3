package image

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file replays PartitionChangeRecords.

// These values mean that a change leaves a field of the partition unchanged.
const (
	noLeaderChange   = -2 // as in PartitionChangeRecord
	noRecoveryChange = -1 // as in PartitionChangeRecord
)

// partitionChange is the stored form of the changed fields of a PartitionChangeRecord.
type partitionChange struct {
	replicas, isr, dirs listChange
	rare                rareListChanges
	leader              int32
	recovery            int8
}

// A listChange replaces one list of a partition with a list of the [listPool]. Its zero value
// leaves the list unchanged, so a change never clears a list that it does not mention.
type listChange uint32

// rareListChanges has a change for each of the rare lists.
type rareListChanges [rareListCount]listChange

// changeTo returns the change that selects the list with the given number.
func changeTo(number uint32) listChange { return listChange(number + 1) }

// isSet reports whether the change replaces the list.
func (c listChange) isSet() bool { return c != 0 }

// applyTo updates the number of a list.
func (c listChange) applyTo(number *uint32) {
	if c.isSet() {
		*number = uint32(c - 1)
	}
}

// replayPartitionChange validates r and merges it into an existing partition.
func (b *Builder) replayPartitionChange(r *metadata.PartitionChangeRecord) {
	b.applyPendingChanges()

	topic := b.img.Topics.ByID(r.TopicId)
	p := topic.find(r.PartitionId)
	switch {
	case p == nil:
		b.reportUnknownPartition(topic, r.TopicId, r.PartitionId)
	case !hasValidDirectoryChange(r):
		b.reportBadDirectories(topic, r.PartitionId, len(r.Directories), len(r.Replicas))
	case !hasValidRecoveryChange(r):
		b.reportBadRecoveryState(topic, r.PartitionId, r.LeaderRecoveryState)
	default:
		change := topic.lists.changeFromRecord(r)
		b.changePartition(topic, r.PartitionId, p, &change)
	}
}

func hasValidDirectoryChange(r *metadata.PartitionChangeRecord) bool {
	return r.Replicas == nil || directoriesMatchReplicas(r.Directories, r.Replicas)
}

func hasValidRecoveryChange(r *metadata.PartitionChangeRecord) bool {
	return r.LeaderRecoveryState == noRecoveryChange || isValidRecoveryState(r.LeaderRecoveryState)
}

// changePartition applies a valid change to p, which is the partition of topic with the given number.
func (b *Builder) changePartition(topic *Topic, number int32, p *partition, change *partitionChange) {
	b.img.Topics.lists.merge(p, change)
	if change.replicas.isSet() || change.leader != noLeaderChange {
		b.checkLeader(topic, number, p)
	}
}

// reportUnknownPartition reports a change to a partition that does not exist. topic is nil
// if the topic does not exist either.
func (b *Builder) reportUnknownPartition(topic *Topic, topicID metadata.UUID, number int32) {
	if topic == nil {
		b.reportSkipped(UnknownTopic, partitionPath(topicID, number),
			"tried to change partition %d of the topic with ID %s, which does not exist", number, topicID.String())
		return
	}
	b.reportSkipped(UnknownPartition, topic.path(number),
		"tried to change partition %s-%d, which does not exist", topic.Name, number)
}

// changeFromRecord converts r to the stored form, adding its lists to the pool.
func (l *listPool) changeFromRecord(r *metadata.PartitionChangeRecord) partitionChange {
	changeUnlessNull := func(list []int32) (change listChange) {
		if list != nil {
			change = changeTo(l.ids.intern(list))
		}
		return change
	}

	change := partitionChange{
		replicas: changeUnlessNull(r.Replicas),
		isr:      changeUnlessNull(r.Isr),
		rare: rareListChanges{
			removing:     changeUnlessNull(r.RemovingReplicas),
			adding:       changeUnlessNull(r.AddingReplicas),
			elr:          changeUnlessNull(r.EligibleLeaderReplicas),
			lastKnownELR: changeUnlessNull(r.LastKnownElr),
		},
		leader:   r.Leader,
		recovery: r.LeaderRecoveryState,
	}
	if r.Directories != nil {
		change.dirs = changeTo(l.internDirectories(r.Directories))
	}
	return change
}

// merge applies the fields that are set in change to p. It follows
// org.apache.kafka.metadata.PartitionRegistration.merge.
func (l *listPool) merge(p *partition, change *partitionChange) {
	change.isr.applyTo(&p.isr)
	change.replicas.applyTo(&p.replicas)
	change.dirs.applyTo(&p.dirs)
	if change.rare != (rareListChanges{}) {
		p.rare = l.mergeRare(p.rare, change.rare)
	}

	if change.leader != noLeaderChange {
		p.leader = change.leader
		p.leaderEpoch++
	}
	if change.recovery != noRecoveryChange {
		p.recovery = change.recovery
	}
	p.epoch++
}

// mergeRare applies changes to the entry of l.rare with the number old, and returns the number
// of the resulting entry.
func (l *listPool) mergeRare(old uint32, changes rareListChanges) uint32 {
	var rare [rareListCount]uint32
	copy(rare[:], l.rare.list(old))
	for i, change := range changes {
		change.applyTo(&rare[i])
	}
	return l.internRare(rare)
}
