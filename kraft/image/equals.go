package image

import (
	"maps"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Equals reports whether the state of log before offset end is certain to equal img. It
// compares topics while reading them, so it needs a fraction of the time and memory of
// [Load] and [Changes]. A false result is inconclusive: it is also returned when records
// after the snapshot change topics.
func (img *Image) Equals(log *metalog.Log, end int64) (bool, error) {
	m := topicMatcher{topics: &img.Topics}
	states := States{Log: log, Skip: m.match}
	other, err := states.Before(end)
	if err != nil {
		return false, err
	}

	sameCounts := m.topicCount == img.Topics.Len() && m.partitionCount == img.Topics.Partitions()
	if m.mismatch || !sameCounts {
		return false, nil
	}

	// The topics are equal, so exclude them from the diff. Configurations get a shortcut
	// as well, because every topic may have some.
	rest := *img
	rest.Topics = other.Topics
	if maps.EqualFunc(rest.Configs, other.Configs, maps.Equal) {
		rest.Configs = nil
		other.Configs = nil
	}
	for range Changes(&rest, other) {
		return false, nil
	}
	return true, nil
}

// topicMatcher compares a stream of encoded records with the topics of an image.
type topicMatcher struct {
	topics *Topics

	topicCount     int  // TopicRecords seen
	partitionCount int  // partition records seen
	mismatch       bool // some record did not match topics

	decoder metadata.Decoder
	alike   metadata.PartitionCache[partition] // avoids decoding similar PartitionRecords again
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
// in m.topics. Any other record that affects topics sets m.mismatch.
func (m *topicMatcher) match(value []byte) bool {
	if m.mismatch || leavesTopicsUnchanged(value) {
		return false
	}

	var p *partition
	if id, number, ok := metadata.PartitionOf(value); ok {
		m.partitionCount++
		p = m.topics.ByID(id).find(number)
	}
	if state, ok := m.alike.Get(value); ok && p != nil && *p == state {
		return true
	}

	same := false
	rec, _, _ := m.decoder.Decode(value) //nolint:errcheck // rec is nil on error, which is a mismatch
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		topic := m.topics.ByID(r.TopicId)
		same = topic != nil && topic.Name == r.Name
		m.topicCount++
	case *metadata.PartitionRecord:
		same = p != nil && *p == m.topics.lists.fromRecord(r)
		if same {
			m.alike.Put(value, func() partition { return *p })
		}
	}
	m.mismatch = !same
	return same
}
