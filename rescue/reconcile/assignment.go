// This file corrects the brokers and log directories to which a partition is assigned. The
// best replicas are the most up-to-date ones that were found on the brokers' disks.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// unassignedDirectory is Kafka's DirectoryId.UNASSIGNED, the UUID whose last byte is 1.
var unassignedDirectory = clusterid.ID{15: 1}

// assignFoundReplicas makes the assignment in next include the best replicas. They are on
// other brokers or disks if the partition was moved after the end of the recovered log.
func (pc *partitionCase) assignFoundReplicas(next *image.Partition) {
	// An unassigned replica may be a leftover of an earlier reassignment. It is not needed
	// if an assigned replica is as good, unless the assignment itself is outdated.
	lacksBestReplica := pc.hasData() && !slices.ContainsFunc(pc.old.Replicas, pc.isBest)
	needsUnassigned := lacksBestReplica || pc.isOutdated

	for _, replica := range pc.replicas {
		if index := slices.Index(next.Replicas, replica.brokerID); index >= 0 {
			correctDirectory(next, index, replica.directoryID)
		} else if needsUnassigned && pc.isBest(replica.brokerID) {
			pc.assignBroker(next, replica.brokerID)
		}
	}
}

// assignBroker adds a broker to the assignment in next. If possible, it replaces a broker
// that no longer has the partition, so that the replication factor stays the same.
//
// The directory of the new replica is left zero, because the broker reports the directory
// when it loads the replica (KIP-858).
func (pc *partitionCase) assignBroker(next *image.Partition, brokerID int32) {
	// The slices are shared with the metadata, which must not change.
	next.Replicas = slices.Clone(next.Replicas)
	next.Directories = slices.Clone(next.Directories)

	index := slices.IndexFunc(next.Replicas, func(id int32) bool { return pc.stateOf(id) == replicaAbsent })
	if index >= 0 {
		replaced := next.Replicas[index]
		isKept := func(id int32) bool { return id != replaced }
		next.Adding = filter(next.Adding, isKept)
		next.Removing = filter(next.Removing, isKept)
		next.Replicas[index] = brokerID
	} else {
		index = len(next.Replicas)
		next.Replicas = append(next.Replicas, brokerID)
		next.Directories = append(next.Directories, clusterid.Zero)
	}

	// The metadata can have fewer directories than replicas.
	if index < len(next.Directories) {
		next.Directories[index] = clusterid.Zero
	}
}

// correctDirectory records the directory in which partition.Replicas[index] was found. The
// controller does not elect a replica whose recorded directory the broker no longer has.
func correctDirectory(partition *image.Partition, index int, actual clusterid.ID) {
	if index >= len(partition.Directories) || actual == clusterid.Zero {
		return
	}

	recorded := partition.Directories[index]
	isPlaceholder := recorded == clusterid.Zero || recorded == unassignedDirectory
	if recorded != actual && !isPlaceholder {
		partition.Directories = slices.Clone(partition.Directories)
		partition.Directories[index] = actual
	}
}
