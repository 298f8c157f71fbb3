// Package lifetime finds when each topic in a metadata log was created and deleted, and explains why
// a topic is missing from the state at some offset.
package lifetime

import (
	"errors"
	"slices"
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

	// IsUnnamed is true for a topic of which the log has only the deletion. Name is then the ID.
	IsUnnamed bool
	// HasLastState is false if the topic was deleted before the oldest snapshot.
	HasLastState bool
	// PrecedesDamage is true if missing or corrupt records, which can have deleted the topic, follow its creation.
	PrecedesDamage bool

	Created *Moment // nil if the topic is older than the first record, or its creation is unreadable
	Deleted *Moment // nil if the log does not record a deletion

	firstSeen int64 // for a topic whose creation is unreadable, the last offset of the first snapshot that has it
}

// MayHaveVanished reports whether unreadable records can explain that the state at offset lacks the topic.
func (l *Lifetime) MayHaveVanished(offset int64) bool {
	hasExisted := l.firstSeen <= offset && (l.Created == nil || l.Created.Offset <= offset)
	return hasExisted && l.PrecedesDamage && l.Deleted == nil
}

// A Moment is the offset and time at which a record took effect.
type Moment struct {
	Offset int64
	Time   image.Timestamp
}

// Lifetimes lists the topics of a log in the order of their creation. Those whose creation is unreadable
// can come later.
type Lifetimes []*Lifetime

// Read returns every topic that log contains, from its oldest record to its end. It skips
// corrupt regions.
func Read(log *metalog.Log) (Lifetimes, error) {
	early, span, err := log.SplitEarly(metalog.Since(0))
	if err != nil {
		return nil, err
	}

	r := newReader()
	if early != nil {
		r.isEarly = true
		if err := r.read(log, early.Span); err != nil {
			return nil, err
		}
		r.isEarly = false
	}
	if err := r.read(log, span); err != nil {
		return nil, err
	}

	if err := r.addFromSnapshots(log); err != nil {
		return nil, err
	}
	for _, topic := range r.lifetimes {
		topic.Partitions = r.partitionCounts[topic.ID]
	}
	return r.lifetimes, nil
}

// A reader holds the state of [Read].
type reader struct {
	lifetimes       Lifetimes
	existing        map[metadata.UUID]*Lifetime
	partitionCounts map[metadata.UUID]int
	isEarly         bool // see [metalog.EarlyRecords]
	hasDamage       bool // some of the records so far could not be read
}

func newReader() *reader {
	return &reader{existing: map[metadata.UUID]*Lifetime{}, partitionCounts: map[metadata.UUID]int{}}
}

// addFromSnapshots adds or names the topics whose creation could not be read, if a snapshot has them.
func (l *reader) addFromSnapshots(log *metalog.Log) error {
	if !l.hasDamage {
		return nil
	}
	known := map[metadata.UUID]*Lifetime{}
	for _, topic := range l.lifetimes {
		known[topic.ID] = topic
	}

	for _, snapshot := range log.Snapshots {
		state := newReader()
		if err := state.read(log, metalog.Until(snapshot.Offset)); err != nil {
			return err
		}
		for _, found := range state.lifetimes {
			switch topic := known[found.ID]; {
			case topic == nil:
				found.PrecedesDamage = true
				found.firstSeen = snapshot.Offset - 1
				known[found.ID] = found
				l.lifetimes = append(l.lifetimes, found)
			case topic.IsUnnamed && !found.IsUnnamed:
				topic.Name = found.Name
				topic.IsUnnamed = false
			}
			l.partitionCounts[found.ID] = max(l.partitionCounts[found.ID], state.partitionCounts[found.ID])
		}
	}
	return nil
}

func (l *reader) addDamage(damage *metalog.Damage) {
	if !damage.HidesRecords() {
		return
	}
	l.hasDamage = true

	// The topics before the last one that is marked were marked with it.
	for _, topic := range slices.Backward(l.lifetimes) {
		if topic.PrecedesDamage {
			break
		}
		topic.PrecedesDamage = true
	}
}

func (l *reader) read(log *metalog.Log, span metalog.Span) error {
	// Partition records make up most of a log, so they are counted without being decoded.
	isIrrelevant := metadata.SkipAllExcept(
		(*metadata.TopicRecord)(nil), (*metadata.RemoveTopicRecord)(nil), (*metadata.BeginTransactionRecord)(nil),
		(*metadata.EndTransactionRecord)(nil), (*metadata.AbortTransactionRecord)(nil),
		(*metadata.PartitionRecord)(nil))
	span.Skip = func(value []byte) bool {
		id, number, isKnownVersion := metadata.PartitionOf(value)
		if isKnownVersion && !metadata.IsPartitionChange(value) {
			l.countPartition(id, number)
		}
		return isKnownVersion || isIrrelevant(value)
	}

	for step, err := range log.Replay(span, metalog.SkipNoOps()) {
		if damage, isDamage := errors.AsType[*metalog.Damage](err); isDamage {
			l.addDamage(damage)
			continue
		}
		if err != nil {
			return err
		}

		switch r := step.Record.Record.(type) {
		case *metadata.TopicRecord:
			l.addCreation(step, r)
		case *metadata.RemoveTopicRecord:
			l.addDeletion(step, r.TopicId)
		case *metadata.PartitionRecord: // of a newer version
			l.countPartition(r.TopicId, r.PartitionId)
		}
	}
	return nil
}

func (l *reader) countPartition(topic metadata.UUID, number int32) {
	l.partitionCounts[topic] = max(l.partitionCounts[topic], int(number)+1)
}

func (l *reader) addCreation(step *metalog.Step, r *metadata.TopicRecord) {
	// The oldest snapshot repeats the topics that early records have created.
	if step.InSnapshot() && l.existing[r.TopicId] != nil {
		return
	}
	topic := &Lifetime{Name: strings.Clone(r.Name), ID: r.TopicId, Created: momentOf(step), HasLastState: true}
	l.existing[topic.ID] = topic
	l.lifetimes = append(l.lifetimes, topic)
}

func (l *reader) addDeletion(step *metalog.Step, id metadata.UUID) {
	topic := l.existing[id]
	if topic == nil && (l.isEarly || l.hasDamage) {
		topic = &Lifetime{Name: id.String(), ID: id, IsUnnamed: true}
		l.lifetimes = append(l.lifetimes, topic)
	}
	if topic != nil {
		topic.Deleted = momentOf(step)
		topic.HasLastState = !l.isEarly
		delete(l.existing, id)
	}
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
	// HasVanished is true if Topic instead has no deletion; see [Lifetime.MayHaveVanished].
	HasVanished bool

	// OtherDeletions is the number of earlier topics with the same name.
	OtherDeletions int
	// OtherNames lists the other deleted topics that a glob matches, in order of creation.
	OtherNames []string
	// Successor is the topic that has the same name at the end of the log, or nil.
	Successor *Lifetime
}

// Explain returns why pattern matches nothing in the state that includes offset. The pattern is
// a topic name, a topic ID, a glob or TOPIC-PARTITION. The result is nil if an intact log has such a
// topic at that offset, or if the pattern matches nowhere in the log.
func (l Lifetimes) Explain(pattern string, offset int64) *Absence {
	var deleted, future *Lifetime
	matches := l.Select(pattern)
	for _, topic := range matches {
		switch {
		case topic.MayHaveVanished(offset):
			return &Absence{Topic: topic, HasVanished: true}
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
	name, partition, isPartition := selector.SplitTopicPartition(pattern)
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
