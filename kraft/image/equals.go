package image

import (
	"maps"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Equals reports whether the state of a log before an offset is certain to be this one. Where a snapshot has that state, it takes a part of the time and
// memory of [Changes], as topics are compared while they are read. Where records behind a snapshot change topics, it is not certain.
func (img *Image) Equals(log *metalog.Log, end int64) (bool, error) {
	m := matching{topics: &img.Topics}
	states := States{Log: log, Skip: m.same}
	other, err := states.Before(end)
	if err != nil || m.differ || m.topicCount != img.Topics.Len() || m.partitionCount != img.Topics.Partitions() {
		return false, err
	}
	rest := *img
	rest.Topics = other.Topics
	if maps.EqualFunc(rest.Configs, other.Configs, maps.Equal) { // there may be one for each topic
		rest.Configs, other.Configs = nil, nil
	}
	for range Changes(&rest, other) {
		return false, nil
	}
	return true, nil
}

// matching compares records with topics.
type matching struct {
	topics                     *Topics
	topicCount, partitionCount int
	differ                     bool
	dec                        metadata.Decoder
	alike                      metadata.Alike[partition]
}

// ofOthers reports whether the value of a record is of none of the types that change
// topics and their partitions. BeginTransaction counts as such a type: records are compared
// as they are read, but those of a transaction may never take effect.
var ofOthers = metadata.Except((*metadata.TopicRecord)(nil), (*metadata.RemoveTopicRecord)(nil),
	(*metadata.PartitionRecord)(nil), (*metadata.PartitionChangeRecord)(nil), (*metadata.ClearElrRecord)(nil),
	(*metadata.BeginTransactionRecord)(nil))

// same reports whether the value of a record makes a topic or partition as it is.
func (m *matching) same(value []byte) bool {
	if m.differ || ofOthers(value) {
		return false
	}
	var p *partition
	if id, number, ok := metadata.PartitionOf(value); ok {
		m.partitionCount++
		p = m.topics.ByID(id).find(number)
	}
	if state, ok := m.alike.Of(value); ok && p != nil && *p == state {
		return true
	}
	same := false
	rec, _, _ := m.dec.Decode(value) //nolint:errcheck // then there is no record
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		topic := m.topics.ByID(r.TopicId)
		same = topic != nil && topic.Name == r.Name
		m.topicCount++
	case *metadata.PartitionRecord:
		if same = p != nil && *p == m.topics.lists.made(r); same {
			m.alike.Keep(value, func() partition { return *p })
		}
	}
	m.differ = !same
	return same
}
