package image

import (
	"math"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file replays PartitionChangeRecords.

// These values mean that a change leaves a field of the partition unchanged.
const (
	noLeaderChange   = -2             // as in PartitionChangeRecord
	noRecoveryChange = -1             // as in PartitionChangeRecord
	noListChange     = math.MaxUint32 // a null list in PartitionChangeRecord
)

// partitionChange is the stored form of the changed fields of a PartitionChangeRecord. Like
// [partition], it refers to lists by their numbers in a [listPool].
type partitionChange struct {
	replicas, isr, dirs uint32
	rare                [rareListCount]uint32 // numbers in listPool.ids
	leader              int32
	recovery            int8
}

// noRareListChange is the value of partitionChange.rare that leaves all four lists unchanged.
var noRareListChange = [rareListCount]uint32{noListChange, noListChange, noListChange, noListChange}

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
	if change.replicas != noListChange || change.leader != noLeaderChange {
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
	internUnlessNull := func(list []int32) uint32 {
		if list == nil {
			return noListChange
		}
		return l.ids.intern(list)
	}

	change := partitionChange{
		replicas: internUnlessNull(r.Replicas),
		isr:      internUnlessNull(r.Isr),
		dirs:     noListChange,
		rare: [rareListCount]uint32{
			removing:     internUnlessNull(r.RemovingReplicas),
			adding:       internUnlessNull(r.AddingReplicas),
			elr:          internUnlessNull(r.EligibleLeaderReplicas),
			lastKnownELR: internUnlessNull(r.LastKnownElr),
		},
		leader:   r.Leader,
		recovery: r.LeaderRecoveryState,
	}
	if r.Directories != nil {
		change.dirs = l.internDirectories(r.Directories)
	}
	return change
}

// merge applies the fields that are set in change to p. It follows
// org.apache.kafka.metadata.PartitionRegistration.merge.
func (l *listPool) merge(p *partition, change *partitionChange) {
	if change.isr != noListChange {
		p.isr = change.isr
	}
	if change.replicas != noListChange {
		p.replicas = change.replicas
	}
	if change.dirs != noListChange {
		p.dirs = change.dirs
	}
	if change.rare != noRareListChange {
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

// mergeRare applies updates to the entry of l.rare with the number old, and returns the number
// of the resulting entry.
func (l *listPool) mergeRare(old uint32, updates [rareListCount]uint32) uint32 {
	var rare [rareListCount]uint32
	copy(rare[:], l.rare.list(old))
	for i, list := range updates {
		if list != noListChange {
			rare[i] = list
		}
	}
	return l.internRare(rare)
}
