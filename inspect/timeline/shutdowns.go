package timeline

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Shutdown is the beginning of a broker's controlled shutdown. Kafka does not record the
// controlled shutdown of a broker that leads no partitions.
type Shutdown struct {
	Node   int32           `json:"nodeId"`
	Offset int64           `json:"offset"`
	Time   image.Timestamp `json:"time"`

	// IsUpperBound is true if only a snapshot shows the shutdown. Offset and Time are then the snapshot's.
	IsUpperBound bool `json:"upperBound,omitempty"`
}

// observeShutdown adds event to r.Shutdowns if it begins a shutdown. It does not retain the event.
func (r *Recent) observeShutdown(event *Event) {
	if event.Kind != BrokerShutdown {
		return
	}
	for _, node := range event.Nodes {
		r.putShutdown(Shutdown{Node: node, Offset: event.Offset, Time: image.Timestamp(event.Time)})
	}
}

// putShutdown makes shutdown the last one of its broker.
func (r *Recent) putShutdown(shutdown Shutdown) {
	r.Shutdowns = slices.DeleteFunc(r.Shutdowns, func(old Shutdown) bool { return old.Node == shutdown.Node })
	r.Shutdowns = append(r.Shutdowns, shutdown)
	slices.SortFunc(r.Shutdowns, func(a, b Shutdown) int { return cmp.Compare(a.Node, b.Node) })
}

// ShutdownOf returns the controlled shutdown of the process that has a registration, or false if
// none was found. A broker's epoch is the first offset of the batch that registered it, so a shutdown
// at a lower offset belongs to an earlier process.
func (r *Recent) ShutdownOf(broker *image.Broker) (Shutdown, bool) {
	for _, shutdown := range r.Shutdowns {
		if shutdown.Node == broker.ID && shutdown.Offset >= broker.Epoch {
			return shutdown, true
		}
	}
	return Shutdown{}, false
}

// AddOlderShutdowns adds the shutdowns that state shows, but that precede the records from which r
// was derived. state is the state at the end of log.
//
// This may replay the whole log. It therefore ignores brokers without replicas, which often stay
// registered long after they were removed.
func (r *Recent) AddOlderShutdowns(log *metalog.Log, state *image.Image) error {
	options := DefaultOptions()
	options.Kinds = []Kind{BrokerShutdown}
	options.hasExactKinds = true
	options.From = state.Provenance.Offset

	var missing []*image.Broker
	for _, broker := range state.Brokers {
		if _, isFound := r.ShutdownOf(broker); !isFound && broker.InControlledShutdown &&
			state.Topics.HasReplicaOn(broker.ID) {
			missing = append(missing, broker)
			options.From = min(options.From, broker.Epoch)
		}
	}
	if len(missing) == 0 {
		return nil
	}

	timeline, err := Read([]*metalog.Log{log}, options)
	if err != nil {
		return err
	}
	for event, err := range timeline.undescribedEvents() {
		if err != nil {
			return err
		}
		r.observeShutdown(event)
	}

	// In a damaged log, the record may be among those that could not be read.
	if timeline.Damaged {
		return nil
	}
	for _, broker := range missing {
		if _, isFound := r.ShutdownOf(broker); isFound {
			continue
		}
		bound, isKnown, err := boundOfDeletedShutdown(log, broker)
		if err != nil {
			return err
		}
		if isKnown {
			r.putShutdown(bound)
		}
	}
	return nil
}

// boundOfDeletedShutdown dates a shutdown whose record is no longer in the log, by the oldest
// snapshot that covers all deleted records.
func boundOfDeletedShutdown(log *metalog.Log, broker *image.Broker) (bound Shutdown, isKnown bool, err error) {
	for _, snapshot := range log.Snapshots {
		coversDeletedRecords := len(log.Segments) == 0 || snapshot.Offset >= log.Segments[0].Offset
		if !coversDeletedRecords || snapshot.Offset <= broker.Epoch {
			continue
		}
		millis, err := log.SnapshotTime(snapshot)
		bound = Shutdown{Node: broker.ID, Offset: snapshot.Offset, Time: image.Timestamp(millis), IsUpperBound: true}
		return bound, err == nil && millis > 0, err
	}
	return Shutdown{}, false, nil
}
