package facts

import (
	"maps"

	"github.com/kraftctl/kraftctl/clusterid"
)

// Checkpoint holds the offsets that a broker last recorded for a partition. Kafka syncs
// the checkpoint files but not the logs, so after a power failure HighWatermark can be
// beyond the end of the log. RecoveryPoint cannot.
type Checkpoint struct {
	// RecoveryPoint is the offset up to which the log has been flushed to disk.
	RecoveryPoint int64 `json:"recoveryPoint,omitempty"`
	// HighWatermark is the offset up to which the records were committed.
	HighWatermark int64 `json:"highWatermark,omitempty"`
}

// Contents is what a broker finds in a log directory when it loads its logs
// (kafka.log.LogManager.loadLogs).
type Contents struct {
	Replicas ReplicaList `json:"replicas,omitzero"`

	// Inactive are the replicas that are deleted, stray, or being moved from another
	// log directory.
	Inactive []InactiveReplica `json:"inactive,omitempty"`

	// UnmatchedCheckpoints are the checkpoints of the partitions that are not among Replicas,
	// keyed by TOPIC-PARTITION.
	UnmatchedCheckpoints map[string]Checkpoint `json:"checkpoints,omitempty"`

	// ForeignDirectories are the names of the subdirectories that are not partitions.
	ForeignDirectories []string `json:"foreignDirectories,omitempty"`

	BadFiles []BadFile `json:"badFiles,omitempty"`

	Tiering Tiering `json:"tiering,omitzero"`

	// CoordinatorLogs is set only by [ondisk.ExamineStopped].
	CoordinatorLogs []CoordinatorLog `json:"coordinatorLogs,omitempty"`

	// HighestProducerID is the highest producer ID that the replicas remember, or 0. Only
	// [ondisk.ExamineStopped] determines it completely.
	HighestProducerID int64 `json:"highestProducerId,omitempty"`

	// OpenTransactions are the sorted names of the replicas whose logs end inside a transaction. Only
	// [ondisk.ExamineStopped] sets it.
	OpenTransactions []string `json:"openTransactions,omitempty"`

	// spilled is set if Replicas are not in memory; see [Directory.Spill].
	spilled *spilledReplicas

	// HasInferredReplicas is true if some replicas were not read; see [collect.Needs.SkipUnchangedReplicas].
	HasInferredReplicas bool `json:"-"`
}

// SetReplicas sets Replicas and UnmatchedCheckpoints. It moves each of the checkpoints, which are
// keyed by TOPIC-PARTITION, to its replica if there is one, and so modifies both arguments.
func (c *Contents) SetReplicas(replicas []Replica, checkpoints map[string]Checkpoint) {
	for i := range replicas {
		replica := &replicas[i]
		if checkpoint, exists := checkpoints[replica.Name]; exists {
			replica.Checkpoint = checkpoint
			delete(checkpoints, replica.Name)
		}
	}
	c.Replicas = NewReplicaList(replicas...)

	// A map does not shrink, so the few remaining entries are copied.
	c.UnmatchedCheckpoints = nil
	if len(checkpoints) > 0 {
		c.UnmatchedCheckpoints = maps.Collect(maps.All(checkpoints))
	}
}

// InactiveReplica is a partition directory that a broker does not serve.
type InactiveReplica struct {
	Directory string `json:"directory"`      // the name of the directory
	Partition string `json:"topicPartition"` // TOPIC-PARTITION
	Suffix    string `json:"suffix"`         // "delete", "stray" or "future"

	// Bytes is the total size of the segments in the directory, as far as they can be listed.
	Bytes int64 `json:"size,omitempty"`

	// TopicID is read only for a stray replica. It is zero if partition.metadata is unusable.
	TopicID clusterid.ID `json:"topicId,omitzero"`
}

// BadFile is a file in a log directory that Kafka will fail to load.
type BadFile struct {
	Path  string    `json:"path"`
	Fault FileFault `json:"fault"`
	Error string    `json:"error,omitempty"`
	Topic string    `json:"topic,omitempty"` // set for the files of a partition
}

// FileFault describes what is wrong with a [BadFile]. Kafka's reaction depends on it.
type FileFault string

// The faults that a file in a log directory can have.
const (
	ReadFailed            FileFault = "read-failed"           // the disk returned an error
	CorruptCheckpoint     FileFault = "corrupt-checkpoint"    // a checkpoint file is malformed
	NonNumericLeaderEpoch FileFault = "non-numeric-epoch"     // leader-epoch-checkpoint has text for a number
	EmptyTopicIDFile      FileFault = "empty-topic-id-file"   // partition.metadata is empty
	CorruptTopicIDFile    FileFault = "corrupt-topic-id-file" // partition.metadata is malformed
	InvalidSegmentName    FileFault = "invalid-segment-name"  // a segment or index is not named after an offset
	MisnamedSegment       FileFault = "misnamed-segment"      // a file such as 5.log makes Kafka create a segment
)
