package survey

import (
	"maps"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// RevivesTopicConfigs is the range of Kafka versions that can keep the configs of a deleted topic. A
// starting node replays the records after its snapshot in one step, and the deletion of a topic removes
// its configs only if the topic had some before that step (ConfigurationsDelta.replay).
var RevivesTopicConfigs = release.Since(release.V3_8)

// topicConfigTracker finds the topic configs that survive the deletion of their topic. Its maps are keyed
// by topic name.
type topicConfigTracker struct {
	isInSnapshot map[string]bool              // the topic has a config in the snapshot
	current      map[string]map[string]string // the configs that the newest topic of that name has set
	revived      map[string]map[string]string // see Result.RevivedTopicConfigs
}

func newTopicConfigTracker() topicConfigTracker {
	return topicConfigTracker{
		isInSnapshot: map[string]bool{},
		current:      map[string]map[string]string{},
		revived:      map[string]map[string]string{},
	}
}

// noteConfig applies a record that sets or deletes a config. The record's strings point into a buffer that
// the reader reuses.
func (t *topicConfigTracker) noteConfig(record *metadata.ConfigRecord, isInSnapshot bool) {
	if record.ResourceType != image.TopicConfig || t.isInSnapshot[record.ResourceName] {
		return
	}
	topic := strings.Clone(record.ResourceName)
	if isInSnapshot {
		t.isInSnapshot[topic] = true
		return
	}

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

// noteCreation applies the creation of a topic. Any config that is already under its name belongs to a
// deleted topic, because a topic's own configs follow its TopicRecord.
func (t *topicConfigTracker) noteCreation(topic string) {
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

// revivedConfigs returns [Result.RevivedTopicConfigs]. state is the result of the replay.
func (t *topicConfigTracker) revivedConfigs(state *image.Image) map[string]map[string]string {
	for topic := range t.current {
		if state.Topics.ByName(topic) == nil {
			t.noteCreation(topic) // the configs wait for the next topic of that name
		}
	}
	return t.revived
}
