package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Input is the recovered metadata and what is known about the brokers' disks.
type Input struct {
	// Metadata is the state at the end of the recovered metadata log.
	Metadata *image.Image
	// MetadataIsComplete is true if the logs of the surviving voters show that Metadata has
	// every committed record. The disks can refute that; see [Result.MetadataIsComplete].
	MetadataIsComplete bool

	// FindDeletedTopics returns those of the given topics that some metadata log shows to have been
	// deleted. It receives the topics that are on the disks but not in Metadata. It may be nil.
	FindDeletedTopics func(unknown map[clusterid.ID]bool) (map[clusterid.ID]bool, error)

	// RetainsAllRecords reports whether the retention on a stopped broker is known to keep even the
	// oldest record of a replica. It may be nil.
	RetainsAllRecords func(brokerID int32, replica *facts.Replica) bool

	// TieredTopics are the names of topics that the operator has declared to be tiered.
	TieredTopics []string

	// LastToLeaveISR maps a partition to the broker that most recently left its ISR because
	// of a controlled shutdown.
	LastToLeaveISR map[metadata.TopicIDPartition]int32

	// Inventories has at most one entry for each broker. A dead broker has an inventory if
	// some of its disks survived.
	Inventories []Inventory

	// ExpectedBrokers may hold replicas even if Metadata does not know them.
	ExpectedBrokers []int32

	// DeadNodes and DeadDirectories are the IDs of the nodes and log directories that are
	// permanently lost.
	DeadNodes       []int32
	DeadDirectories []clusterid.ID
	// DeadControllers are those of DeadNodes that are known not to have been brokers.
	DeadControllers []int32

	// RestartingBrokers are stopped for the recovery, because they are also controllers.
	RestartingBrokers []int32
}

// Inventory lists the replicas on one broker's disks.
type Inventory struct {
	BrokerID int32

	// Running is true if the broker was running when the inventory was taken. Its logs may
	// have grown since, so the broker is never removed from an ISR for being behind.
	Running bool

	// ExpectedDirectoryCount is the number of log directories in the broker's backup or configuration,
	// or 0. Directories has fewer if a disk is not mounted or belongs to another broker.
	ExpectedDirectoryCount int

	// Directories are the log directories that were inventoried.
	Directories []*facts.Directory
}

// unknownBrokerID is the broker ID in the inventory of unformatted directories. Callers of
// [AddDirectory] reject such directories.
const unknownBrokerID int32 = -1

// AddDirectory adds a log directory to the inventory of its broker, and returns the updated
// list. A broker counts as running if any of its directories was in use. A directory that is
// already listed is ignored.
func AddDirectory(inventories []Inventory, dir *facts.Directory, inUse bool) []Inventory {
	brokerID := unknownBrokerID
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

	isListed := slices.ContainsFunc(inventory.Directories, func(other *facts.Directory) bool {
		return other.Path == dir.Path || dir.HasSameID(other)
	})
	if !isListed {
		inventory.Directories = append(inventory.Directories, dir)
	}
	return inventories
}

// examinedDirectory is a readable log directory that is not dead.
type examinedDirectory struct {
	*facts.Directory
	brokerID    int32
	directoryID clusterid.ID // zero if the directory has no ID
	isRunning   bool         // the broker was running when the inventory was taken

	// directoryIndex is the position in the result of examinedDirectories. The replica
	// index stores this number instead of a pointer, to save memory.
	directoryIndex int
}

// examinedDirectories returns the readable directories in the inventories that are not dead.
func examinedDirectories(in *Input) []examinedDirectory {
	var examined []examinedDirectory
	for _, inventory := range in.Inventories {
		for _, dir := range inventory.Directories {
			directoryID := clusterid.Zero
			if id := dir.Meta.Value.DirectoryID; id != nil {
				directoryID = *id
			}
			if !dir.Contents.Known() || slices.Contains(in.DeadDirectories, directoryID) {
				continue
			}
			examined = append(examined, examinedDirectory{
				Directory:      dir,
				brokerID:       inventory.BrokerID,
				directoryID:    directoryID,
				isRunning:      inventory.Running,
				directoryIndex: len(examined),
			})
		}
	}
	return examined
}
