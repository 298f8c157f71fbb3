// This file answers one question: does a partition have records in remote storage? For such
// a partition, the brokers' disks hold only the newest records, and a start that is
// harmless for other partitions can make Kafka delete the older ones.

package facts

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The settings that enable tiered storage.
const (
	// RemoteStorageKey is the topic setting.
	RemoteStorageKey = "remote.storage.enable"
	// RemoteStorageSystemKey is the setting of brokers and controllers.
	RemoteStorageSystemKey = "remote.log.storage.system.enable"
)

// HasRemoteStorageEnabled reports whether the metadata, which may be nil, has
// remote.storage.enable=true for a topic. To find out whether a partition has remote data,
// use [RemoteStorage.HasData].
func HasRemoteStorageEnabled(metadata *image.Image, topic string) bool {
	if metadata == nil {
		return false
	}
	value := TopicConfigs(metadata, topic)[RemoteStorageKey]
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

// RemoteStorage combines the three kinds of evidence for remote data:
//
//   - The records of __remote_log_metadata list the remote segments. They are usually on
//     other brokers than the partition.
//   - log-start-offset-checkpoint shows which of a broker's partitions are tiered. It is
//     reliable only after a clean shutdown.
//   - The metadata has the topic's setting, but may be outdated.
type RemoteStorage struct {
	metadata *image.Image // may be nil

	listed       map[metadata.TopicIDPartition]coordinator.RemotePartition // from __remote_log_metadata
	checkpointed map[metadata.TopicIDPartition]checkpointedStart
	unclassified map[clusterid.ID]bool // see Tiering.UnclassifiedTopics

	isInUse        bool // something other than a checkpoint shows that the cluster uses tiered storage
	hasAllCatalogs bool // every partition of __remote_log_metadata was read completely
}

// checkpointedStart is a [TieredReplica] and the reliability of its checkpoint.
type checkpointedStart struct {
	TieredReplica
	isCurrent bool // the broker wrote the checkpoint at a clean shutdown
}

// NewRemoteStorage indexes the evidence in the metadata, which may be nil, and in the log
// directories of any number of brokers. It performs no I/O, and accepts spilled directories.
func NewRemoteStorage(state *image.Image, dirs []*Directory) *RemoteStorage {
	s := &RemoteStorage{
		metadata:     state,
		listed:       map[metadata.TopicIDPartition]coordinator.RemotePartition{},
		checkpointed: map[metadata.TopicIDPartition]checkpointedStart{},
		unclassified: map[clusterid.ID]bool{},
	}

	catalogs := map[int32][]SegmentCatalog{}
	for _, dir := range dirs {
		if !dir.Contents.Known() {
			continue
		}
		tiering := &dir.Contents.Value.Tiering
		s.isInUse = s.isInUse || tiering.HasIndexCache

		for _, id := range tiering.UnclassifiedTopics {
			s.unclassified[id] = true
		}
		for _, catalog := range tiering.Catalogs {
			catalogs[catalog.Partition] = append(catalogs[catalog.Partition], catalog)
		}
		for _, replica := range tiering.Replicas {
			s.addCheckpoint(checkpointedStart{TieredReplica: replica, isCurrent: dir.CleanShutdown})
		}
	}

	s.addCatalogs(catalogs)
	return s
}

// addCheckpoint keeps the most informative checkpoint of each partition: a current one, and
// among equals the one with the most records that are not on its broker's disk.
func (s *RemoteStorage) addCheckpoint(start checkpointedStart) {
	id := metadata.TopicIDPartition{TopicID: start.TopicID, Partition: start.Partition}
	other, exists := s.checkpointed[id]
	isBetter := start.isCurrent
	if start.isCurrent == other.isCurrent {
		isBetter = start.FirstSegmentOffset-start.LogStartOffset > other.FirstSegmentOffset-other.LogStartOffset
	}
	if !exists || isBetter {
		s.checkpointed[id] = start
	}
}

// addCatalogs adds the replicas of __remote_log_metadata, keyed by partition number.
func (s *RemoteStorage) addCatalogs(catalogs map[int32][]SegmentCatalog) {
	partitionCount := 0
	if s.metadata != nil {
		if topic := s.metadata.Topics.ByName(coordinator.RemoteLogTopic); topic != nil {
			partitionCount = topic.Len()
		}
	}

	completeCount := 0
	for number, replicas := range catalogs {
		partitionCount = max(partitionCount, int(number)+1)

		// A replica that is behind can list segments that have since been deleted, so it
		// counts only if no longer replica could be read completely.
		completeEnd, end := int64(-1), int64(0)
		for _, replica := range replicas {
			end = max(end, replica.EndOffset)
			if replica.IsComplete {
				completeEnd = max(completeEnd, replica.EndOffset)
			}
		}
		if completeEnd == end {
			completeCount++
		}

		for _, replica := range replicas {
			if replica.EndOffset < completeEnd {
				continue
			}
			for _, partition := range replica.Partitions {
				id := metadata.TopicIDPartition{TopicID: partition.TopicID, Partition: partition.Partition}
				s.listed[id] = partition
			}
		}
	}

	s.isInUse = s.isInUse || partitionCount > 0
	s.hasAllCatalogs = partitionCount > 0 && completeCount == partitionCount
}

// HasData returns whether a partition has records in remote storage. A partition of a tiered
// topic is assumed to have some, even if no segment is known to have been copied.
func (s *RemoteStorage) HasData(topicID clusterid.ID, partition int32) Fact[bool] {
	var topic *image.Topic
	if s.metadata != nil {
		topic = s.metadata.Topics.ByID(topicID)
	}
	id := metadata.TopicIDPartition{TopicID: topicID, Partition: partition}
	_, isListed := s.listed[id]
	start, isCheckpointed := s.checkpointed[id]

	switch {
	case isListed:
		return Observe(true)
	case start.isCurrent && start.HasRemoteOnlyRecords() && s.isInUse:
		return Observe(true)
	case topic != nil && HasRemoteStorageEnabled(s.metadata, topic.Name):
		return Assume(true, "the brokers have copied segments of the tiered topic to remote storage")
	case start.isCurrent:
		return Assume(true, "the entry in log-start-offset-checkpoint indicates tiered storage")
	case s.hasAllCatalogs:
		return Observe(false)
	case !s.isInUse:
		return Assume(false, "the cluster does not use tiered storage")
	case isCheckpointed:
		// After a crash, an ordinary partition looks the same if its first segment was
		// deleted after the last checkpoint. Overlooking remote data is the worse mistake.
		return Assume(true, "log-start-offset-checkpoint was up to date when the broker stopped")
	case topic == nil && s.unclassified[topicID]:
		return NotKnown[bool](Reason{
			Cause:   NotAvailable,
			Message: "log-start-offset-checkpoint and a part of " + coordinator.RemoteLogTopic + " are missing",
		})
	default:
		return Assume(false, "tiered storage was not enabled for the topic recently")
	}
}

// HasDiskEvidence reports whether [RemoteStorage.HasData] can be true or unknown for a topic
// that lacks the setting in the metadata.
func (s *RemoteStorage) HasDiskEvidence() bool {
	return s.isInUse || len(s.checkpointed) > 0
}

// HasUnlistedData reports whether a partition depends on remote segments that no replica of
// __remote_log_metadata lists. Kafka's default metadata manager cannot find such segments.
// The result is meaningful only after [ondisk.ReadSegmentCatalogs].
func (s *RemoteStorage) HasUnlistedData(topicID clusterid.ID, partition int32) bool {
	id := metadata.TopicIDPartition{TopicID: topicID, Partition: partition}
	start := s.checkpointed[id]
	listed, isListed := s.listed[id]
	switch {
	case !start.HasRemoteOnlyRecords() || !s.HasData(topicID, partition).Value:
		return false
	case isListed:
		return listed.EndOffset < start.FirstSegmentOffset
	default:
		// An outdated checkpoint does not show that retention has deleted all remote segments.
		return start.isCurrent || !s.hasAllCatalogs
	}
}

// ListedPartitions returns the partitions whose remote segments __remote_log_metadata lists,
// sorted by name. They include partitions that are on no disk.
func (s *RemoteStorage) ListedPartitions() []coordinator.RemotePartition {
	return slices.SortedFunc(maps.Values(s.listed), coordinator.RemotePartition.Compare)
}
