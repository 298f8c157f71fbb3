package history

import (
	"errors"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Lifetime is the part of a log in which one topic existed. A topic is identified by its ID, so
// a name that was deleted and created again has several lifetimes.
type Lifetime struct {
	Name       string
	ID         metadata.UUID
	Partitions int // the number of partitions at the end of the lifetime

	Created *Moment // nil if the topic is in the snapshot with which the log begins
	Deleted *Moment // nil if the log does not record a deletion
}

// A Moment is the offset and time at which a record took effect.
type Moment struct {
	Offset int64
	Time   image.Timestamp
}

// Lifetimes lists the topics of a log in the order of their creation.
type Lifetimes []*Lifetime

// ReadLifetimes returns every topic that log contains, from its oldest record to its end. It skips
// corrupt regions.
func ReadLifetimes(log *metalog.Log) (Lifetimes, error) {
	var lifetimes Lifetimes
	existing := map[metadata.UUID]*Lifetime{}

	// Partition records make up most of a log, so they are counted without being decoded.
	partitionCounts := map[metadata.UUID]int{}
	isIrrelevant := metadata.SkipAllExcept(
		(*metadata.TopicRecord)(nil), (*metadata.RemoveTopicRecord)(nil), (*metadata.BeginTransactionRecord)(nil),
		(*metadata.EndTransactionRecord)(nil), (*metadata.AbortTransactionRecord)(nil))
	span := metalog.Since(0)
	span.Skip = func(value []byte) bool {
		if id, number, ok := metadata.PartitionOf(value); ok && !metadata.IsPartitionChange(value) {
			partitionCounts[id] = max(partitionCounts[id], int(number)+1)
		}
		return isIrrelevant(value)
	}

	for step, err := range log.Replay(span) {
		if _, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			continue
		}
		if err != nil {
			return nil, err
		}

		switch r := step.Record.Record.(type) {
		case *metadata.TopicRecord:
			topic := &Lifetime{Name: strings.Clone(r.Name), ID: r.TopicId, Created: momentOf(step)}
			existing[topic.ID] = topic
			lifetimes = append(lifetimes, topic)
		case *metadata.RemoveTopicRecord:
			if topic := existing[r.TopicId]; topic != nil {
				topic.Deleted = momentOf(step)
				delete(existing, r.TopicId)
			}
		}
	}

	for _, topic := range lifetimes {
		topic.Partitions = partitionCounts[topic.ID]
	}
	return lifetimes, nil
}

// momentOf returns when a record took effect, or nil for a record in a snapshot.
func momentOf(step *metalog.Step) *Moment {
	if step.InSnapshot() {
		return nil
	}
	return &Moment{Offset: step.Committed, Time: image.Timestamp(step.Timestamp)}
}

// An Absence explains why a topic is missing from the state at some offset.
type Absence struct {
	// Topic is the matching topic that was deleted last. If none had been deleted, it is the
	// first that was created later.
	Topic      *Lifetime
	WasDeleted bool

	// OtherDeletions is the number of earlier topics with the same name.
	OtherDeletions int
	// OtherNames lists the other deleted topics that a glob matches, in order of creation.
	OtherNames []string
	// Successor is the topic that has the same name at the end of the log, or nil.
	Successor *Lifetime
}

// Explain returns why selector matches nothing in the state that includes offset. The selector is
// a topic name, a topic ID, a glob or TOPIC-PARTITION. The result is nil if the selector matches
// at that offset, or nowhere in the log.
func (l Lifetimes) Explain(selector string, offset int64) *Absence {
	var deleted, future *Lifetime
	matches := l.Select(selector)
	for _, topic := range matches {
		switch {
		case topic.Created != nil && topic.Created.Offset > offset:
			if future == nil {
				future = topic
			}
		case topic.Deleted == nil || topic.Deleted.Offset > offset:
			return nil
		case deleted == nil || topic.Deleted.Offset > deleted.Deleted.Offset:
			deleted = topic
		}
	}

	switch {
	case deleted != nil:
		absence := l.explainDeletion(deleted)
		for _, topic := range matches {
			if topic.Name != deleted.Name && topic.Deleted != nil && topic.Deleted.Offset <= offset {
				absence.OtherNames = append(absence.OtherNames, topic.Name)
			}
		}
		return absence
	case future != nil:
		return &Absence{Topic: future}
	default:
		return nil
	}
}

// explainDeletion relates a deleted topic to the other topics with its name.
func (l Lifetimes) explainDeletion(deleted *Lifetime) *Absence {
	absence := &Absence{Topic: deleted, WasDeleted: true}
	for _, other := range l {
		switch {
		case other.Name != deleted.Name:
		case other.Deleted == nil && other.Created != nil:
			absence.Successor = other
		case other.Deleted != nil && other.Deleted.Offset < deleted.Deleted.Offset:
			absence.OtherDeletions++
		}
	}
	return absence
}

// Select returns the topics that a name, an ID or a glob matches. If there is none, and pattern has
// the form TOPIC-PARTITION, it returns the topics that had this partition.
func (l Lifetimes) Select(pattern string) Lifetimes {
	name, partition, isPartition := SplitTopicPartition(pattern)
	selected := selector.NewTopic(pattern)

	var topics, owners Lifetimes
	for _, topic := range l {
		switch {
		case selected.Matches(topic.Name, topic.ID):
			topics = append(topics, topic)
		case isPartition && name == topic.Name && int(partition) < topic.Partitions:
			owners = append(owners, topic)
		}
	}
	if len(topics) > 0 {
		return topics
	}
	return owners
}
