package outage

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An openPartition is a partition whose outage has not ended.
type openPartition struct {
	wave  *wave // nil if the partition has no outage
	start Position
}

// An openTopic has the open partitions of a topic, by number.
type openTopic struct {
	account *topicAccount
	count   int

	// In a large outage, nearly all partitions are open, and a map would need more than twice the memory
	// of a slice. The map has only the numbers that the slice does not reach.
	dense  []openPartition
	sparse map[int32]openPartition
}

// These limits bound the memory of a topic with few open partitions, and of the empty topics that are
// kept for reuse.
const (
	maxDensePartitions = 2048
	maxSpareTopics     = 64
)

func (t *openTopic) isDense(id int32) bool { return id >= 0 && int(id) < len(t.dense) }

func (t *openTopic) get(id int32) openPartition {
	if t.isDense(id) {
		return t.dense[id]
	}
	return t.sparse[id]
}

// set replaces the entry of a partition. The zero value removes it.
func (t *openTopic) set(id int32, p openPartition) {
	switch {
	case t.isDense(id):
		t.dense[id] = p
	case p.wave == nil:
		delete(t.sparse, id)
	case t.sparse == nil:
		t.sparse = map[int32]openPartition{id: p}
	default:
		t.sparse[id] = p
	}
}

// all yields the open partitions. The caller may replace or remove them.
func (t *openTopic) all(yield func(int32, openPartition) bool) {
	for id, p := range t.dense {
		if p.wave != nil && !yield(int32(id), p) {
			return
		}
	}
	for id, p := range t.sparse {
		if !yield(id, p) {
			return
		}
	}
}

// openPartitions has the partitions whose outages have not ended.
type openPartitions struct {
	topics map[metadata.UUID]*openTopic
	spare  []*openTopic // empty; reusing them saves an allocation for each outage of a replica that flaps
}

// waveOf returns the wave of a partition, or nil if it has no outage.
func (s *openPartitions) waveOf(topic metadata.UUID, id int32) *wave {
	if open := s.topics[topic]; open != nil {
		return open.get(id).wave
	}
	return nil
}

// add includes a partition that is not open. It returns the account of the topic, which is the given one unless
// the topic has had open partitions under another name: the records before a snapshot may lack the name.
func (s *openPartitions) add(topic *image.Topic, account *topicAccount, id int32, p openPartition) *topicAccount {
	open := s.topics[topic.ID]
	if open == nil {
		size := min(topic.Len(), maxDensePartitions)
		open = s.allocateTopic()
		open.account = account
		open.dense = slices.Grow(open.dense[:0], size)[:size]
		s.topics[topic.ID] = open
	}
	open.set(id, p)
	open.count++
	return open.account
}

// allocateTopic returns a topic without partitions.
func (s *openPartitions) allocateTopic() *openTopic {
	last := len(s.spare) - 1
	if last < 0 {
		return new(openTopic)
	}
	spare := s.spare[last]
	s.spare = s.spare[:last]
	return spare
}

// remove takes out a partition, which must be open.
func (s *openPartitions) remove(topic metadata.UUID, id int32) (*topicAccount, openPartition) {
	open := s.topics[topic]
	p := open.get(id)
	open.set(id, openPartition{})
	open.count--
	if open.count == 0 {
		delete(s.topics, topic)
		open.sparse = nil // an empty map keeps its memory
		if len(s.spare) < maxSpareTopics {
			s.spare = append(s.spare, open)
		}
	}
	return open.account, p
}
