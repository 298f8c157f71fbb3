package compat

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

// This file prints the records of __remote_log_metadata (tiered storage), for which
// kafka-dump-log uses the Java toString methods instead of JSON.

// The names of the record types in the topic.
const (
	remoteSegmentType         = "RemoteLogSegmentMetadata"
	remoteSegmentUpdateType   = "RemoteLogSegmentMetadataUpdate"
	remotePartitionDeleteType = "RemotePartitionDeleteMetadata"
)

// remoteMetadata is the union of the fields of all record types in the topic. It is decoded
// from the JSON form of a record's value.
type remoteMetadata struct {
	RemoteLogSegmentID         remoteSegmentID
	TopicIDPartition           topicIDPartition
	SegmentID                  string
	StartOffset                int64
	EndOffset                  int64
	SegmentSizeInBytes         int64
	BrokerID                   int64
	MaxTimestampMs             int64
	EventTimestampMs           int64
	SegmentLeaderEpochs        []struct{ LeaderEpoch, Offset int64 }
	CustomMetadata             []byte
	RemoteLogSegmentState      uint8
	RemotePartitionDeleteState uint8
	TxnIndexEmpty              bool
}

// remoteSegmentID identifies a segment in remote storage.
type remoteSegmentID struct {
	TopicIDPartition topicIDPartition
	ID               string
}

// String matches Kafka's RemoteLogSegmentId.toString.
func (id remoteSegmentID) String() string {
	return fmt.Sprintf("RemoteLogSegmentId{topicIdPartition=%s, id=%s}", id.TopicIDPartition, id.ID)
}

// topicIDPartition identifies a partition by the name and the ID of its topic.
type topicIDPartition struct {
	Name      string
	ID        string
	Partition int32
}

// String matches Kafka's TopicIdPartition.toString.
func (t topicIDPartition) String() string {
	return fmt.Sprintf("%s:%s-%d", t.ID, t.Name, t.Partition)
}

// The names of Kafka's RemoteLogSegmentState and RemotePartitionDeleteState, by ID.
var (
	segmentStates = []string{
		"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_STARTED", "DELETE_SEGMENT_FINISHED",
	}
	partitionStates = []string{"DELETE_PARTITION_MARKED", "DELETE_PARTITION_STARTED", "DELETE_PARTITION_FINISHED"}
)

// appendRemoteMetadata appends the result of the toString method of rec to dst. After an error,
// such as for an unknown state, dst is unchanged.
func appendRemoteMetadata(dst []byte, rec *coordinator.Record) ([]byte, error) {
	var m remoteMetadata
	if err := json.Unmarshal(rec.Value, &m); err != nil {
		return dst, err
	}
	state, err := m.stateName(rec.Type.Name)
	if err != nil {
		return dst, err
	}
	custom := "Optional.empty"
	if m.CustomMetadata != nil {
		custom = fmt.Sprintf("Optional[CustomMetadata{%d bytes}]", len(m.CustomMetadata))
	}

	switch rec.Type.Name {
	case remoteSegmentType:
		dst = fmt.Appendf(dst, "RemoteLogSegmentMetadata{remoteLogSegmentId=%s, startOffset=%d, endOffset=%d, "+
			"brokerId=%d, maxTimestampMs=%d, eventTimestampMs=%d, segmentLeaderEpochs={%s}, "+
			"segmentSizeInBytes=%d, customMetadata=%s, state=%s, txnIdxEmpty=%t}",
			m.RemoteLogSegmentID, m.StartOffset, m.EndOffset,
			m.BrokerID, m.MaxTimestampMs, m.EventTimestampMs, m.formatLeaderEpochs(),
			m.SegmentSizeInBytes, custom, state, m.TxnIndexEmpty)
	case remoteSegmentUpdateType:
		dst = fmt.Appendf(dst, "RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=%s, customMetadata=%s, state=%s, "+
			"eventTimestampMs=%d, brokerId=%d}",
			m.RemoteLogSegmentID, custom, state, m.EventTimestampMs, m.BrokerID)
	case remotePartitionDeleteType:
		dst = fmt.Appendf(dst,
			"RemotePartitionDeleteMetadata{topicPartition=%s, state=%s, eventTimestampMs=%d, brokerId=%d}",
			m.TopicIDPartition, state, m.EventTimestampMs, m.BrokerID)
	default: // RemoteLogSegmentMetadataSnapshot, the only other type in the topic
		dst = fmt.Appendf(dst, "RemoteLogSegmentMetadataSnapshot{segmentId=%s, startOffset=%d, endOffset=%d, "+
			"maxTimestampMs=%d, segmentLeaderEpochs={%s}, "+
			"segmentSizeInBytes=%d, customMetadata=%s, state=%s, txnIdxEmpty=%t}",
			m.SegmentID, m.StartOffset, m.EndOffset,
			m.MaxTimestampMs, m.formatLeaderEpochs(),
			m.SegmentSizeInBytes, custom, state, m.TxnIndexEmpty)
	}
	return dst, nil
}

// stateName returns the name of the state that a record of the given type announces.
func (m *remoteMetadata) stateName(recordType string) (string, error) {
	names := segmentStates
	id := m.RemoteLogSegmentState
	if recordType == remotePartitionDeleteType {
		names = partitionStates
		id = m.RemotePartitionDeleteState
	}
	if int(id) >= len(names) {
		return "", fmt.Errorf("state %d is not known", id)
	}
	return names[id], nil
}

// formatLeaderEpochs returns the segment's EPOCH=START_OFFSET pairs, sorted by epoch.
func (m *remoteMetadata) formatLeaderEpochs() string {
	// As in a Java map, the last entry for an epoch wins.
	startOffsets := map[int64]int64{}
	for _, entry := range m.SegmentLeaderEpochs {
		startOffsets[entry.LeaderEpoch] = entry.Offset
	}

	var pairs []string
	for _, epoch := range sliceutil.SortedKeys(startOffsets) {
		pairs = append(pairs, fmt.Sprintf("%d=%d", epoch, startOffsets[epoch]))
	}
	return strings.Join(pairs, ", ")
}
