package selector

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// topicResource is the resource type of the ACLs of topics.
const topicResource = "TOPIC"

// A Topic selects topics by name, ID or glob. A name can stand for several IDs if the topic was
// deleted and created again. Several goroutines can use a Topic while none calls [Topic.Learn].
type Topic struct {
	pattern string
	names   map[string]bool      // the names of the IDs that were selected by ID
	ids     metadata.TopicFilter // the set of selected IDs
}

// NewTopic returns a selector for a topic name, topic ID or glob.
func NewTopic(pattern string) *Topic {
	t := &Topic{pattern: pattern, names: map[string]bool{}}
	if id, err := clusterid.Parse(pattern); err == nil {
		t.ids.Add(id)
	}
	return t
}

// String returns the pattern from which t was created.
func (t *Topic) String() string { return t.pattern }

// Matches reports whether t selects the topic with the given name and ID. An ID does not select
// another topic that has had the same name.
func (t *Topic) Matches(name string, id metadata.UUID) bool {
	return t.ids.Has(id) || MatchName(t.pattern, name)
}

// Learn remembers a topic if t selects it, so that t also selects the records that have only the
// topic's name or only its ID.
func (t *Topic) Learn(name string, id metadata.UUID) {
	if !t.Matches(name, id) {
		return
	}
	t.ids.Add(id)
	if !MatchName(t.pattern, name) {
		t.names[name] = true
	}
}

// HasID reports whether t has at least one topic ID, either given or learned.
func (t *Topic) HasID() bool { return t.ids.Len() > 0 }

// IDs returns the set of selected IDs, which can reject partition records without decoding them.
func (t *Topic) IDs() *metadata.TopicFilter { return &t.ids }

// In returns the topics of img that t selects, sorted by name. An empty pattern selects all.
func (t *Topic) In(img *image.Image) []*image.Topic {
	var topics []*image.Topic
	for _, name := range img.Topics.Names() {
		if topic := img.Topics.ByName(name); t.pattern == "" || t.Matches(name, topic.ID) {
			topics = append(topics, topic)
		}
	}
	return topics
}

// MatchesAny reports whether t selects any of the topics with the given names or IDs.
func (t *Topic) MatchesAny(names []string, ids []metadata.UUID) bool {
	return slices.ContainsFunc(names, t.matchesName) || slices.ContainsFunc(ids, t.ids.Has)
}

// MatchesRecord reports whether rec concerns a selected topic.
func (t *Topic) MatchesRecord(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return t.Matches(r.Name, r.TopicId)
	case *metadata.PartitionRecord:
		return t.ids.Has(r.TopicId)
	case *metadata.PartitionChangeRecord:
		return t.ids.Has(r.TopicId)
	case *metadata.RemoveTopicRecord:
		return t.ids.Has(r.TopicId)
	case *metadata.ClearElrRecord:
		return t.matchesName(r.TopicName)
	case *metadata.ConfigRecord:
		return t.MatchesConfig(image.Resource{Type: r.ResourceType, Name: r.ResourceName})
	case *metadata.AccessControlEntryRecord:
		return t.isCoveredBy(r.ResourceType, r.PatternType, r.ResourceName)
	case *metadata.AccessControlRecord:
		return t.isCoveredBy(r.ResourceType, r.PatternType, r.ResourceName.String)
	}
	return false
}

// MatchesConfig reports whether the configuration of resource can apply to a selected topic.
func (t *Topic) MatchesConfig(resource image.Resource) bool {
	return resource == clusterDefaults || (resource.Type == image.TopicConfig && t.matchesName(resource.Name))
}

func (t *Topic) matchesName(name string) bool { return t.names[name] || MatchName(t.pattern, name) }

// isCoveredBy reports whether an ACL record with the given fields applies to a selected topic.
func (t *Topic) isCoveredBy(resourceType, patternType int8, resourceName string) bool {
	acl := &image.ACL{
		ResourceType: image.EnumName(image.ResourceTypes, resourceType),
		PatternType:  image.EnumName(image.PatternTypes, patternType),
		ResourceName: resourceName,
	}
	if len(t.names) == 0 {
		return CoversTopic(acl, t.pattern)
	}

	// The pattern is an ID, which a prefix must not match.
	for name := range t.names {
		if CoversTopic(acl, name) {
			return true
		}
	}
	return false
}
