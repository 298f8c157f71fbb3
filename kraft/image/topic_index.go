package image

import (
	"encoding/binary"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// topicIndex finds most topics by their ID with fewer memory accesses than a map. That matters
// because replay looks up a topic for nearly every record.
//
// Each ID belongs in one slot, and a slot holds only one topic. The topics without a slot must
// be looked up in a map, so IDs that are crafted to collide cost no more than that lookup.
// The number of slots is zero or a power of 2.
type topicIndex []*Topic

// slotsPerTopic is the least number of slots that a topicIndex has for each topic. With random
// IDs, about 4 in 5 topics then have a slot.
const slotsPerTopic = 2

// newTopicIndex returns an index of topics that has room for at least capacity topics.
func newTopicIndex(topics iter.Seq[*Topic], capacity int) topicIndex {
	size := 1
	for size < slotsPerTopic*capacity {
		size *= 2
	}

	index := make(topicIndex, size)
	for topic := range topics {
		index.add(topic)
	}
	return index
}

// slot returns the slot for an ID. The index must not be empty.
func (x topicIndex) slot(id metadata.UUID) **Topic {
	// Kafka generates random IDs, so their bits need no hashing.
	bits := binary.BigEndian.Uint64(id[8:])
	mask := uint64(len(x) - 1)
	return &x[bits&mask]
}

// add gives topic its slot if that is free. If new topics took the slots of others, short-lived
// topics would gradually displace all others. The index must not be empty.
func (x topicIndex) add(topic *Topic) {
	if slot := x.slot(topic.ID); *slot == nil {
		*slot = topic
	}
}

// remove frees the slot of the topic with an ID, if that topic has one.
func (x topicIndex) remove(id metadata.UUID) {
	if x.find(id) != nil {
		*x.slot(id) = nil
	}
}

// find returns the topic with an ID, or nil if that topic has no slot.
func (x topicIndex) find(id metadata.UUID) *Topic {
	if len(x) == 0 {
		return nil
	}
	if topic := *x.slot(id); topic != nil && topic.ID == id {
		return topic
	}
	return nil
}
