package facts

import (
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Replica is the directory of one partition in a broker's log directory.
type Replica struct {
	Name      string `json:"topicPartition"` // TOPIC-PARTITION, the name of the directory
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`

	// TopicID is read from partition.metadata. It is zero if that file is missing or corrupt.
	TopicID clusterid.ID `json:"topicId,omitzero"`

	// FirstSegmentOffset is the base offset of the first segment on the disk. The log start
	// offset can be higher, or lower if the partition has remote data.
	FirstSegmentOffset int64 `json:"firstSegmentOffset,omitempty"`
	// EndOffset is the offset of the next record that the broker would append.
	EndOffset int64 `json:"endOffset,omitempty"`
	// TrailingGap is the number of offsets between the last record batch and EndOffset. It
	// is 0 unless the segment before an empty active segment has lost its end.
	TrailingGap int64 `json:"trailingGap,omitempty"`
	// HasTornTail is true if the log ends in an incomplete or corrupt batch, which Kafka's log
	// recovery will remove. Only [ondisk.ValidateUnflushed] sets it.
	HasTornTail bool `json:"hasTornTail,omitempty"`
	// HasRecords is false if the replica has no record batch at all.
	HasRecords bool `json:"hasRecords,omitempty"`
	// HasNoSegment is true if the directory does not even have an empty segment.
	HasNoSegment bool `json:"hasNoSegment,omitempty"`
	// HasNoIndex is true if the directory has no offset index.
	HasNoIndex bool `json:"hasNoIndex,omitempty"`
	// LastBatchEpoch is the leader epoch of the last record batch, if HasRecords is true.
	LastBatchEpoch int32 `json:"lastBatchEpoch,omitempty"`
	// LatestEpoch is the latest epoch in leader-epoch-checkpoint, or 0 if there is none.
	LatestEpoch int32 `json:"latestEpoch,omitempty"`
	// Epochs is the content of leader-epoch-checkpoint, in ascending order.
	Epochs []metalog.EpochStart `json:"epochs,omitempty"`
	// LacksEpochFile is true if leader-epoch-checkpoint does not exist, and HasEmptyEpochFile
	// if it is valid but has no entries. A corrupt or unreadable file is a [BadFile] instead.
	LacksEpochFile    bool `json:"lacksEpochFile,omitempty"`
	HasEmptyEpochFile bool `json:"hasEmptyEpochFile,omitempty"`

	// Checkpoint is zero if the checkpoint files of the log directory do not list the partition.
	Checkpoint

	// Bytes is the total size of the segments, and OldestTime is the timestamp of the first
	// batch in Unix milliseconds. Only [ondisk.ExamineStopped] sets them. If Bytes is 0
	// although the replica has records, both are unknown.
	Bytes      int64 `json:"size,omitempty"`
	OldestTime int64 `json:"oldestMs,omitempty"`

	// UntrimmedSegment is the name, without its extension, of the last segment if its
	// time index ends in zeros although the broker was shut down cleanly.
	UntrimmedSegment string `json:"untrimmedSegment,omitempty"`
}

// LacksEpochs reports whether the replica has held records, but its leader-epoch-checkpoint
// is missing, corrupt or wrongly empty.
func (r *Replica) LacksEpochs() bool {
	// A follower clears the file when it catches up with a partition that has no records.
	mayBeEmpty := r.EndOffset == 0 || (r.HasEmptyEpochFile && !r.HasRecords)
	return len(r.Epochs) == 0 && !mayBeEmpty
}

// HasStandardName reports whether Kafka would have given the directory its name. Kafka also loads
// orders-01, for example, as partition 1.
func (r *Replica) HasStandardName() bool {
	number := r.Name[strings.LastIndexByte(r.Name, '-')+1:]
	return number == "0" || (number != "" && number[0] != '0' && number[0] != '+')
}

// The files in a replica's directory.
const (
	LeaderEpochFile  = "leader-epoch-checkpoint" // has [Replica.Epochs]
	TopicIDFile      = "partition.metadata"      // has [Replica.TopicID]
	SegmentExtension = ".log"
)

// IsStandardSegment reports whether a file is a segment with the name that Kafka would give it.
func IsStandardSegment(name metalog.Name) bool {
	const standardLength = len("00000000000000000000.log")
	return name.Kind == metalog.Segment && len(name.Base) == standardLength
}
