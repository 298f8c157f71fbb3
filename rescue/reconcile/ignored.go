// This file covers the partition directories that cannot be compared with other replicas:
// those without a topic ID, and those that Kafka has renamed. They can hold records, so
// the recovery plan must not skip them silently.

package reconcile

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// The suffixes that Kafka gives to the directory of an inactive replica.
const (
	straySuffix  = "stray"  // the metadata does not assign the replica to the broker
	futureSuffix = "future" // the replica is being copied from another of the broker's disks
	deleteSuffix = "delete" // the replica is about to be deleted
)

// unidentifiedReplica is a replica without a topic ID.
type unidentifiedReplica struct {
	*collect.Replica
	dir *examinedDirectory
}

// checkTopicIDs returns an error if a replica without a topic ID is ahead of every replica
// that has one. Kafka would not serve that replica, so its extra records would be lost.
func (c *cluster) checkTopicIDs() error {
	bestEnds, err := c.findIdentifiedEnds()
	if err != nil {
		return err
	}

	for _, replica := range c.index.unidentified {
		topic := c.in.Metadata.Topics.ByName(replica.Topic)
		isTopicDeleted := topic == nil && c.in.MetadataIsComplete
		best := bestEnds[replica.Name]
		isRedundant := best != nil && best.Compare(PositionOf(replica.Replica)) >= 0
		if !isTopicDeleted && !isRedundant {
			return missingTopicIDError(replica, topic)
		}
	}
	return nil
}

// missingTopicIDError explains how to repair a replica without a topic ID. topic is nil if
// the metadata has no topic of the replica's name.
func missingTopicIDError(replica unidentifiedReplica, topic *image.Topic) error {
	hint := "copy partition.metadata from another partition of the same topic into that directory"
	if topic != nil {
		hint = fmt.Sprintf(`write the lines "version: 0" and "topic_id: %s" to its partition.metadata`, topic.ID)
	}
	return fault.New(fault.Conflict,
		hint+", or move the directory away if you do not need its records; then create the plan again",
		"%s on broker %d has records that no other replica has, but its partition.metadata is missing or corrupt",
		path.Join(replica.dir.Path, replica.Name), replica.dir.brokerID)
}

// findIdentifiedEnds maps the name of each unidentified replica to the end of the most
// up-to-date replica that has the same name and a topic ID, or to nil.
func (c *cluster) findIdentifiedEnds() (map[string]*Position, error) {
	if len(c.index.unidentified) == 0 {
		return nil, nil
	}
	ends := map[string]*Position{}
	for _, replica := range c.index.unidentified {
		ends[replica.Name] = nil
	}

	for _, dir := range c.index.directories {
		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for _, replica := range loaded.Contents.Value.Replicas {
			best, isWanted := ends[replica.Name]
			if !isWanted || replica.TopicID == clusterid.Zero {
				continue
			}
			if end := PositionOf(replica); best == nil || end.Compare(*best) > 0 {
				ends[replica.Name] = new(end)
			}
		}
	}
	return ends, nil
}

// partitionsSetAside returns the partitions that have a stray directory, or a future
// directory that is the broker's only copy. The names are sorted.
func (c *cluster) partitionsSetAside() ([]string, error) {
	// A future directory is not the only copy if the broker also has an active replica.
	futures := c.inactivePartitions(futureSuffix)
	for _, dir := range c.index.directories {
		if len(futures[dir.brokerID]) == 0 {
			continue
		}
		loaded, err := dir.Load()
		if err != nil {
			return nil, err
		}
		for _, replica := range loaded.Contents.Value.Replicas {
			delete(futures[dir.brokerID], replica.Name)
		}
	}

	var names []string
	for _, onlyCopies := range futures {
		names = slices.AppendSeq(names, maps.Keys(onlyCopies))
	}
	for _, strays := range c.inactivePartitions(straySuffix) {
		names = slices.AppendSeq(names, maps.Keys(strays))
	}
	slices.Sort(names)
	return slices.Compact(names), nil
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
		names[fmt.Sprintf("%s-%d", topic, number)] = true
	}

	brokers := map[int32]bool{}
	for _, dir := range c.index.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			if inactive.Suffix == deleteSuffix && names[inactive.Partition] {
				brokers[dir.brokerID] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(brokers))
}
