package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Input is everything that [Reconcile] decides from.
type Input struct {
	// Metadata is the state at the end of the recovered log.
	Metadata *image.Image
	// MetadataIsComplete is true if the log is certain to have every committed record.
	MetadataIsComplete bool

	// DeletedTopics are the IDs that some metadata log shows to have been deleted.
	DeletedTopics map[clusterid.ID]bool

	// LastToLeaveISR maps a partition to the broker that most recently left its ISR because
	// of a controlled shutdown.
	LastToLeaveISR map[PartitionID]int32

	// Inventories has at most one entry for each broker. A dead broker has one if some of
	// its disks survived.
	Inventories []Inventory

	DeadNodes       []int32
	DeadDirectories []clusterid.ID

	// RestartingBrokers are stopped for the recovery, because they are also controllers.
	RestartingBrokers []int32
}

// PartitionID identifies a partition.
type PartitionID struct {
	Topic  clusterid.ID
	Number int32
}

// Inventory lists the replicas on one broker's disks.
type Inventory struct {
	BrokerID int32

	// Running is true if the broker was running when the inventory was taken. Its logs may
	// have grown since, so the broker is never removed from an ISR for being behind.
	Running bool

	// HasAllDirectories is true if Directories are known to be all of the broker's log
	// directories. Otherwise, they are compared with the broker's registration.
	HasAllDirectories bool

	Directories []*collect.Directory
}

// AddDirectory adds a log directory to the inventory of its broker, and returns the updated
// list. A broker counts as running if any of its directories was in use. A directory that is
// already listed is ignored.
func AddDirectory(inventories []Inventory, dir *collect.Directory, inUse bool) []Inventory {
	brokerID := int32(-1) // an unformatted directory, which the caller rejects
	if id := dir.Meta.Value.NodeID; id != nil {
		brokerID = *id
	}

	index := slices.IndexFunc(inventories, func(inventory Inventory) bool { return inventory.BrokerID == brokerID })
	if index < 0 {
		index = len(inventories)
		inventories = append(inventories, Inventory{BrokerID: brokerID})
	}
	inventory := &inventories[index]
	inventory.Running = inventory.Running || inUse

	isListed := slices.ContainsFunc(inventory.Directories, func(other *collect.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		otherID := other.Meta.Value.DirectoryID
		hasSameID := id != nil && otherID != nil && *id == *otherID
		return hasSameID || other.Path == dir.Path
	})
	if !isListed {
		inventory.Directories = append(inventory.Directories, dir)
	}
	return inventories
}

// broker is what is known about one broker.
type broker struct {
	isDead bool
	// isInventoried is true if a replica that is not in the inventory does not exist.
	isInventoried bool
	// isRunning and isStopped are both false if there is no inventory.
	isRunning bool
	isStopped bool
	// restarts is true if the broker must register again before it can become leader.
	restarts bool

	directoryIDs []clusterid.ID // the directories in the inventory
}

// describeBrokers combines the registrations, the inventories and the list of dead nodes.
func describeBrokers(in *Input) map[int32]*broker {
	brokers := map[int32]*broker{}
	for id := range in.Metadata.Brokers {
		brokers[id] = &broker{}
	}
	get := func(id int32) *broker {
		if brokers[id] == nil {
			brokers[id] = &broker{}
		}
		return brokers[id]
	}

	for _, inventory := range in.Inventories {
		b := get(inventory.BrokerID)
		b.isRunning = inventory.Running
		b.isStopped = !inventory.Running
		b.restarts = b.isStopped

		isReadable := true
		for _, dir := range inventory.Directories {
			isReadable = isReadable && dir.Contents.Known()
			if id := dir.Meta.Value.DirectoryID; id != nil && dir.Contents.Known() {
				b.directoryIDs = append(b.directoryIDs, *id)
			}
		}
		b.isInventoried = isReadable && (inventory.HasAllDirectories || coversRegistration(in, inventory.BrokerID, b))
	}

	for _, id := range in.RestartingBrokers {
		get(id).restarts = true
	}
	for _, id := range in.DeadNodes {
		get(id).isDead = true
	}
	return brokers
}

// coversRegistration reports whether each directory that a broker has registered is either
// in its inventory or known to be lost.
func coversRegistration(in *Input, id int32, b *broker) bool {
	registration := in.Metadata.Brokers[id]
	if registration == nil {
		return true
	}
	return !slices.ContainsFunc(registration.Directories, func(dir clusterid.ID) bool {
		return !slices.Contains(b.directoryIDs, dir) && !slices.Contains(in.DeadDirectories, dir)
	})
}
