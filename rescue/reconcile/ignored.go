package reconcile

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file covers the partition directories that cannot be ranked: those without a topic ID,
// and those that Kafka has renamed. The plan must not skip them silently.

// examinedDirectory is a log directory whose contents count for the plan.
type examinedDirectory struct {
	*collect.Directory
	brokerID    int32
	directoryID clusterid.ID // zero if the directory has no ID
	isRunning   bool

	position int // in the list of examined directories
}

// unidentifiedReplica is a replica without a topic ID.
type unidentifiedReplica struct {
	*collect.Replica
	dir *examinedDirectory
}

// examinedDirectories returns the readable directories in the inventories that are not dead.
func examinedDirectories(in *Input) []examinedDirectory {
	var examined []examinedDirectory
	for _, inventory := range in.Inventories {
		for _, dir := range inventory.Directories {
			candidate := examinedDirectory{Directory: dir, brokerID: inventory.BrokerID, isRunning: inventory.Running}
			if id := dir.Meta.Value.DirectoryID; id != nil {
				candidate.directoryID = *id
			}
			if dir.Contents.Known() && !slices.Contains(in.DeadDirectories, candidate.directoryID) {
				candidate.position = len(examined)
				examined = append(examined, candidate)
			}
		}
	}
	return examined
}

// checkTopicIDs refuses a replica that has no topic ID but has more records than every
// identified replica. Kafka would not serve it, so the plan would lose those records.
func (c *cluster) checkTopicIDs() error {
	bestEnds, err := c.findIdentifiedEnds()
	if err != nil {
		return err
	}

	for _, replica := range c.index.unidentified {
		topic := c.in.Metadata.Topics.ByName(replica.Topic)
		best := bestEnds[replica.Name]
		isCovered := best != nil && best.Compare(PositionOf(replica.Replica)) >= 0
		if topic == nil && c.in.MetadataIsComplete || isCovered {
			continue
		}

		hint := "copy partition.metadata from another partition of the same topic into that directory"
		if topic != nil {
			hint = fmt.Sprintf(`write the lines "version: 0" and "topic_id: %s" to its partition.metadata`, topic.ID)
		}
		return fault.New(fault.Conflict,
			hint+", or move the directory away if you do not need its records; then create the plan again",
			"%s on broker %d has records that no other replica has, but its partition.metadata is missing or corrupt",
			path.Join(replica.dir.Path, replica.Name), replica.dir.brokerID)
	}
	return nil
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
			if best == nil || PositionOf(replica).Compare(*best) > 0 {
				ends[replica.Name] = new(PositionOf(replica))
			}
		}
	}
	return ends, nil
}

// partitionsSetAside returns the partitions that have a stray directory, or a future directory
// that is the broker's only copy. The names are sorted.
func (c *cluster) partitionsSetAside() ([]string, error) {
	var names []string
	futures := map[int32]map[string]bool{} // by broker
	for _, dir := range c.index.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			switch inactive.Suffix {
			case "stray":
				names = append(names, inactive.Partition)
			case "future":
				if futures[dir.brokerID] == nil {
					futures[dir.brokerID] = map[string]bool{}
				}
				futures[dir.brokerID][inactive.Partition] = true
			}
		}
	}

	// A future directory is not the only copy if the broker also has an active replica.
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

	for _, onlyCopies := range futures {
		names = slices.AppendSeq(names, maps.Keys(onlyCopies))
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// brokersDeleting returns the brokers that have marked a partition of a topic for deletion.
// Kafka does that both when a topic is deleted and when a replica is reassigned.
func (c *cluster) brokersDeleting(topic string, numbers []int32) []int32 {
	names := map[string]bool{}
	for _, number := range numbers {
		names[fmt.Sprintf("%s-%d", topic, number)] = true
	}

	brokers := map[int32]bool{}
	for _, dir := range c.index.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			if inactive.Suffix == "delete" && names[inactive.Partition] {
				brokers[dir.brokerID] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(brokers))
}
