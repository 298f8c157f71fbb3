package facts

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// Tiering is the evidence of tiered storage in a log directory. It is not affected by
// [Directory.Spill]. Use [RemoteStorage] to interpret it.
type Tiering struct {
	// HasIndexCache is true if the directory contains remote-log-index-cache, which a broker
	// with tiered storage creates in its first log directory.
	HasIndexCache bool `json:"hasIndexCache,omitempty"`

	// UnclassifiedTopics is set if the directory has no usable log-start-offset-checkpoint. It
	// has the IDs of the topics whose first segments were either deleted or tiered.
	UnclassifiedTopics []clusterid.ID `json:"unclassifiedTopics,omitempty"`

	// Replicas are those that log-start-offset-checkpoint lists as only tiered ones are,
	// sorted by name.
	Replicas []TieredReplica `json:"replicas,omitempty"`

	// Catalogs has one entry for each replica of __remote_log_metadata.
	Catalogs []SegmentCatalog `json:"catalogs,omitempty"`
}

// TieredReplica is a replica whose checkpointed log start offset is not above the base offset
// of its first segment. Kafka lists an ordinary partition only if the offset is above that
// base offset (LogManager.checkpointLogStartOffsetsInDir; seen on 4.3.1 and 4.4.0).
type TieredReplica struct {
	Name               string       `json:"topicPartition"` // see [Replica.Name]
	TopicID            clusterid.ID `json:"topicId"`
	Partition          int32        `json:"partition"`
	LogStartOffset     int64        `json:"logStartOffset,omitempty"`
	FirstSegmentOffset int64        `json:"firstSegmentOffset,omitempty"`
}

// HasRemoteOnlyRecords reports whether the log begins before its first local segment.
func (r TieredReplica) HasRemoteOnlyRecords() bool {
	return r.LogStartOffset < r.FirstSegmentOffset
}

// Find returns the entry of t.Replicas for a replica in the same log directory, if there is one.
func (t *Tiering) Find(replica *Replica) (TieredReplica, bool) {
	byName := func(entry TieredReplica, name string) int { return strings.Compare(entry.Name, name) }
	index, exists := slices.BinarySearchFunc(t.Replicas, replica.Name, byName)
	if !exists {
		return TieredReplica{}, false
	}
	return t.Replicas[index], true
}

// SegmentCatalog is one replica of a partition of __remote_log_metadata. The partitions that
// it describes can be on any broker.
type SegmentCatalog struct {
	Directory string `json:"directory"` // the name of the replica's directory
	Partition int32  `json:"partition"`
	EndOffset int64  `json:"endOffset,omitempty"`

	// IsComplete is true if [ondisk.ReadSegmentCatalogs] has read and decoded every
	// record. Otherwise, Partitions may lack some entries.
	IsComplete bool `json:"isComplete,omitempty"`
	// Partitions are those that have segments in remote storage.
	Partitions []coordinator.RemotePartition `json:"partitions,omitempty"`
}

// lacksTiering reports whether c has a replica of __remote_log_metadata but no catalog, as in
// the archives of earlier versions. Such contents make tiered topics look like ordinary ones.
func (c *Contents) lacksTiering() bool {
	if len(c.Tiering.Catalogs) > 0 {
		return false
	}
	for name := range c.Replicas.Names() {
		number, hasPrefix := strings.CutPrefix(name, coordinator.RemoteLogTopic+"-")
		if hasPrefix && !strings.Contains(number, "-") {
			return true
		}
	}
	return false
}
