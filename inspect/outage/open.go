package outage

import "github.com/kraftctl/kraftctl/kraft/metadata"

// An openPartition is a partition whose outage has not ended.
type openPartition struct {
	wave  *wave
	start Position
}

// An openTopic has the open partitions of a topic, by number.
type openTopic struct {
	account    *topicAccount
	partitions map[int32]openPartition
	isLarge    bool // it has had more than maxSpareTopicSize
}

// These limits bound the memory of the empty topics that are kept for reuse.
const (
	maxSpareTopics    = 64
	maxSpareTopicSize = 256 // in partitions
)

// openPartitions has the partitions whose outages have not ended.
type openPartitions struct {
	topics map[metadata.UUID]*openTopic
	spare  []*openTopic // empty; reusing them saves a map for each outage of a replica that flaps
}

// waveOf returns the wave of a partition, or nil if it has no outage.
func (s *openPartitions) waveOf(topic metadata.UUID, id int32) *wave {
	if open := s.topics[topic]; open != nil {
		return open.partitions[id].wave
	}
	return nil
}

// add includes a partition. It returns the account of the topic, which is the given one unless the topic
// has had open partitions under another name: the records before a snapshot may lack the name.
func (s *openPartitions) add(topic metadata.UUID, account *topicAccount, id int32, p openPartition) *topicAccount {
	open := s.topics[topic]
	if open == nil {
		open = s.allocateTopic()
		open.account = account
		s.topics[topic] = open
	}
	open.partitions[id] = p
	open.isLarge = open.isLarge || len(open.partitions) > maxSpareTopicSize
	return open.account
}

// allocateTopic returns a topic without partitions.
func (s *openPartitions) allocateTopic() *openTopic {
	last := len(s.spare) - 1
	if last < 0 {
		return &openTopic{partitions: map[int32]openPartition{}}
	}
	spare := s.spare[last]
	s.spare = s.spare[:last]
	return spare
}

// remove takes out a partition, which must be open.
func (s *openPartitions) remove(topic metadata.UUID, id int32) (*topicAccount, openPartition) {
	open := s.topics[topic]
	p := open.partitions[id]
	delete(open.partitions, id)
	if len(open.partitions) == 0 {
		delete(s.topics, topic)
		if !open.isLarge && len(s.spare) < maxSpareTopics {
			s.spare = append(s.spare, open)
		}
	}
	return open.account, p
}
