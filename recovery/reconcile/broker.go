package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
)

// broker is what the [Input] shows about one broker. The zero value is a surviving broker
// without an inventory.
type broker struct {
	// isDead is true if the broker is permanently lost.
	isDead bool
	// isInventoried is true if the inventory covers all of the broker's surviving disks.
	isInventoried bool

	// isRunning and isStopped give the state of the broker when its inventory was taken.
	// Both are false if there is no inventory.
	isRunning bool
	isStopped bool

	// willRestart is true if the broker is stopped, or will be stopped for the recovery.
	// Such a broker must register again before it can become leader.
	willRestart bool
}

// describeBrokers combines the registrations, the inventories and the list of dead nodes.
func describeBrokers(in *Input) map[int32]*broker {
	brokers := map[int32]*broker{}
	for id := range in.Metadata.Brokers {
		brokers[id] = &broker{}
	}
	getOrAdd := func(id int32) *broker {
		if brokers[id] == nil {
			brokers[id] = &broker{}
		}
		return brokers[id]
	}

	for _, inventory := range in.Inventories {
		b := getOrAdd(inventory.BrokerID)
		b.isRunning = inventory.Running
		b.isStopped = !inventory.Running
		b.willRestart = b.isStopped
		b.isInventoried = isInventoryComplete(in, &inventory)
	}

	for _, id := range in.RestartingBrokers {
		getOrAdd(id).willRestart = true
	}
	for _, id := range in.DeadNodes {
		getOrAdd(id).isDead = true
	}
	return brokers
}

// isInventoryComplete reports whether all directories in an inventory could be read, and
// each other directory that the broker has registered is known to be lost. The broker's
// configuration is no evidence of that: a directory that was removed from log.dirs can still
// have the longest replicas.
func isInventoryComplete(in *Input, inventory *Inventory) bool {
	var inventoried []clusterid.ID
	for _, dir := range inventory.Directories {
		if !dir.Contents.Known() {
			return false
		}
		if id := dir.Meta.Value.DirectoryID; id != nil {
			inventoried = append(inventoried, *id)
		}
	}

	registration := in.Metadata.Brokers[inventory.BrokerID]
	if registration == nil || len(registration.Directories) == 0 {
		// Brokers register their directories only from metadata.version 3.7-IV2 on (KIP-858).
		// Without that list, only a backup can reveal a missing directory.
		return len(inventory.Directories) >= inventory.ExpectedDirectoryCount
	}
	for _, id := range registration.Directories {
		if !slices.Contains(inventoried, id) && !slices.Contains(in.DeadDirectories, id) {
			return false
		}
	}
	return true
}
