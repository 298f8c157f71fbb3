package selector

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// topicResource is the resource type of the ACLs of topics.
const topicResource = "TOPIC"

// A Topic selects topics by name, ID or glob. A name can stand for several IDs if the topic was
// deleted and created again, and an ID stands for its name only while that topic exists. Several
// goroutines can use a Topic while none calls [Topic.Learn] or [Topic.LearnRecord].
type Topic struct {
	pattern string
	ids     metadata.TopicFilter // the set of selected IDs

	// These fields describe the topic whose ID is the pattern.
	id        *metadata.UUID // nil if the pattern is no ID
	name      string         // empty until it is learned
	changes   []topicChange  // sorted by offset
	snapshots map[int64]bool // the end offsets of the snapshots that have the topic
}

// A topicChange is the creation or the deletion of a topic.
type topicChange struct {
	offset     int64
	isCreation bool
}

// A Position is the place of a record in a metadata log.
type Position struct {
	Offset     int64 // the record's offset, or the end offset of its snapshot
	InSnapshot bool
}

// NewTopic returns a selector for a topic name, topic ID or glob.
func NewTopic(pattern string) *Topic {
	t := &Topic{pattern: pattern, snapshots: map[int64]bool{}}
	if id, err := clusterid.Parse(pattern); err == nil {
		t.id = &id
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
		t.name = strings.Clone(name)
	}
}

// LearnRecord is like [Topic.Learn] for a record of the metadata log, which also shows when the topic
// exists. It uses only TopicRecords and RemoveTopicRecords. They can come in any order, and repeatedly.
func (t *Topic) LearnRecord(rec metadata.Record, at Position) {
	var id metadata.UUID
	change := topicChange{offset: at.Offset}
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		t.Learn(r.Name, r.TopicId)
		id = r.TopicId
		change.isCreation = true
	case *metadata.RemoveTopicRecord:
		id = r.TopicId
	default:
		return
	}
	if t.id == nil || id != *t.id {
		return
	}

	if at.InSnapshot {
		t.snapshots[at.Offset] = true
	} else if i, isKnown := t.findChange(at.Offset); !isKnown {
		t.changes = slices.Insert(t.changes, i, change)
	}
}

// findChange returns the index of the first change at or after offset, and whether it is at offset.
func (t *Topic) findChange(offset int64) (index int, found bool) {
	return slices.BinarySearchFunc(t.changes, offset, func(c topicChange, offset int64) int {
		return cmp.Compare(c.offset, offset)
	})
}

// existence reports whether the topic whose ID is the pattern exists at a position, and whether it is
// created later.
func (t *Topic) existence(at Position) (exists, isCreatedLater bool) {
	if at.InSnapshot {
		return t.snapshots[at.Offset], false
	}

	next, _ := t.findChange(at.Offset)
	isCreatedLater = next < len(t.changes) && t.changes[next].isCreation
	if next == 0 {
		return !isCreatedLater, isCreatedLater
	}
	return t.changes[next-1].isCreation, isCreatedLater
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
	matchesName := func(name string) bool { return t.hasName(name) || MatchName(t.pattern, name) }
	return slices.ContainsFunc(names, matchesName) || slices.ContainsFunc(ids, t.ids.Has)
}

// MatchesRecord reports whether rec, which is at the given position, concerns a selected topic.
func (t *Topic) MatchesRecord(rec metadata.Record, at Position) bool {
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
		return MatchName(t.pattern, r.TopicName) || t.hasNameAt(r.TopicName, at)
	case *metadata.ConfigRecord:
		return t.MatchesConfig(image.Resource{Type: r.ResourceType, Name: r.ResourceName}) ||
			(r.ResourceType == image.TopicConfig && t.hasNameAt(r.ResourceName, at))
	case *metadata.AccessControlEntryRecord:
		return t.isCoveredBy(r.ResourceType, r.PatternType, r.ResourceName, at)
	case *metadata.AccessControlRecord:
		return t.isCoveredBy(r.ResourceType, r.PatternType, r.ResourceName.String, at)
	}
	return false
}

// MatchesConfig reports whether the configuration of resource can apply to a topic whose name
// matches the pattern.
func (t *Topic) MatchesConfig(resource image.Resource) bool {
	return resource == clusterDefaults || (resource.Type == image.TopicConfig && MatchName(t.pattern, resource.Name))
}

// hasName reports whether name is that of the topic whose ID is the pattern.
func (t *Topic) hasName(name string) bool { return t.name != "" && name == t.name }

// hasNameAt is like [Topic.hasName], but is false where the name can belong to another topic.
func (t *Topic) hasNameAt(name string, at Position) bool {
	exists, _ := t.existence(at)
	return exists && t.hasName(name)
}

// isCoveredBy reports whether an ACL record with the given fields applies to a selected topic.
func (t *Topic) isCoveredBy(resourceType, patternType int8, resourceName string, at Position) bool {
	acl := &image.ACL{
		ResourceType: image.EnumName(image.ResourceTypes, resourceType),
		PatternType:  image.EnumName(image.PatternTypes, patternType),
		ResourceName: resourceName,
	}
	if t.name == "" {
		return CoversTopic(acl, t.pattern)
	}

	// The pattern is an ID, which a prefix must not match. Unlike a configuration, an ACL also applies
	// to a topic that is created later.
	exists, isCreatedLater := t.existence(at)
	return (exists || isCreatedLater) && CoversTopic(acl, t.name)
}
