package dump

import (
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Resource types in configuration and ACL records, from Kafka's ConfigResource.Type and
// ResourceType.
const (
	configTopic  = 2
	configBroker = 4
	aclTopic     = 2
)

// topicRecordKey is the API key of TopicRecord.
var topicRecordKey = (*metadata.TopicRecord)(nil).APIKey()

// A Topic selects topics by name, ID or glob pattern. A name can stand for several IDs if
// the topic was deleted and created again.
type Topic struct {
	glob  string
	names map[string]bool        // the set of selected names
	ids   map[metadata.UUID]bool // the set of selected IDs
}

// NewTopic returns a selector for a topic name, topic ID or glob pattern. Call [LearnTopics] to
// resolve it to the names and IDs in a log.
func NewTopic(pattern string) *Topic {
	t := &Topic{glob: pattern, names: map[string]bool{pattern: true}, ids: map[metadata.UUID]bool{}}
	if id, err := clusterid.Parse(pattern); err == nil {
		t.ids[id] = true
	}
	return t
}

// HasID reports whether t has at least one topic ID, either given or found by [LearnTopics].
func (t *Topic) HasID() bool { return len(t.ids) > 0 }

// matchesName reports whether t selects the topic with the given name.
func (t *Topic) matchesName(name string) bool {
	if t.names[name] {
		return true
	}
	matches, err := path.Match(t.glob, name)
	return err == nil && matches // a malformed pattern matches nothing
}

// matchesAny reports whether t selects any of the topics with the given names or IDs.
func (t *Topic) matchesAny(names []string, ids []metadata.UUID) bool {
	return slices.ContainsFunc(names, t.matchesName) ||
		slices.ContainsFunc(ids, func(id metadata.UUID) bool { return t.ids[id] })
}

// matchesRecord reports whether rec refers to a selected topic.
func (t *Topic) matchesRecord(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return t.ids[r.TopicId] || t.matchesName(r.Name)
	case *metadata.PartitionRecord:
		return t.ids[r.TopicId]
	case *metadata.PartitionChangeRecord:
		return t.ids[r.TopicId]
	case *metadata.RemoveTopicRecord:
		return t.ids[r.TopicId]
	case *metadata.ClearElrRecord:
		return t.matchesName(r.TopicName)
	case *metadata.ConfigRecord:
		return r.ResourceType == configTopic && t.matchesName(r.ResourceName)
	case *metadata.AccessControlEntryRecord:
		return r.ResourceType == aclTopic && t.matchesName(r.ResourceName)
	case *metadata.AccessControlRecord:
		return r.ResourceType == aclTopic && t.matchesName(r.ResourceName.String)
	}
	return false
}
