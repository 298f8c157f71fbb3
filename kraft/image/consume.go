package image

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file is a fast path for PartitionRecords and PartitionChangeRecords, which make up
// nearly all of a log. It saves time in two ways:
//
//   - Most records differ from an earlier one only in their topic ID and partition number.
//     Such a record is not decoded again.
//   - Successive changes concern unrelated partitions, so applying them consists mostly of
//     waiting for memory. They are applied in groups, which lets the processor overlap the waits.
//
// In 'make bench-large', status takes about 55% more CPU time without the first, and inspect
// timeline about 25% more without the second.

// maxPendingChanges is the size of a full group of changes. The value has not been tuned.
const maxPendingChanges = 64

// pendingChange is a valid change that has not been applied to its partition yet.
type pendingChange struct {
	topicID metadata.UUID
	number  int32
	change  *partitionChange

	isObserved bool // the change is passed to [Options.OnTransition]
	position   recordPosition

	// [Builder.applyPendingChanges] sets the remaining fields.
	topic  *Topic     // nil if the topic does not exist
	target *partition // nil if the partition does not exist
	lists  *listPool  // topic.lists, read in advance to avoid a later cache miss

	// prefetched is never read. It exists so that the compiler keeps the read of target.epoch
	// that brings the partition into the CPU cache.
	prefetched int32
}

// Consume is a [metalog.Consumer] that applies partition records much faster than
// [Builder.Step]. It returns false for other record types, for records in a transaction, and for
// unusual partition records, such as one that is malformed or replaces an existing partition.
// The caller must pass those records to Step or Apply.
//
// The resulting image is the same as without Consume, and has the same problems. However, a
// problem of a PartitionChangeRecord can be reported out of order, with the offset of a later
// record.
func (b *Builder) Consume(r *metalog.Record, value []byte) bool {
	const isObserved = false
	return b.consume(r, value, isObserved)
}

// ConsumeObserved is like [Builder.Consume], but also passes the effect of the record to
// [Options.OnTransition], which must be set. That call may be delayed until [Builder.Image].
func (b *Builder) ConsumeObserved(r *metalog.Record, value []byte) bool {
	const isObserved = true
	return b.consume(r, value, isObserved)
}

func (b *Builder) consume(r *metalog.Record, value []byte, isObserved bool) bool {
	// The filter must see every record, because a transaction can create a selected topic.
	isOtherTopic := b.opts.PartitionsOf != nil && b.opts.PartitionsOf.Skip(value)
	if isOtherTopic && !b.inTransaction {
		b.drop(r, isObserved)
		return true
	}

	topicID, number, isPartitionRecord := metadata.PartitionOf(value)
	if !isPartitionRecord || b.inTransaction {
		return false
	}

	b.current = r
	var isConsumed bool
	if metadata.IsPartitionChange(value) {
		isConsumed = b.consumeChange(topicID, number, value, isObserved)
	} else {
		isConsumed = b.consumeNewPartition(topicID, number, value, isObserved)
	}
	if isConsumed {
		b.advanceProvenance()
	}
	return isConsumed
}

// drop advances past a record without applying it.
func (b *Builder) drop(r *metalog.Record, isObserved bool) {
	b.current = r
	if isObserved {
		b.applyPendingChanges() // their transitions come first
		b.reportNoEffect(positionOf(r))
	}
	b.advanceProvenance()
}

// consumeNewPartition applies an encoded PartitionRecord, if it is valid and creates a partition
// in an existing topic.
func (b *Builder) consumeNewPartition(topicID metadata.UUID, number int32, value []byte, isObserved bool) bool {
	b.applyPendingChanges()

	// The partitions of a new topic follow its own record.
	topic := b.img.Topics.latest
	if topic == nil || topic.ID != topicID {
		topic = b.img.Topics.ByID(topicID)
	}
	if topic == nil || topic.find(number) != nil {
		return false
	}

	state, isCached := b.partitionCache.Get(value)
	if !isCached {
		r, ok := decodeAs[*metadata.PartitionRecord](&b.decoder, value)
		if !ok || !directoriesMatchReplicas(r.Directories, r.Replicas) || !isValidRecoveryState(r.LeaderRecoveryState) {
			return false
		}
		state = topic.lists.fromRecord(r)
		b.partitionCache.Put(value, func() partition { return state })
	}

	p := topic.put(number)
	*p = state
	b.checkLeader(topic, number, p)
	if isObserved {
		b.reportCreation(topic, number, p)
	}
	return true
}

// consumeChange adds an encoded PartitionChangeRecord to the pending changes, if it is valid.
func (b *Builder) consumeChange(topicID metadata.UUID, number int32, value []byte, isObserved bool) bool {
	change, isCached := b.changeCache.Get(value)
	if !isCached {
		r, ok := decodeAs[*metadata.PartitionChangeRecord](&b.decoder, value)
		if !ok || !hasValidDirectoryChange(r) || !hasValidRecoveryChange(r) {
			return false
		}
		change = new(b.img.Topics.lists.changeFromRecord(r))
		b.changeCache.Put(value, func() *partitionChange { return change })
	}

	b.pending = append(b.pending, pendingChange{
		topicID:    topicID,
		number:     number,
		change:     change,
		isObserved: isObserved,
		position:   positionOf(b.current),
	})
	if len(b.pending) == maxPendingChanges {
		b.applyPendingChanges()
	}
	return true
}

// decodeAs decodes value, and reports whether it is a valid record of type R without
// unknown tagged fields.
func decodeAs[R metadata.Record](decoder *metadata.Decoder, value []byte) (R, bool) {
	decoded, _, err := decoder.Decode(value)
	r, hasType := decoded.(R)
	return r, err == nil && hasType && len(decoder.UnknownTags()) == 0
}

// applyPendingChanges applies the pending changes in log order. It must be called before
// anything else reads or changes a partition, or adds or removes a topic.
func (b *Builder) applyPendingChanges() {
	pending := b.pending
	if len(pending) == 0 {
		return
	}
	b.pending = pending[:0]

	// Each loop loads the memory that the next one needs. The processor overlaps the loads
	// of a short loop, whereas it would wait for each of them in a single long loop.
	for i := range pending {
		pending[i].topic = b.img.Topics.ByID(pending[i].topicID)
	}
	for i := range pending {
		pending[i].target = pending[i].topic.find(pending[i].number)
	}
	for i := range pending {
		if c := &pending[i]; c.target != nil {
			c.prefetched = c.target.epoch
			c.lists = c.topic.lists
		}
	}
	for i := range pending {
		c := &pending[i]
		if c.target == nil {
			b.reportUnknownPartition(c.topic, c.topicID, c.number)
			if c.isObserved {
				b.reportNoEffect(c.position)
			}
			continue
		}
		before := *c.target
		b.changePartition(c.topic, c.number, c.target, c.change)
		if c.isObserved {
			b.reportChange(c, &before)
		}
	}
}
