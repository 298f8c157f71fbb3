package disks

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ReplicaEnd is the position of the last record batch in one broker's replica.
type ReplicaEnd struct {
	Broker      int32 `json:"nodeId"`
	LeaderEpoch int32 `json:"leaderEpoch"` // the epoch of the last batch, or -1 if there is none
	EndOffset   int64 `json:"endOffset"`   // the offset after the last batch, or 0 if there is none
}

func (e ReplicaEnd) position() metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: e.EndOffset, Epoch: e.LeaderEpoch}
}

// String describes the replica for a message.
func (e ReplicaEnd) String() string {
	if e.EndOffset == 0 {
		return fmt.Sprintf("broker %d (empty log)", e.Broker)
	}
	return fmt.Sprintf("broker %d (last offset %d, leader epoch %d)", e.Broker, e.EndOffset-1, e.LeaderEpoch)
}

// RankReplicas returns the replicas of a partition that the given brokers have in dirs,
// with the most up-to-date replica first. Like Kafka, it compares the leader epochs and then
// the offsets. A replica that could not be read is omitted, because it may not be empty.
func RankReplicas(dirs []*collect.Directory, partition string, brokers []int32) []ReplicaEnd {
	ends := []ReplicaEnd{}
	for _, dir := range dirs {
		broker := dir.Meta.Value.NodeID
		if broker == nil || !slices.Contains(brokers, *broker) || !dir.Contents.Known() {
			continue
		}
		replica, exists := dir.Contents.Value.Replicas.Find(partition)
		if !exists || hasReadFailure(dir, partition) {
			continue
		}

		end := ReplicaEnd{Broker: *broker, LeaderEpoch: noEpoch}
		if replica.HasRecords {
			end.LeaderEpoch = replica.LastBatchEpoch
			// EndOffset lies beyond the last batch if a segment has lost its end.
			end.EndOffset = replica.EndOffset - replica.TrailingGap
		}
		ends = append(ends, end)
	}

	slices.SortStableFunc(ends, func(a, b ReplicaEnd) int { return b.position().Compare(a.position()) })
	return ends
}

// hasReadFailure reports whether the disk returned an error for a file of a partition.
func hasReadFailure(dir *collect.Directory, partition string) bool {
	partitionDir := filepath.Join(dir.Path, partition)
	return slices.ContainsFunc(dir.Contents.Value.BadFiles, func(file collect.BadFile) bool {
		isInPartition := filepath.Clean(file.Path) == partitionDir || filepath.Dir(file.Path) == partitionDir
		return file.Fault == collect.ReadFailed && isInPartition
	})
}
