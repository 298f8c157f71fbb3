package dump

import (
	"path"
	"slices"
	"strings"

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
	pattern string
	isGlob  bool                 // the pattern has special characters
	names   map[string]bool      // the names of the selected IDs
	ids     metadata.TopicFilter // the set of selected IDs

	// decodesAll disables [Topic.filterFor], so that tests can compare the results.
	decodesAll bool
}

// NewTopic returns a selector for a topic name, topic ID or glob pattern. Call [LearnTopics] to
// resolve it to the names and IDs in a log.
func NewTopic(pattern string) *Topic {
	t := &Topic{pattern: pattern, isGlob: strings.ContainsAny(pattern, `*?[\`), names: map[string]bool{}}
	if id, err := clusterid.Parse(pattern); err == nil {
		t.ids.Add(id)
	}
	return t
}

// HasID reports whether t has at least one topic ID, either given or found by [LearnTopics].
func (t *Topic) HasID() bool { return t.ids.Len() > 0 }

// matchesName reports whether t selects the topic with the given name.
func (t *Topic) matchesName(name string) bool { return t.names[name] || t.matchesPattern(name) }

// matchesPattern reports whether the pattern itself selects name, as opposed to a topic ID with that name.
func (t *Topic) matchesPattern(name string) bool {
	if name == t.pattern {
		return true
	}
	if !t.isGlob {
		return false
	}
	matches, err := path.Match(t.pattern, name)
	return err == nil && matches // a malformed pattern matches nothing
}

// matchesAny reports whether t selects any of the topics with the given names or IDs.
func (t *Topic) matchesAny(names []string, ids []metadata.UUID) bool {
	return slices.ContainsFunc(names, t.matchesName) || slices.ContainsFunc(ids, t.ids.Has)
}

// filterFor returns the filter that rejects records of the batch in r without decoding them, or nil
// if there is none. t may be nil.
func (t *Topic) filterFor(r *recordView) *metadata.TopicFilter {
	hasMetadataRecords := r.stateDecoder == nil && !r.batch.Control()
	if t == nil || t.decodesAll || !hasMetadataRecords {
		return nil
	}
	return &t.ids
}

// matchesRecord reports whether rec refers to a selected topic.
func (t *Topic) matchesRecord(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		// An ID must not select another topic that has had the same name.
		return t.ids.Has(r.TopicId) || t.matchesPattern(r.Name)
	case *metadata.PartitionRecord:
		return t.ids.Has(r.TopicId)
	case *metadata.PartitionChangeRecord:
		return t.ids.Has(r.TopicId)
	case *metadata.RemoveTopicRecord:
		return t.ids.Has(r.TopicId)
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
