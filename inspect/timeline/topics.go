package timeline

import (
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file derives the events for topics that are created, extended or deleted.

// maxSeparateTopics is the number of consecutively created topics that get an event each.
// The remaining topics of the series share one event.
const maxSeparateTopics = 10

// reportTopicCreation starts an event that the topic's PartitionRecords will join.
func (o *observer) reportTopicCreation(r *metadata.TopicRecord) {
	name := strings.Clone(r.Name) // the record's buffer will be reused

	seriesIndex := 1
	previous := o.lastCreated
	if previous != nil && previous.accepts(o.step.Timestamp, o.step.Epoch) {
		isSharedEvent := previous.seriesIndex > maxSeparateTopics && o.opts.Fold > 0
		if isSharedEvent {
			previous.Topics = append(previous.Topics, name)
			previous.nextPartition = 0
			previous.LastOffset = o.step.Offset
			previous.LastTime = o.step.Timestamp
			return
		}
		seriesIndex = previous.seriesIndex + 1
	}

	e := o.startEvent(new(Event), TopicCreated)
	e.Topics = []string{name}
	e.Count = 0 // each PartitionRecord increments it
	e.seriesIndex = seriesIndex
	e.isOpen = true
	// The partitions belong to the event even if folding is disabled.
	e.foldWindow = max(o.opts.Fold, time.Second).Milliseconds()
	o.lastCreated = e
}

// reportTopicDeletion reports a deleted topic, and removes its partitions from the health
// counts.
func (o *observer) reportTopicDeletion(r *metadata.RemoveTopicRecord) {
	topic := o.state().Topics.ByID(r.TopicId)
	if topic == nil {
		return
	}
	if o.tracksHealth {
		for p := range topic.Partitions() {
			o.health.remove(&p)
		}
		o.sampleHealth()
	}

	e := o.startEvent(new(Event), TopicDeleted)
	e.Topics = []string{topic.Name}
	e.Count = topic.Len()
	e.Text = fmt.Sprintf("topic %s was deleted (%s)", topic.Name, text.Count(topic.Len(), "partition"))
}

// observePartition applies and reports a PartitionRecord, which may still be encoded.
func (o *observer) observePartition(topicID metadata.UUID, partitionID int32) {
	topic := o.state().Topics.ByID(topicID)
	if _, exists := topic.Partition(partitionID); exists {
		// The record replaces the state of the partition, as after "kraftctl recover" or a restore.
		o.observePartitionChange(&metadata.PartitionChangeRecord{TopicId: topicID, PartitionId: partitionID})
		return
	}

	o.apply()
	p, ok := topic.Partition(partitionID)
	if !ok {
		return
	}
	if o.tracksHealth {
		o.health.add(&p)
		o.sampleHealth()
	}

	if o.continuesCreation(topic, partitionID) {
		created := o.lastCreated
		created.Count++
		created.nextPartition++
		created.LastOffset = o.step.Offset
		created.LastTime = o.step.Timestamp
		return
	}

	key := foldKey{kind: PartitionsAdded, format: "added %s to topic %s", group: topic.Name}
	o.fold(topic, partitionID, key, topic.Name, nil)
}

// continuesCreation reports whether a partition is the next one of the topic that is being
// created, as opposed to a partition that is added later.
func (o *observer) continuesCreation(topic *image.Topic, partitionID int32) bool {
	created := o.lastCreated
	if created == nil || !created.accepts(o.step.Timestamp, o.step.Epoch) {
		return false
	}
	lastTopic := created.Topics[len(created.Topics)-1]
	return lastTopic == topic.Name && partitionID == created.nextPartition
}
