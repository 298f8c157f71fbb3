package selector

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A Broker selects the records about a broker, and about the partitions that have a replica on that
// broker before or after the record.
//
// A PartitionChangeRecord has only new values, so it does not name a broker that loses a role. Broker
// therefore learns during which offsets each partition has such a replica. Several goroutines can use
// a Broker while none calls [Broker.Learn].
type Broker struct {
	id          int32
	assignments map[metadata.UUID][]assignment // by topic ID; sorted by partition, then by start
}

// An assignment is a period in which the replicas of a partition stay the same.
type assignment struct {
	start     int64 // the offset of the record that has set the replicas, or unknownStart
	partition int32
	hasBroker bool
}

// unknownStart is the start of an assignment that is older than all records.
const unknownStart = math.MinInt64

// NewBroker returns a selector for the broker with the given ID.
func NewBroker(id int32) *Broker {
	return &Broker{id: id, assignments: map[metadata.UUID][]assignment{}}
}

// ID returns the ID of the broker.
func (b *Broker) ID() int32 { return b.id }

// isIn reports whether any of lists has the broker.
func (b *Broker) isIn(lists ...[]int32) bool {
	return slices.ContainsFunc(lists, func(list []int32) bool { return slices.Contains(list, b.id) })
}

// MatchesConfig reports whether the configuration of resource can apply to the broker.
func (b *Broker) MatchesConfig(resource image.Resource) bool {
	return resource == clusterDefaults ||
		(resource.Type == image.BrokerConfig && resource.Name == strconv.Itoa(int(b.id)))
}

// IsNamedBy reports whether rec itself has the ID of the broker, or sets a default for all brokers. That
// decides for the records of a snapshot, which replace no earlier value.
func (b *Broker) IsNamedBy(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.RegisterBrokerRecord:
		return r.BrokerId == b.id
	case *metadata.UnregisterBrokerRecord:
		return r.BrokerId == b.id
	case *metadata.FenceBrokerRecord:
		return r.Id == b.id
	case *metadata.UnfenceBrokerRecord:
		return r.Id == b.id
	case *metadata.BrokerRegistrationChangeRecord:
		return r.BrokerId == b.id
	case *metadata.ProducerIdsRecord:
		return r.BrokerId == b.id
	case *metadata.ConfigRecord:
		return b.MatchesConfig(image.Resource{Type: r.ResourceType, Name: r.ResourceName})
	case *metadata.PartitionRecord:
		return r.Leader == b.id ||
			b.isIn(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	case *metadata.PartitionChangeRecord:
		return r.Leader == b.id ||
			b.isIn(r.Replicas, r.Isr, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr)
	}
	return false
}

// MatchesRecord reports whether rec, which has the given offset in the log, concerns the broker.
func (b *Broker) MatchesRecord(rec metadata.Record, offset int64) bool {
	if b.IsNamedBy(rec) {
		return true
	}
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return hasBrokerAround(b.assignments[r.TopicId], r.PartitionId, offset)
	case *metadata.PartitionChangeRecord:
		return hasBrokerAround(b.assignments[r.TopicId], r.PartitionId, offset)
	case *metadata.RemoveTopicRecord:
		topic := b.assignments[r.TopicId]
		return slices.ContainsFunc(topic, func(a assignment) bool {
			return hasBrokerAround(topic, a.partition, offset)
		})
	}
	return false
}

// hasBrokerAround reports whether a partition of topic has a replica on the broker before or after the
// record at offset.
func hasBrokerAround(topic []assignment, partition int32, offset int64) bool {
	hasBrokerAfter := func(offset int64) bool {
		i, found := findAssignment(topic, partition, offset)
		return found && topic[i].hasBroker
	}
	return hasBrokerAfter(offset) || hasBrokerAfter(offset-1)
}

// findAssignment returns the index of the assignment that a partition has after the record at offset.
// If there is none, it returns the index at which to insert one.
func findAssignment(topic []assignment, partition int32, offset int64) (index int, found bool) {
	wanted := assignment{partition: partition, start: offset}
	i, startsThere := slices.BinarySearchFunc(topic, wanted, func(a, b assignment) int {
		return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.start, b.start))
	})
	if !startsThere && i > 0 && topic[i-1].partition == partition {
		return i - 1, true
	}
	return i, startsThere
}

// A Sighting is what one record shows about a broker's replica. It shares no memory with the record.
type Sighting struct {
	topic        metadata.UUID
	partition    int32
	offset       int64
	setsReplicas bool
	namesBroker  bool
}

// HasSightings reports whether [Broker.Sight] needs the records with the given API key.
func HasSightings(apiKey int16) bool {
	return apiKey == (*metadata.PartitionRecord)(nil).APIKey() ||
		apiKey == (*metadata.PartitionChangeRecord)(nil).APIKey()
}

// Sight returns what rec, which has the given offset in the log, shows about a replica on the broker.
// It returns false if rec shows nothing.
func (b *Broker) Sight(rec metadata.Record, offset int64) (Sighting, bool) {
	var s Sighting
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		s = Sighting{topic: r.TopicId, partition: r.PartitionId, setsReplicas: true}
	case *metadata.PartitionChangeRecord:
		s = Sighting{topic: r.TopicId, partition: r.PartitionId, setsReplicas: r.Replicas != nil}
	default:
		return s, false
	}
	s.offset = offset
	s.namesBroker = b.IsNamedBy(rec)
	return s, s.setsReplicas || s.namesBroker
}

// SightInSnapshot is like [Broker.Sight] for a record of the snapshot with the given end offset.
func (b *Broker) SightInSnapshot(rec metadata.Record, endOffset int64) (Sighting, bool) {
	s, _ := b.Sight(rec, endOffset-1)
	s.setsReplicas = false // an earlier record has set them
	return s, s.namesBroker
}

// Learn remembers a sighting. Those of the log must come in order, and before those of snapshots. A
// sighting can be repeated.
//
// A sighting applies to its whole assignment. A later record or snapshot thus reveals the replicas of a
// partition whose creation is no longer in the log.
func (b *Broker) Learn(s Sighting) {
	topic := b.assignments[s.topic]
	i, found := findAssignment(topic, s.partition, s.offset)
	if found && (!s.setsReplicas || topic[i].start == s.offset) {
		topic[i].hasBroker = topic[i].hasBroker || s.namesBroker
		return
	}

	added := assignment{start: unknownStart, partition: s.partition, hasBroker: s.namesBroker}
	if s.setsReplicas {
		added.start = s.offset
	}
	if found {
		i++
	}
	b.assignments[s.topic] = slices.Insert(topic, i, added)
}
