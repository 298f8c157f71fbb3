// This file covers the partition directories that Kafka has made inactive by adding a
// suffix to their names. They are not recovered, but they can hold records, so the recovery
// plan must not skip them silently.

package reconcile

import (
	"maps"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The suffixes that Kafka gives to the directory of an inactive replica.
const (
	straySuffix  = "stray"  // the metadata does not assign the replica to the broker
	futureSuffix = "future" // the replica is being copied from another of the broker's disks
	deleteSuffix = "delete" // the replica is about to be deleted
)

// partitionsSetAside returns the partitions that have a stray directory, or a future
// directory that is the broker's only copy. The names are sorted.
func (c *cluster) partitionsSetAside() ([]string, error) {
	futures, err := c.futuresWithoutActiveReplica()
	if err != nil {
		return nil, err
	}

	setAside := map[string]bool{}
	for _, names := range futures {
		maps.Copy(setAside, names)
	}
	for _, names := range c.inactivePartitions(straySuffix) {
		maps.Copy(setAside, names)
	}
	return sliceutil.SortedKeys(setAside), nil
}

// futuresWithoutActiveReplica maps a broker ID to the set of partition names for which the
// broker has a future directory, but no active replica on any of its disks.
func (c *cluster) futuresWithoutActiveReplica() (map[int32]map[string]bool, error) {
	futures := c.inactivePartitions(futureSuffix)
	for _, dir := range c.index.directories {
		names := futures[dir.brokerID]
		if len(names) == 0 {
			continue // Avoid loading the directory again.
		}

		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for active := range loaded.Contents.Value.Replicas.Names() {
			delete(names, active)
		}
	}
	return futures, nil
}

// inactivePartitions maps a broker ID to the set of partition names for which the broker
// has a directory with the given suffix.
func (c *cluster) inactivePartitions(suffix string) map[int32]map[string]bool {
	byBroker := map[int32]map[string]bool{}
	for _, dir := range c.index.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			if inactive.Suffix != suffix {
				continue
			}
			if byBroker[dir.brokerID] == nil {
				byBroker[dir.brokerID] = map[string]bool{}
			}
			byBroker[dir.brokerID][inactive.Partition] = true
		}
	}
	return byBroker
}

// brokersDeleting returns the brokers that have marked any of the given partitions for
// deletion. Kafka does that when a topic is deleted and when a replica is reassigned.
func (c *cluster) brokersDeleting(topic string, numbers []int32) []int32 {
	names := map[string]bool{}
	for _, number := range numbers {
		names[metadata.PartitionName(topic, number)] = true
	}

	brokers := map[int32]bool{}
	for _, dir := range c.index.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			if inactive.Suffix == deleteSuffix && names[inactive.Partition] {
				brokers[dir.brokerID] = true
			}
		}
	}
	return sliceutil.SortedKeys(brokers)
}
