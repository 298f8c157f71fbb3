// This file corrects the brokers and log directories to which a partition is assigned. The
// best replicas are the most up-to-date ones that were found on the brokers' disks.
//
// In this file, ev.old is the state of the partition in the recovered metadata, and next
// is the new state that is being built.

package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// assignFoundReplicas makes the assignment in next include the best replicas. They are on
// other brokers or disks if the partition was moved after the end of the recovered log.
func (ev *partitionEvidence) assignFoundReplicas(next *image.Partition) {
	// A replica on an unassigned broker may be a leftover of an earlier reassignment. Its
	// broker is added only if no assigned replica is as good, or if the metadata is outdated.
	assignmentLacksBest := ev.hasData() && !slices.ContainsFunc(ev.old.Replicas, ev.isBest)
	mayAddBrokers := assignmentLacksBest || ev.isMetadataOutdated

	for _, replica := range ev.replicas {
		switch index := slices.Index(next.Replicas, replica.brokerID); {
		case index >= 0 && replica.WillBeFormatted:
			// The directory has lost its ID, and the broker will report the new one.
			next.Directories = slices.Clone(next.Directories)
			clearDirectory(next, index)
		case index >= 0:
			correctDirectory(next, index, replica.directoryID)
		case mayAddBrokers && ev.isBest(replica.brokerID):
			ev.assignBroker(next, replica.brokerID)
		}
	}
}

// assignBroker adds a broker to the assignment in next. If possible, it replaces a broker
// that no longer has the partition, so that the replication factor stays the same.
//
// The directory of the new replica is left zero, because the broker reports the directory
// when it loads the replica (KIP-858).
func (ev *partitionEvidence) assignBroker(next *image.Partition, brokerID int32) {
	// The slices are shared with the metadata, which must not change.
	next.Replicas = slices.Clone(next.Replicas)
	next.Directories = slices.Clone(next.Directories)

	index := slices.IndexFunc(next.Replicas, func(id int32) bool { return ev.stateOf(id) == replicaAbsent })
	if index >= 0 {
		replaceReplica(next, index, brokerID)
		return
	}
	next.Replicas = append(next.Replicas, brokerID)
	next.Directories = append(next.Directories, clusterid.Zero)
	clearDirectory(next, len(next.Replicas)-1)
}

// replaceReplica assigns partition.Replicas[index] to another broker, and removes the
// former broker from any reassignment in progress.
func replaceReplica(partition *image.Partition, index int, brokerID int32) {
	replaced := partition.Replicas[index]
	isKept := func(id int32) bool { return id != replaced }
	partition.Adding = sliceutil.Filter(partition.Adding, isKept)
	partition.Removing = sliceutil.Filter(partition.Removing, isKept)

	partition.Replicas[index] = brokerID
	clearDirectory(partition, index)
}

// clearDirectory zeroes the directory of partition.Replicas[index], if there is an entry
// for it. The metadata does not always list one directory for each replica.
func clearDirectory(partition *image.Partition, index int) {
	if index < len(partition.Directories) {
		partition.Directories[index] = clusterid.Zero
	}
}

// clearLostDirectories lets the brokers that lost their replica lead the partition from a new disk.
//
// The controller elects a leader when a broker is unfenced, and skips a replica whose recorded
// directory the broker no longer has. If the broker reports its new directory only afterward, the
// partition stays offline (observed on 4.3.1).
func (ev *partitionEvidence) clearLostDirectories(next *image.Partition) {
	next.Directories = slices.Clone(next.Directories) // shared with the metadata
	for index, id := range next.Replicas {
		if ev.stateOf(id) == replicaLost {
			clearDirectory(next, index)
		}
	}
}

// correctDirectory records the directory in which partition.Replicas[index] was found. The
// controller does not elect a replica whose recorded directory the broker no longer has.
func correctDirectory(partition *image.Partition, index int, actual clusterid.ID) {
	if index >= len(partition.Directories) || actual == clusterid.Zero {
		return
	}

	recorded := partition.Directories[index]
	isPlaceholder := recorded == clusterid.Zero || recorded == clusterid.One
	if recorded != actual && !isPlaceholder {
		partition.Directories = slices.Clone(partition.Directories)
		partition.Directories[index] = actual
	}
}
