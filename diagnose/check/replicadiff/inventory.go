package replicadiff

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Inventory extends a [Comparison] with the replicas that a log directory does not serve.
type Inventory struct {
	Comparison

	// Missing are the partitions that the metadata assigns to the directory, but that none
	// of the broker's known directories has.
	Missing []string
	// Orphans are the replica directories that the broker has set aside.
	Orphans []Orphan
}

// Orphan is the directory of a replica that the broker does not serve.
type Orphan struct {
	Name      string
	Partition string // TOPIC-PARTITION
	Kind      string // "stray", "delete" or "future"
	Bytes     int64
	TopicID   clusterid.ID // set only for a stray replica
}

// TakeInventories is like [Compare] for each of a broker's known directories, but also lists the
// missing and inactive replicas. The inventory of a directory that [CheckComparable] rejects is
// empty. The replicas of the diskless topics, whose names must be sorted, are never missing.
func TakeInventories(dirs []*facts.Directory, metadata *image.Image, diskless ...string) []Inventory {
	index := facts.NewReplicaIndex(dirs)
	missing := findMissing(dirs, index, metadata, diskless)

	inventories := make([]Inventory, len(dirs))
	for i, dir := range dirs {
		if comparison, err := Compare(dir, metadata, index); err == nil {
			inventories[i] = Inventory{Comparison: comparison, Missing: missing[dir], Orphans: findOrphans(dir)}
		}
	}
	return inventories
}

// findMissing returns the value of [Inventory.Missing] for each directory that has one.
func findMissing(
	dirs []*facts.Directory, index *facts.ReplicaIndex, state *image.Image, diskless []string,
) map[*facts.Directory][]string {
	usable := sliceutil.Filter(dirs, func(dir *facts.Directory) bool { return CheckComparable(dir) == nil })
	isOnBroker := func(placement *image.Partition) bool {
		return slices.ContainsFunc(usable, func(dir *facts.Directory) bool {
			return slices.Contains(placement.Replicas, *dir.Meta.Value.NodeID)
		})
	}

	missing := map[*facts.Directory][]string{}
	for topic, partition := range state.Topics.WithPlacement(isOnBroker) {
		// A broker serves a replica from whichever directory has it (seen on 4.3.1).
		name := metadata.PartitionName(topic.Name, partition.ID)
		if _, isDiskless := slices.BinarySearch(diskless, topic.Name); isDiskless || index.Contains(name) {
			continue
		}
		for _, dir := range usable {
			if isAssignedTo(dir, &partition, state) {
				missing[dir] = append(missing[dir], name)
			}
		}
	}
	return missing
}

// findOrphans returns the value of [Inventory.Orphans], which is never nil.
func findOrphans(dir *facts.Directory) []Orphan {
	orphans := []Orphan{}
	for _, replica := range dir.Contents.Value.Inactive {
		// A recovery keeps the old metadata log under a name that looks like a stray replica.
		if strings.HasPrefix(replica.Directory, metalog.PartitionDir) {
			continue
		}
		orphans = append(orphans, Orphan{
			Name:      replica.Directory,
			Partition: replica.Partition,
			Kind:      replica.Suffix,
			Bytes:     replica.Bytes,
			TopicID:   replica.TopicID,
		})
	}
	return orphans
}

// isAssignedTo reports whether the metadata places a replica of a partition in a directory.
func isAssignedTo(dir *facts.Directory, partition *image.Partition, metadata *image.Image) bool {
	meta := dir.Meta.Value
	index := slices.Index(partition.Replicas, *meta.NodeID)
	if index < 0 {
		return false
	}

	// Directories is parallel to Replicas.
	hasAssignment := index < len(partition.Directories) && partition.Directories[index] != clusterid.Zero
	if hasAssignment {
		return meta.DirectoryID != nil && partition.Directories[index] == *meta.DirectoryID
	}

	// A broker with a single log directory does not need to assign its replicas.
	registration := metadata.Brokers[*meta.NodeID]
	return registration != nil && len(registration.Directories) == 1
}

// OfflinePartition is a partition without a leader.
type OfflinePartition struct {
	Partition string
	InSync    []int32      // the brokers that can become leader without losing records
	Replicas  []ReplicaEnd // see [RankReplicas]
}

// FindOfflinePartitions returns the partitions without a leader that have a replica in dirs.
func FindOfflinePartitions(dirs []*facts.Directory, state *image.Image) []OfflinePartition {
	offline := []OfflinePartition{}
	for topic, partition := range state.Topics.Offline() {
		name := metadata.PartitionName(topic.Name, partition.ID)
		if ends := RankReplicas(dirs, name, partition.Replicas); len(ends) > 0 {
			offline = append(offline, OfflinePartition{Partition: name, InSync: partition.InSync(), Replicas: ends})
		}
	}
	return offline
}
