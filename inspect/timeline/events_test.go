package timeline

import (
	"iter"
	"slices"
)

// Events is like rawEvents, but sets all exported fields. The tests compare the encoding of these
// events by package json with the output of [Event.appendJSON].
func (t *Timeline) Events() iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		for e, err := range t.rawEvents() {
			if err == nil {
				e.fillExportedFields()
			}
			if !yield(e, err) {
				return
			}
		}
	}
}

// fillExportedFields sets Text, Partitions and Ranges.
func (e *Event) fillExportedFields() {
	if len(e.line) > 0 {
		e.Text = string(e.line)
	}

	for i, size := range e.topicSizes {
		for id := range size {
			e.Partitions = append(e.Partitions, TopicPartition{Topic: e.Topics[i], Partition: int32(id)})
		}
	}
	for topic, changes := range e.partitionsByTopic {
		for _, change := range changes {
			e.Partitions = append(e.Partitions, TopicPartition{Topic: topic, Partition: change.partition})
		}
	}
	e.Partitions = slices.Compact(e.Partitions)

	if !e.hasRanges() {
		return
	}
	e.Ranges = make(map[string]string, len(e.Topics))
	for topic, changes := range e.partitionsByTopic {
		e.Ranges[topic] = string(appendRanges(nil, changes, partitionID))
	}
}

// PartitionChanges is like Count, but counts each change of a partition that changed repeatedly.
func (e *Event) PartitionChanges() int { return max(e.Count, e.partitionChangeCount()) }
