package early

import (
	"iter"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A brokerRecord can also express a FenceBrokerRecord and an UnfenceBrokerRecord.
type brokerRecord = metadata.BrokerRegistrationChangeRecord

// The values of the flags in a brokerRecord. A flag of 0 changes nothing.
const (
	flagCleared = -1
	flagSet     = 1
)

// A Broker has registered before the first record. Only its ID and the Known fields are valid.
type Broker struct {
	image.Broker
	Known Fields
}

// A BrokerChange is the effect of a record that modifies the registration of an older broker.
type BrokerChange struct {
	Before, After Broker
	Set           Fields // the fields that the record has, which may keep their values
}

// changeBroker applies r, unless an early record has registered the broker.
func (s *State) changeBroker(img *image.Image, r *brokerRecord) Change {
	if img.Brokers[r.BrokerId] != nil {
		return Change{}
	}

	before := s.brokers[r.BrokerId]
	before.ID = r.BrokerId
	before.Epoch = r.BrokerEpoch
	before.Known |= BrokerEpoch
	if r.InControlledShutdown == flagSet {
		// A fenced broker shuts down at once, without this record (BrokerHeartbeatManager).
		before.inferUnfenced()
	}

	c := &BrokerChange{Before: before, After: before}
	if r.Fenced != 0 {
		c.After.Fenced = r.Fenced == flagSet
		c.Set |= Fenced
	}
	if r.InControlledShutdown == flagSet {
		c.After.InControlledShutdown = true
		c.Set |= InControlledShutdown
	}
	if len(r.LogDirs) > 0 {
		c.After.Directories = slices.Clone(r.LogDirs)
		c.Set |= Directories
	}
	if r.CordonedLogDirs != nil {
		c.After.Cordoned = slices.Clone(r.CordonedLogDirs)
		c.Set |= Cordoned
	}
	c.After.Known |= c.Set
	s.brokers[r.BrokerId] = c.After
	return Change{Broker: c}
}

// inferUnfencedBrokers notes the brokers that r shows to be unfenced. Kafka does not elect a fenced
// broker, and leaves it in an ISR only as the last member (KIP-841).
func (s *State) inferUnfencedBrokers(r *metadata.PartitionChangeRecord) {
	infer := func(id int32) {
		if broker := s.brokers[id]; !broker.Known.Has(Fenced) {
			broker.inferUnfenced()
			s.brokers[id] = broker
		}
	}

	if r.Leader >= 0 {
		infer(r.Leader)
	}
	if len(r.Isr) > 1 {
		for _, id := range r.Isr {
			infer(id)
		}
	}
}

// inferUnfenced marks b as unfenced, unless a record has stated whether it is fenced.
func (b *Broker) inferUnfenced() {
	if !b.Known.Has(Fenced) {
		b.Fenced = false
		b.Known |= Fenced
	}
}

// BrokerIDs yields the IDs of the brokers that the records have mentioned, in unspecified order.
func (s *State) BrokerIDs() iter.Seq[int32] { return maps.Keys(s.brokers) }

// Broker returns what is known about an older broker. It returns false if a record has replaced or removed
// the registration. img is the result of the records so far.
func (s *State) Broker(img *image.Image, id int32) (Broker, bool) {
	broker := s.brokers[id]
	broker.ID = id
	return broker, !s.settled[tree.AffectedPaths(img, &brokerRecord{BrokerId: id})[0]]
}
