package early

// The conclusions in this file follow from how Kafka's PartitionChangeBuilder writes its records.

import (
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A Partition belongs to an older topic. Only its ID and the Known fields are valid.
type Partition struct {
	image.Partition
	Known Fields
}

// A PartitionChange is the effect of a record on a partition of an older topic.
type PartitionChange struct {
	Topic         *Topic
	Before, After Partition
	Set           Fields // the fields that the record has, which may keep their values
}

// replacePartition applies a record that has the whole state of a partition.
func (t *Topic) replacePartition(r *metadata.PartitionRecord) *PartitionChange {
	after := image.Partition{
		ID:           r.PartitionId,
		Leader:       r.Leader,
		Recovery:     r.LeaderRecoveryState,
		Replicas:     slices.Clone(r.Replicas),
		ISR:          slices.Clone(r.Isr),
		Adding:       slices.Clone(r.AddingReplicas),
		Removing:     slices.Clone(r.RemovingReplicas),
		ELR:          slices.Clone(r.EligibleLeaderReplicas),
		LastKnownELR: slices.Clone(r.LastKnownElr),
		Directories:  slices.Clone(r.Directories),
	}

	c := &PartitionChange{Topic: t, Before: t.partitions[r.PartitionId], Set: PartitionFields}
	c.After = Partition{Partition: after, Known: PartitionFields}
	t.partitions[r.PartitionId] = c.After
	return c
}

// changePartition applies a record that has nil for the lists that it leaves unchanged.
func (t *Topic) changePartition(r *metadata.PartitionChangeRecord) *PartitionChange {
	before := t.partitions[r.PartitionId]
	before.ID = r.PartitionId
	c := &PartitionChange{Topic: t, Before: before, After: before}
	after := &c.After

	setList := func(field Fields, list *[]int32, brokers []int32) {
		if brokers != nil {
			*list = slices.Clone(brokers)
			c.Set |= field
		}
	}
	setList(Replicas, &after.Replicas, r.Replicas)
	setList(ISR, &after.ISR, r.Isr)
	setList(Adding, &after.Adding, r.AddingReplicas)
	setList(Removing, &after.Removing, r.RemovingReplicas)
	setList(ELR, &after.ELR, r.EligibleLeaderReplicas)
	setList(LastKnownELR, &after.LastKnownELR, r.LastKnownElr)
	if r.Leader >= image.NoLeader {
		after.Leader = r.Leader
		c.Set |= Leader
	}
	if r.LeaderRecoveryState >= 0 {
		after.Recovery = r.LeaderRecoveryState
		c.Set |= Recovery
	}
	if r.Directories != nil {
		after.Directories = slices.Clone(r.Directories)
		c.Set |= Directories
	}

	// The end of a reassignment empties both lists, so a list that the record omits was empty.
	if c.EndsReassignment() {
		c.Before.Known |= (Adding | Removing) &^ c.Set
	}
	after.Known = c.Before.Known | c.Set
	t.partitions[r.PartitionId] = *after
	return c
}

// OfflinePartitions yields the partitions of older topics that are known to have no leader, in unspecified order.
func (s *State) OfflinePartitions() iter.Seq2[*Topic, int32] {
	return func(yield func(*Topic, int32) bool) {
		for _, topic := range s.topics {
			for id, p := range topic.partitions {
				if p.Known.Has(Leader) && p.Offline() && !yield(topic, id) {
					return
				}
			}
		}
	}
}

// clearELR applies a ClearElrRecord. An empty name stands for all topics.
func (s *State) clearELR(name string) {
	for _, topic := range s.topics {
		isCleared := name == "" || name == topic.Name
		if !isCleared && !topic.IsUnnamed {
			continue
		}

		for id, p := range topic.partitions {
			p.ELR = nil
			p.LastKnownELR = nil
			if isCleared {
				p.Known |= ELR | LastKnownELR
			} else {
				p.Known &^= ELR | LastKnownELR // the topic may have that name
			}
			topic.partitions[id] = p
		}
	}
}

// EndsReassignment reports whether a PartitionChangeRecord completes or cancels a reassignment.
func (c *PartitionChange) EndsReassignment() bool {
	return c.Set&(Adding|Removing) != 0 && !c.After.Reassigning()
}

// An Answer is the reply to a question that the early records may leave open.
type Answer int8

// The possible answers.
const (
	Unknown Answer = iota
	Yes
	No
)

func answer(isTrue bool) Answer {
	if isTrue {
		return Yes
	}
	return No
}

// CompletesReassignment tells whether the reassignment that c ends has completed or was canceled. A
// completion drops the replicas that were being removed, and a cancellation those that were being added.
func (c *PartitionChange) CompletesReassignment() Answer {
	before := &c.Before
	dropsReplicas := c.Set.Has(Replicas)

	switch {
	case !dropsReplicas:
		return answer(!c.Set.Has(Removing))
	case len(before.Adding)+len(before.Removing) > 0:
		return answer(ReachesTarget(&before.Partition, &c.After.Partition))
	case !c.Set.Has(Adding | Removing):
		return answer(c.Set.Has(Removing))
	default:
		return Unknown
	}
}

// ReachesTarget reports whether after has the replicas that the reassignment in before has asked for.
// The record that ends a reassignment does not state the outcome.
func ReachesTarget(before, after *image.Partition) bool {
	isReplica := func(id int32) bool { return slices.Contains(after.Replicas, id) }
	isDropped := func(id int32) bool { return !isReplica(id) }
	return !slices.ContainsFunc(before.Adding, isDropped) && !slices.ContainsFunc(before.Removing, isReplica)
}

// IsCleanElection tells whether the broker that c makes the leader had all committed records.
func (c *PartitionChange) IsCleanElection() Answer {
	before := &c.Before
	after := &c.After

	// An unclean election makes the new leader the only member of the ISR, and empties the ELR.
	looksUnclean := c.Set.Has(ISR) && len(after.ISR) == 1 && len(after.ELR) == 0

	switch {
	case c.Set.Has(Recovery) && after.Recovery == image.Recovering:
		return No
	case !looksUnclean, slices.Contains(before.ISR, after.Leader), slices.Contains(before.ELR, after.Leader):
		return Yes
	case c.EndsReassignment():
		// One record can add a replica to the ISR, complete the reassignment and elect that replica.
		if c.CompletesReassignment() == Yes {
			return Yes
		}
		return Unknown
	case before.Known.Has(ISR | ELR):
		return No
	default:
		// The record has no recovery state if the partition was already recovering.
		return Unknown
	}
}
