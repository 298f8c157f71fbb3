package replicadiff

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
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

// IsAheadOf reports whether e is more up to date than other. Like Kafka, it compares the leader
// epochs and then the offsets.
func (e ReplicaEnd) IsAheadOf(other ReplicaEnd) bool {
	return e.position().Compare(other.position()) > 0
}

// EndOnDisk returns the end of a replica in dir, and false if the replica could not be read. An epoch
// after the last batch does not count, because a broker can begin one after it has lost records.
func EndOnDisk(broker int32, dir *facts.Directory, replica *facts.Replica) (ReplicaEnd, bool) {
	// EndOffset lies beyond the last batch if a segment has lost its end.
	end := ReplicaEnd{Broker: broker, LeaderEpoch: noEpoch, EndOffset: replica.EndOffset - replica.TrailingGap}
	if replica.HasRecords {
		end.LeaderEpoch = replica.LastBatchEpoch
	} else if end.EndOffset > 0 && len(replica.Epochs) > 0 {
		// Retention has deleted all records, which must not make a stale replica seem to be ahead.
		end.LeaderEpoch = replica.Epochs[0].Epoch
	}
	return end, !hasReadFailure(dir, replica.Name)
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
func RankReplicas(dirs []*facts.Directory, partition string, brokers []int32) []ReplicaEnd {
	ends := []ReplicaEnd{}
	for _, dir := range dirs {
		broker := dir.Meta.Value.NodeID
		if broker == nil || !slices.Contains(brokers, *broker) || !dir.Contents.Known() {
			continue
		}
		replica, exists := dir.Contents.Value.Replicas.Find(partition)
		if !exists {
			continue
		}
		end, isKnown := EndOnDisk(*broker, dir, &replica)
		if !isKnown {
			continue
		}
		if !replica.HasRecords {
			end = ReplicaEnd{Broker: *broker, LeaderEpoch: noEpoch}
		}
		ends = append(ends, end)
	}

	slices.SortStableFunc(ends, func(a, b ReplicaEnd) int { return b.position().Compare(a.position()) })
	return ends
}

// hasReadFailure reports whether the disk returned an error for a file of a partition.
func hasReadFailure(dir *facts.Directory, partition string) bool {
	partitionDir := filepath.Join(dir.Path, partition)
	return slices.ContainsFunc(dir.Contents.Value.BadFiles, func(file facts.BadFile) bool {
		isInPartition := filepath.Clean(file.Path) == partitionDir || filepath.Dir(file.Path) == partitionDir
		return file.Fault == facts.ReadFailed && isInPartition
	})
}
