package reconcile

import (
	"cmp"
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
	brokerID  int32
	id        clusterid.ID // zero if the directory has no ID
	isRunning bool
}

// examinedDirectories returns the readable directories in the inventories that are not dead.
func examinedDirectories(in *Input) []examinedDirectory {
	var examined []examinedDirectory
	for _, inventory := range in.Inventories {
		for _, dir := range inventory.Directories {
			one := examinedDirectory{Directory: dir, brokerID: inventory.BrokerID, isRunning: inventory.Running}
			if id := dir.Meta.Value.DirectoryID; id != nil {
				one.id = *id
			}
			if dir.Contents.Known() && !slices.Contains(in.DeadDirectories, one.id) {
				examined = append(examined, one)
			}
		}
	}
	return examined
}

// checkTopicIDs refuses a replica that has no topic ID but has more records than every
// identified replica. Kafka would not serve it, so the plan would lose those records.
func (c *cluster) checkTopicIDs() error {
	for _, dir := range c.directories {
		for _, replica := range dir.Contents.Value.Replicas {
			if replica.TopicID != clusterid.Zero || !replica.HasRecords || dir.isRunning {
				continue
			}

			topic := c.in.Metadata.Topics.ByName(replica.Topic)
			if topic == nil && c.in.MetadataIsComplete || c.hasReplicaAsLongAs(replica) {
				continue
			}

			hint := "copy partition.metadata from another partition of the same topic into that directory"
			if topic != nil {
				hint = fmt.Sprintf(`write the lines "version: 0" and "topic_id: %s" to its partition.metadata`, topic.ID)
			}
			return fault.New(fault.Conflict,
				hint+", or move the directory away if you do not need its records; then create the plan again",
				"%s on broker %d has records that no other replica has, but its partition.metadata is missing or corrupt",
				path.Join(dir.Path, replica.Name), dir.brokerID)
		}
	}
	return nil
}

// hasReplicaAsLongAs reports whether a replica with a topic ID has the same name as
// unidentified, and is at least as up to date.
func (c *cluster) hasReplicaAsLongAs(unidentified *collect.Replica) bool {
	for _, dir := range c.directories {
		replicas := dir.Contents.Value.Replicas
		index, exists := slices.BinarySearchFunc(replicas, unidentified.Name, func(replica *collect.Replica, name string) int {
			return cmp.Compare(replica.Name, name)
		})
		if !exists || replicas[index].TopicID == clusterid.Zero {
			continue
		}
		if PositionOf(replicas[index]).Compare(PositionOf(unidentified)) >= 0 {
			return true
		}
	}
	return false
}

// partitionsSetAside returns the partitions that have a stray directory, or a future directory
// that is the broker's only copy. The names are sorted.
func (c *cluster) partitionsSetAside() []string {
	names := map[string]bool{}
	for _, dir := range c.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			isOnlyCopy := inactive.Suffix == "future" && !c.hasActiveReplica(dir.brokerID, inactive.Partition)
			if inactive.Suffix == "stray" || isOnlyCopy {
				names[inactive.Partition] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func (c *cluster) hasActiveReplica(brokerID int32, name string) bool {
	hasName := func(replica *collect.Replica) bool { return replica.Name == name }
	return slices.ContainsFunc(c.directories, func(dir examinedDirectory) bool {
		return dir.brokerID == brokerID && slices.ContainsFunc(dir.Contents.Value.Replicas, hasName)
	})
}

// brokersDeleting returns the brokers that have marked a partition of a topic for deletion.
// Kafka does that both when a topic is deleted and when a replica is reassigned.
func (c *cluster) brokersDeleting(topic string, numbers []int32) []int32 {
	names := map[string]bool{}
	for _, number := range numbers {
		names[fmt.Sprintf("%s-%d", topic, number)] = true
	}

	brokers := map[int32]bool{}
	for _, dir := range c.directories {
		for _, inactive := range dir.Contents.Value.Inactive {
			if inactive.Suffix == "delete" && names[inactive.Partition] {
				brokers[dir.brokerID] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(brokers))
}
