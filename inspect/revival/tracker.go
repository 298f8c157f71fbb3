// Package revival finds the configs of a deleted topic that Kafka gives to the next topic with the
// same name.
//
// A starting node replays the records after its snapshot in one step, and the deletion of a topic removes
// its configs only if the topic had some before that step (ConfigurationsDelta.replay). The values then
// stay until a record replaces them, or until the topic is deleted in a later step.
package revival

import (
	"maps"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Releases are the Kafka versions that have the defect.
var Releases = release.Since(release.V3_8)

// Configs holds values by topic name and key.
type Configs = map[string]map[string]string

// A Tracker follows the records that a node replays in one step.
type Tracker struct {
	isInSnapshot map[string]bool // the topics that have a config in the snapshot
	current      Configs         // what the newest topic of each name has set since the snapshot
	revived      Configs
}

// NewTracker returns a tracker that has seen no record.
func NewTracker() *Tracker {
	return &Tracker{isInSnapshot: map[string]bool{}, current: Configs{}, revived: Configs{}}
}

// Clone returns a tracker that continues independently of t.
func (t *Tracker) Clone() *Tracker {
	return &Tracker{isInSnapshot: maps.Clone(t.isInSnapshot), current: clone(t.current), revived: clone(t.revived)}
}

func clone(configs Configs) Configs {
	cloned := Configs{}
	for topic, values := range configs {
		cloned[topic] = maps.Clone(values)
	}
	return cloned
}

// Apply notes the next record of the node's snapshot or segments. It does not retain r.
func (t *Tracker) Apply(r *metalog.Record) {
	switch record := r.Record.(type) {
	case *metadata.ConfigRecord:
		if !r.InSnapshot() {
			t.NoteConfig(record)
		} else if record.ResourceType == image.TopicConfig && !t.isInSnapshot[record.ResourceName] {
			t.isInSnapshot[strings.Clone(record.ResourceName)] = true
		}
	case *metadata.TopicRecord:
		// A topic's own configs follow this record, so any earlier ones belong to a deleted topic.
		t.NoteDeletion(record.Name)
	}
}

// NoteConfig notes that a config is set or deleted within the step. It does not retain record.
func (t *Tracker) NoteConfig(record *metadata.ConfigRecord) {
	if record.ResourceType != image.TopicConfig || t.isInSnapshot[record.ResourceName] {
		return
	}
	topic := strings.Clone(record.ResourceName)

	delete(t.revived[topic], record.Name)
	if len(t.revived[topic]) == 0 {
		delete(t.revived, topic)
	}

	if !record.Value.Valid {
		delete(t.current[topic], record.Name)
		return
	}
	if t.current[topic] == nil {
		t.current[topic] = map[string]string{}
	}
	t.current[topic][strings.Clone(record.Name)] = strings.Clone(record.Value.String)
}

// NoteDeletion notes that a topic was deleted within the step. The record of a deletion has only the
// topic's ID, so without this call, [Tracker.Apply] notices it when the name is used again.
func (t *Tracker) NoteDeletion(topic string) {
	inherited := t.current[topic]
	if len(inherited) == 0 {
		return
	}
	delete(t.current, topic)

	if t.revived[topic] == nil {
		t.revived[strings.Clone(topic)] = map[string]string{}
	}
	maps.Copy(t.revived[topic], inherited)
}

// NoteState notes the deletions that state shows. It must be the result of the records so far.
func (t *Tracker) NoteState(state *image.Image) {
	for topic := range t.current {
		if state.Topics.ByName(topic) == nil {
			t.NoteDeletion(topic)
		}
	}
}

// Revived returns the values of deleted topics that remain. Later records change the result.
func (t *Tracker) Revived() Configs { return t.revived }
