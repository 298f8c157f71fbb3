// Package early interprets the records that no snapshot precedes; see [metalog.EarlyRecords].
//
// A replay of those records starts from an empty [image.Image], which then has only what they have
// created. Everything else is "older": it may have existed before the first record, with unknown
// values. A [State] accompanies such a replay. It collects what the records reveal about the older
// entries, and decides for each record which previous values are known. Package timeline only
// puts the result into words.
package early

import (
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Fields is a set of the fields of a partition or a broker.
type Fields uint16

// The fields that a record can set without replacing the whole partition or broker.
const (
	Leader Fields = 1 << iota
	Recovery
	Replicas
	ISR
	Adding
	Removing
	ELR
	LastKnownELR
	Directories // of a partition or a broker
	LeaderEpoch // only a replay can count it, so it is never known for an older topic

	BrokerEpoch
	Fenced
	InControlledShutdown
	Cordoned
)

// PartitionFields are all fields of a partition, except for its epochs.
const PartitionFields = Leader | Recovery | Replicas | ISR | Adding | Removing | ELR | LastKnownELR | Directories

// Has reports whether f includes all of the given fields.
func (f Fields) Has(fields Fields) bool { return f&fields == fields }

// A Change is what one record does to older entries. It is zero if the image has all previous values.
type Change struct {
	// At most one of these fields is set, for a record that the image cannot apply.
	Partition    *PartitionChange
	Broker       *BrokerChange
	DeletedTopic *Topic

	// IsPreviousUnknown is true if the record replaces or removes a whole entry, such as a configuration
	// or a registration, that no earlier record has set or removed.
	IsPreviousUnknown bool
	// ReplacedBroker has what is known if that entry is the registration of a broker.
	ReplacedBroker *Broker
}

// A Topic was created before the first record.
type Topic struct {
	image.Topic      // has only the ID and the name
	IsUnnamed   bool // Name is the ID, because the topic was deleted before the oldest snapshot

	partitions map[int32]Partition
}

// A State has what the early records so far have revealed about older entries.
type State struct {
	names   map[metadata.UUID]string
	topics  map[metadata.UUID]*Topic
	brokers map[int32]Broker

	// settled has the paths of the entries that a record has replaced or removed. The image has their
	// values, and an entry that the image lacks does not exist.
	settled map[string]bool
}

// NewState returns the state before the first of the given records.
func NewState(records *metalog.EarlyRecords) *State {
	return &State{
		names:   records.TopicNames,
		topics:  map[metadata.UUID]*Topic{},
		brokers: map[int32]Broker{},
		settled: map[string]bool{},
	}
}

// Interpret adds a record to s, and returns its effect on older entries. It must see all records except
// no-op records, in the order in which they take effect. img is the result of the preceding records.
func (s *State) Interpret(img *image.Image, record *metalog.Record) Change {
	switch r := record.Record.(type) {
	case nil:
		return s.interpretControl(img, record.Control)
	case *metadata.NoOpRecord, *metadata.TopicRecord:
		// A new topic has a new ID, so it replaces nothing.
	case *metadata.RemoveTopicRecord:
		topic := s.olderTopic(img, r.TopicId)
		delete(s.topics, r.TopicId)
		return Change{DeletedTopic: topic}
	case *metadata.PartitionRecord:
		if topic := s.olderTopic(img, r.TopicId); topic != nil {
			return Change{Partition: topic.replacePartition(r)}
		}
	case *metadata.PartitionChangeRecord:
		s.inferUnfencedBrokers(r)
		if topic := s.olderTopic(img, r.TopicId); topic != nil {
			return Change{Partition: topic.changePartition(r)}
		}
	case *metadata.ClearElrRecord:
		s.clearELR(r.TopicName)
	case *metadata.FenceBrokerRecord:
		return s.changeBroker(img, &brokerRecord{BrokerId: r.Id, BrokerEpoch: r.Epoch, Fenced: flagSet})
	case *metadata.UnfenceBrokerRecord:
		return s.changeBroker(img, &brokerRecord{BrokerId: r.Id, BrokerEpoch: r.Epoch, Fenced: flagCleared})
	case *metadata.BrokerRegistrationChangeRecord:
		return s.changeBroker(img, r)
	case *metadata.RegisterBrokerRecord:
		change := s.settle(tree.AffectedPaths(img, r)...)
		if change.IsPreviousUnknown {
			change.ReplacedBroker = new(s.brokers[r.BrokerId])
		}
		return change
	case *metadata.AccessControlEntryRecord:
		s.settle(tree.AffectedPaths(img, r)...) // a new ACL has a new ID too
	case *metadata.ConfigRecord:
		// A new topic starts without a configuration.
		if r.ResourceType != image.TopicConfig || img.Topics.ByName(r.ResourceName) == nil {
			return s.settle(tree.AffectedPaths(img, r)...)
		}
	default:
		return s.settle(tree.AffectedPaths(img, r)...)
	}
	return Change{}
}

// interpretControl is like [State.Interpret] for a control record, which may be nil.
func (s *State) interpretControl(img *image.Image, control metadata.Control) Change {
	if _, isVersion := control.(*metadata.KRaftVersionRecord); isVersion {
		return s.settle("kraft.version") // it shares its path with the leader, which another record sets
	}
	return s.settle(tree.AffectedPaths(img, control)...)
}

// settle notes that a record replaces or removes the entries at paths.
func (s *State) settle(paths ...string) Change {
	var change Change
	for _, path := range paths {
		if !s.settled[path] {
			s.settled[path] = true
			change.IsPreviousUnknown = true
		}
	}
	return change
}

// olderTopic returns the topic with an ID, or nil if an early record has created it.
func (s *State) olderTopic(img *image.Image, id metadata.UUID) *Topic {
	if img.Topics.ByID(id) != nil {
		return nil
	}
	if topic := s.topics[id]; topic != nil {
		return topic
	}

	name, isNamed := s.names[id]
	if !isNamed {
		name = id.String()
	}
	topic := &Topic{Topic: image.Topic{ID: id, Name: name}, IsUnnamed: !isNamed, partitions: map[int32]Partition{}}
	s.topics[id] = topic
	return topic
}
