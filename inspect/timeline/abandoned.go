package timeline

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// An AbandonedReplica was the last in-sync replica of its partition, in a log directory that the
// broker's previous registration had and its next one lacked. The broker then reported the replica
// in another directory. Unless an operator had copied the files there, that replica was empty.
type AbandonedReplica struct {
	Time      image.Timestamp `json:"time"`
	Broker    int32           `json:"nodeId"`
	Directory metadata.UUID   `json:"directoryId"`
	TopicID   metadata.UUID   `json:"topicId"`
	Partition int32           `json:"partition"`

	// FirstNewEpoch is the lowest leader epoch in which the restarted broker can have led the partition.
	// A log that has an earlier epoch was not empty.
	FirstNewEpoch int32 `json:"firstNewEpoch,omitempty"`
	// IsKept is true if the log shows that the new directory has the old files. A caller that finds an
	// earlier epoch on the running leader can also set it.
	IsKept bool `json:"isKept,omitempty"`
}

// maxRegistrationDelayMillis is the default of initial.broker.registration.timeout.ms.
const maxRegistrationDelayMillis = 60_000

// An abandonmentFinder compares the moves of replicas with their brokers' registrations. A broker
// can report a recreated replica before it registers (seen on 4.3.1) or afterwards (seen on 3.9.2).
type abandonmentFinder struct {
	found   []AbandonedReplica
	pending map[int32][]pendingMove // by broker, until its next registration
	owners  map[metadata.UUID]int32 // the broker of each directory in an earlier registration
}

type pendingMove struct {
	AbandonedReplica
	wasFenced      bool
	isNewDirectory bool // no earlier registration has the directory to which the replica has moved
}

func newAbandonmentFinder() *abandonmentFinder {
	return &abandonmentFinder{pending: map[int32][]pendingMove{}, owners: map[metadata.UUID]int32{}}
}

// observeReplaced records the directories of a registration that is being replaced or changed.
func (f *abandonmentFinder) observeReplaced(old *image.Broker) {
	for _, id := range old.Directories {
		f.owners[id] = old.ID
	}
}

// observeMove records that a replica has left its directory for the directory to. broker may be nil.
func (f *abandonmentFinder) observeMove(
	replica AbandonedReplica, to metadata.UUID, before *image.Partition, broker *image.Broker,
) {
	if broker == nil || !slices.Equal(before.Candidates(), []int32{broker.ID}) {
		return
	}

	// A process that has not registered yet, or is still fenced, has not been the leader.
	replica.FirstNewEpoch = before.LeaderEpoch + 1
	if lacksDirectory(broker, replica.Directory) {
		if !broker.Fenced {
			replica.FirstNewEpoch = before.LeaderEpoch
		}

		// A second process with the same node ID cannot register, but can still assign the replicas
		// to its own directory. The registered broker then assigns them back (seen on 4.3.1).
		if owner, isKnown := f.owners[replica.Directory]; isKnown && owner == broker.ID {
			_, isOldDirectory := f.owners[to]
			replica.IsKept = !isOldDirectory && wasShutDownCleanly(before, broker)
			f.found = append(f.found, replica)
		}
		return
	}
	f.pending[broker.ID] = append(f.pending[broker.ID], pendingMove{
		AbandonedReplica: replica,
		wasFenced:        broker.Fenced,
		isNewDirectory:   lacksDirectory(broker, to),
	})
}

// observeRegistration settles the pending moves of a broker. old is the previous registration, or nil.
// now is in Unix milliseconds.
func (f *abandonmentFinder) observeRegistration(state *image.Image, old, broker *image.Broker, now int64) {
	if old != nil {
		f.observeReplaced(old)
	}
	for _, move := range f.pending[broker.ID] {
		// After a crash, the new process can start before the old one is fenced.
		isByNewProcess := move.wasFenced || now-int64(move.Time) <= maxRegistrationDelayMillis
		if isByNewProcess && lacksDirectory(broker, move.Directory) {
			partition, _ := state.Topics.ByID(move.TopicID).Partition(move.Partition)
			move.IsKept = move.isNewDirectory && wasShutDownCleanly(&partition, broker)
			f.found = append(f.found, move.AbandonedReplica)
		}
	}
	delete(f.pending, broker.ID)
}

// observeChange discards the pending moves of a broker whose registered process is still running,
// because that process had both directories.
func (f *abandonmentFinder) observeChange(old, broker *image.Broker) {
	f.observeReplaced(old)
	if !broker.Fenced {
		delete(f.pending, broker.ID)
	}
}

// wasShutDownCleanly reports whether a broker has remained an eligible leader after a registration. That
// requires the marker of a clean shutdown in each of its directories (KIP-966), which an empty disk lacks.
func wasShutDownCleanly(partition *image.Partition, broker *image.Broker) bool {
	return slices.Contains(partition.ELR, broker.ID)
}

func lacksDirectory(broker *image.Broker, id metadata.UUID) bool {
	return len(broker.Directories) > 0 && !slices.Contains(broker.Directories, id)
}
