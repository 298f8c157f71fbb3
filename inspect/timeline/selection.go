package timeline

// This file applies [Options.Selection]. An event is shown if its record is selected, as in a dump.
// Changes of partitions are selected before they are folded, so that an event neither names nor counts
// other partitions.

import (
	"errors"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// wantsExtra reports whether o selects an event that is not derived from a record.
func (o *Options) wantsExtra(e *Event) bool {
	return o.wants(e.Kind) && (o.IsAll() || e.Kind.ShowsUnreliableLog())
}

// newTopicFilter returns a filter for one replay, or nil if the partitions of all topics are needed.
func (t *Timeline) newTopicFilter() *metadata.TopicFilter {
	excludesTopics := t.opts.Topic != nil || t.opts.User != ""

	// The health chart counts the partitions of all topics.
	if !excludesTopics || t.tracksHealth || t.opts.replaysEverything {
		return nil
	}
	return &metadata.TopicFilter{Selects: func(topic *metadata.TopicRecord) bool {
		isAllowed := t.opts.AllowsTopic(topic.Name, topic.TopicId)
		t.HasTopic = t.HasTopic || isAllowed
		return isAllowed
	}}
}

// rememberRemovable keeps a selected ACL or delegation token, so that its removal is selected too.
func (o *Options) rememberRemovable(r *metalog.Record) {
	isRemovable := r.Record != nil && selector.IsRemovable(r.Record.APIKey())
	if isRemovable && !o.IsAll() && o.MatchesRecord(r.Record, r.Offset) {
		o.Removals.Add(selector.CloneRemovable(r.Record))
	}
}

// matchesRecord reports whether the selection includes the current record, before it is applied. The
// result for a partition record is provisional, because that depends on the partition's state.
func (o *observer) matchesRecord() bool {
	if o.opts.IsAll() {
		return true
	}

	switch r := o.step.Record.Record.(type) {
	case *metadata.TopicRecord:
		return o.opts.AllowsTopic(r.Name, r.TopicId) // see [Event.awaitsSelectedPartition]
	case *metadata.RemoveTopicRecord:
		return o.matchesAnyPartition(o.state().Topics.ByID(r.TopicId))
	default:
		return o.opts.MatchesRecord(r, o.step.Offset)
	}
}

// selectsSomePartitions reports whether o can exclude some partitions of a topic that it allows.
func (o *Options) selectsSomePartitions() bool { return o.Partition != nil || o.Broker != nil }

// matchesAnyPartition reports whether the selection includes all or part of topic, which may be nil.
func (o *observer) matchesAnyPartition(topic *image.Topic) bool {
	if topic == nil || !o.opts.AllowsTopic(topic.Name, topic.ID) {
		return false
	}
	for p := range topic.Partitions() {
		if o.opts.MatchesPartition(topic, &p) {
			return true
		}
	}
	return !o.opts.selectsSomePartitions()
}

// matchesOlder reports whether the selection includes a record at offset, which changes or deletes a
// topic that is older than the first record.
func (o *observer) matchesOlder(topic *early.Topic, record metadata.Record, offset int64) bool {
	partitions := selector.Selection{Partition: o.opts.Partition, Broker: o.olderReplicas}

	// The log does not show which partitions a deleted topic had.
	if _, isDeletion := record.(*metadata.RemoveTopicRecord); isDeletion {
		partitions.Partition = nil
	}
	return o.opts.AllowsTopic(topic.Name, topic.ID) && partitions.MatchesRecord(record, offset)
}

// learnReplicas returns a selector that has learned which partitions have a replica on a broker during
// records. An early record has only new values, so other records and the adjacent snapshots must show that.
// It skips damage, which the replay reports.
func learnReplicas(log *metalog.Log, records *metalog.EarlyRecords, id int32) (*selector.Broker, error) {
	spans := []metalog.Span{{From: log.FirstOffset(), To: records.NamesOffset, Known: true}}
	for _, offset := range []int64{records.Span.From, records.NamesOffset} {
		if snapshot, exists := log.SnapshotBefore(offset); exists {
			spans = append(spans, metalog.Span{From: snapshot.Offset, To: snapshot.Offset, Unchecked: true})
		}
	}

	broker := selector.NewBroker(id)
	for _, span := range spans {
		span.Skip = metadata.SkipAllExcept((*metadata.PartitionRecord)(nil), (*metadata.PartitionChangeRecord)(nil))
		for r, err := range log.Records(span, metalog.SkipNoOps()) {
			if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
				continue
			}
			if err != nil {
				return nil, err
			}

			sighting, isSighted := broker.Sight(r.Record, r.Offset)
			if r.InSnapshot() {
				sighting, isSighted = broker.SightInSnapshot(r.Record, r.File.Name.Offset)
			}
			if isSighted {
				broker.Learn(sighting)
			}
		}
	}
	return broker, nil
}
