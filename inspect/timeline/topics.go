package timeline

import (
	"errors"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file derives the events for topics that are created, extended or deleted.

// A series is a run of topics that are created in quick succession. The first
// maxSeparateTopics topics of a series get an event each, and the others share one event.
const maxSeparateTopics = 10

// openCreation returns the latest TopicCreated event if the current record can still join
// it, and nil otherwise.
func (o *observer) openCreation() *Event {
	if o.lastCreated == nil || !o.lastCreated.accepts(o.step.Timestamp, o.step.Epoch) {
		return nil
	}
	return o.lastCreated
}

// reportTopicCreation adds a topic to a TopicCreated event, which the topic's
// PartitionRecords will also join.
func (o *observer) reportTopicCreation(r *metadata.TopicRecord) {
	o.setupOffset = o.step.Offset + 1
	if o.step.InSnapshot() || !o.isMatch {
		o.lastCreated = nil // the previous topic is complete
		return
	}
	name := strings.Clone(r.Name) // the record's buffer will be reused

	isRecreation := o.deletedNames[name]
	if isRecreation {
		delete(o.deletedNames, name)
		o.closeEventsOf(name)
	}

	previous := o.openCreation()
	switch {
	case !o.wants(TopicCreated):
		// The event only absorbs the topic's partitions. It is not shown, so it starts no series.
		o.startCreation(name, 0)
	case previous == nil, !o.opts.IsAll(): // a selected topic must not share an event with others
		o.startCreation(name, 1)
	case previous.seriesIndex <= maxSeparateTopics || o.opts.Fold <= 0:
		o.startCreation(name, previous.seriesIndex+1)
	default:
		// previous is the event that the remaining topics of the series share.
		previous.Topics = append(previous.Topics, name)
		previous.topicSizes = append(previous.topicSizes, 0)
		previous.LastOffset = o.step.Offset
		previous.LastTime = o.step.Timestamp
		o.recordEvents = append(o.recordEvents, previous)
	}

	if isRecreation {
		o.lastCreated.newTopicID = r.TopicId.String()
	}
}

// joinTopicSetup reports whether r is part of the creation of a topic, and adds it to that event. The
// controller writes a new topic's configuration between its TopicRecord and its partitions.
func (o *observer) joinTopicSetup(r *metadata.ConfigRecord) bool {
	if o.setupOffset == 0 || o.step.Offset != o.setupOffset || r.ResourceType != image.TopicConfig {
		return false
	}
	if topic := o.state().Topics.ByName(r.ResourceName); topic == nil || topic.Len() > 0 {
		return false
	}
	o.setupOffset++

	created := o.openCreation()
	if created == nil {
		return true
	}
	o.recordEvents = append(o.recordEvents, created)

	// The description of the event that a series of topics shares has no room for their settings.
	if len(created.Topics) == 1 && r.Value.Valid {
		isMasked := release.SensitiveValue(r.Name, r.Value.String) && !o.opts.ShowSecrets
		created.settings = append(created.settings, r.Name+"="+formatConfigValue(r.Value.String, true, isMasked))
	}
	return true
}

// closeEventsOf keeps further records from joining the folded events that include a topic. Those
// events belong to a deleted topic, and must not absorb the changes of a new topic with its name.
func (o *observer) closeEventsOf(name string) {
	for _, e := range o.waiting {
		if !e.isOpen {
			continue
		}
		for change := range e.partitionChanges {
			if change.topic == name {
				e.isOpen = false
				break
			}
		}
	}
}

// startCreation starts a TopicCreated event. seriesIndex is the topic's position in its
// series, starting at 1, or 0 if the event is not selected.
func (o *observer) startCreation(name string, seriesIndex int32) {
	e := o.startEvent(TopicCreated)
	e.Topics = append(e.Topics, name)
	e.topicSizes = append(e.topicSizes, 0)
	e.Count = 0 // each PartitionRecord increments it
	e.seriesIndex = seriesIndex
	e.awaitsSelectedPartition = o.opts.selectsSomePartitions()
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
	o.outages.DeleteReplicas(topic, o.position())
	if o.tracksHealth {
		for p := range topic.Partitions() {
			o.health.remove(&p)
		}
		o.sampleHealth()
	}

	if !o.opts.AllowsTopic(topic.Name, topic.ID) {
		return
	}

	o.deletedNames[topic.Name] = true

	e := o.startEvent(TopicDeleted)
	e.Topics = append(e.Topics, topic.Name)
	e.topicSizes = append(e.topicSizes, topic.Len())
	e.Count = topic.Len()
	e.Text = "topic " + topic.Name + " was deleted (" + text.Count(topic.Len(), "partition") + ")"
}

// observePartition applies and reports a PartitionRecord.
func (o *observer) observePartition(r *metadata.PartitionRecord) {
	topicID := r.TopicId
	id := r.PartitionId
	topic := o.state().Topics.ByID(topicID)
	if _, exists := topic.Partition(id); exists {
		// The record replaces the state of the partition, as after "kraftctl recover" or a restore.
		// observePartitionChange applies the current record, and needs only the IDs from its argument.
		o.observePartitionChange(&metadata.PartitionChangeRecord{TopicId: topicID, PartitionId: id})
		return
	}

	o.apply()
	if p, ok := topic.Partition(id); ok {
		o.reportNewPartition(topic, &p)
	}
}

// reportNewPartition reports a partition that the current record has created.
func (o *observer) reportNewPartition(topic *image.Topic, p *image.Partition) {
	if o.tracksHealth {
		o.health.add(p)
		o.sampleHealth()
	}

	// The directories of a new partition would make each change unique.
	fields := o.opts.partitionFields() &^ early.Directories
	o.isMatch = o.opts.MatchesPartition(topic, p)
	o.diffPartition(partitionDelta{after: p, known: fields, set: fields})

	if o.continuesCreation(topic, p.ID) {
		created := o.lastCreated
		created.awaitsSelectedPartition = created.awaitsSelectedPartition && !o.isMatch
		created.addPartitionChange(topic.Name, p.ID, o.partitionChange)
		created.Count++
		created.topicSizes[len(created.topicSizes)-1]++
		created.LastOffset = o.step.Offset
		created.LastTime = o.step.Timestamp
	} else {
		key := foldKey{kind: PartitionsAdded, format: "added %s to topic %s", group: topic.Name}
		o.fold(topic, p.ID, key, topic.Name, nil)
	}
	o.followTransition(topic, nil, p)
}

// continuesCreation reports whether a partition is the next one of the topic that is being
// created, as opposed to a partition that is added later.
func (o *observer) continuesCreation(topic *image.Topic, partitionID int32) bool {
	created := o.openCreation()
	if created == nil {
		return false
	}
	// The answer must not depend on Options.Fold, which only decides how long the event stays open.
	isNextRecord := o.step.Offset == max(o.setupOffset, created.LastOffset+1)
	isSameOperation := isNextRecord || o.step.Timestamp == created.LastTime
	last := len(created.Topics) - 1
	return isSameOperation && created.Topics[last] == topic.Name && int(partitionID) == created.topicSizes[last]
}

// findCreationEnd returns the first offset from end on whose record cannot continue the creation of a
// topic. A range selects a creation by its TopicRecord, but the event needs the later records too.
func findCreationEnd(log *metalog.Log, end, limit int64) (int64, error) {
	for r, err := range log.Records(metalog.Span{From: end, To: limit, Known: true}, metalog.SkipNoOps()) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			break // it is outside the range
		}
		if err != nil {
			return 0, err
		}

		switch r.Record.(type) {
		case *metadata.ConfigRecord, *metadata.PartitionRecord:
			end = max(end, r.Offset+1)
		default:
			return end, nil
		}
	}
	return end, nil
}
