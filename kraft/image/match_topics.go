package image

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// MatchTopics reports whether the state of log before offset end is certain to have the
// same topics and partitions as img. If so, rest is that state without its topics. It
// compares topics while reading them, so it needs a fraction of the time and memory of
// [Load]. A false result is inconclusive: it is also returned when records after the
// snapshot change topics. Like [LoadSkippingDamage], it continues after damage, but does not
// report it.
func (img *Image) MatchTopics(log *metalog.Log, end int64) (rest *Image, ok bool, err error) {
	// Topic records that match img are skipped, so they never become part of rest.
	matcher := topicMatcher{topics: &img.Topics}
	states := States{Log: log, Skip: matcher.match}
	states.Damaged = func(*metalog.Damage) {}
	rest, err = states.Before(end)
	if err != nil {
		return nil, false, err
	}

	sameCounts := matcher.topicCount == img.Topics.Len() && matcher.partitionCount == img.Topics.Partitions()
	if matcher.mismatch || !sameCounts {
		return nil, false, nil
	}
	return rest, true, nil
}

// topicMatcher compares a stream of encoded records with the topics of an image.
type topicMatcher struct {
	topics *Topics

	topicCount     int  // TopicRecords seen
	partitionCount int  // partition records seen
	mismatch       bool // some record did not match topics

	decoder metadata.Decoder
	matched metadata.PartitionCache[partition] // the states of PartitionRecords that matched
}

// leavesTopicsUnchanged reports whether an encoded record cannot change topics or
// partitions. BeginTransaction counts as a change: records are compared as they are read,
// but those of a transaction may never take effect.
var leavesTopicsUnchanged = metadata.SkipAllExcept(
	(*metadata.TopicRecord)(nil),
	(*metadata.RemoveTopicRecord)(nil),
	(*metadata.PartitionRecord)(nil),
	(*metadata.PartitionChangeRecord)(nil),
	(*metadata.ClearElrRecord)(nil),
	(*metadata.BeginTransactionRecord)(nil),
)

// match reports whether an encoded record creates a topic or partition exactly as it is
// in m.topics, and counts the topic and partition records. Any other record that affects
// topics sets m.mismatch.
func (m *topicMatcher) match(value []byte) bool {
	if m.mismatch || leavesTopicsUnchanged(value) {
		return false
	}

	// want is the partition that the record refers to, or nil if there is none.
	var want *partition
	if topicID, partitionID, ok := metadata.PartitionOf(value); ok {
		m.partitionCount++
		want = m.topics.ByID(topicID).find(partitionID)
	}

	// Most records differ from an earlier one only in their IDs, and need no decoding.
	state, isCached := m.matched.Get(value)
	if isCached && want != nil && *want == state {
		return true
	}

	m.mismatch = !m.decodeAndMatch(value, want)
	return !m.mismatch
}

// decodeAndMatch is the slow path of match. If value is a partition record, want is the
// partition with the same IDs in m.topics, or nil.
func (m *topicMatcher) decodeAndMatch(value []byte, want *partition) bool {
	rec, _, err := m.decoder.Decode(value)
	if err != nil {
		return false
	}

	switch r := rec.(type) {
	case *metadata.TopicRecord:
		m.topicCount++
		topic := m.topics.ByID(r.TopicId)
		return topic != nil && topic.Name == r.Name
	case *metadata.PartitionRecord:
		if want == nil || *want != m.topics.lists.fromRecord(r) {
			return false
		}
		m.matched.Put(value, func() partition { return *want })
		return true
	default:
		return false
	}
}
