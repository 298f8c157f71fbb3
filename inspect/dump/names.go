package dump

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// These limits bound the memory of TopicNames.
const (
	maxTopicNames      = 250_000
	maxTopicNameLength = 249 // Kafka's own limit
)

// TopicNames maps topic IDs to names for the compact format, which prints the ID of any
// topic that is missing.
type TopicNames map[metadata.UUID]string

// add remembers the name of topic, unless n is nil or a limit would be exceeded.
func (n TopicNames) add(topic *metadata.TopicRecord) {
	if n != nil && len(n) < maxTopicNames && len(topic.Name) <= maxTopicNameLength {
		n[topic.TopicId] = strings.Clone(topic.Name) // the name points into a buffer that is reused
	}
}

// learn remembers the topic name if r is a TopicRecord. It must be called before the
// filters are applied, because they may hide that record.
func (n TopicNames) learn(r *recordView) {
	if !r.isIntactMetadata(metalog.RecordType{Number: topicRecordKey}) {
		return
	}
	r.decode()
	if topic, ok := r.value.Record.(*metadata.TopicRecord); ok && r.err == nil {
		n.add(topic)
	}
}

func (n TopicNames) nameOrID(id metadata.UUID) string {
	if name, ok := n[id]; ok {
		return name
	}
	return id.String()
}
