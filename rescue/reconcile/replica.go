package reconcile

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
)

// Position is the end of a replica's log.
type Position struct {
	// LeaderEpoch is the epoch of the last record batch, or -1 if the log has none.
	LeaderEpoch int32 `json:"leaderEpoch"`
	EndOffset   int64 `json:"endOffset"`
}

// PositionOf returns the end of a replica's log.
func PositionOf(replica *collect.Replica) Position {
	if !replica.HasRecords {
		return Position{LeaderEpoch: -1, EndOffset: replica.EndOffset}
	}
	return Position{LeaderEpoch: replica.LastBatchEpoch, EndOffset: replica.EndOffset}
}

// Compare returns a positive number if a log that ends at p is more up to date than one
// that ends at other.
func (p Position) Compare(other Position) int {
	return cmp.Or(cmp.Compare(p.LeaderEpoch, other.LeaderEpoch), cmp.Compare(p.EndOffset, other.EndOffset))
}

// foundReplica is a replica in an inventory.
type foundReplica struct {
	*collect.Replica
	brokerID    int32
	directoryID clusterid.ID // zero if the directory has no ID
	isRunning   bool

	// highWatermark is the offset up to which the broker knew the records to be committed.
	highWatermark int64
}

// indexReplicas returns the replicas in the inventories that have a topic ID.
func indexReplicas(in *Input, directories []examinedDirectory) map[PartitionID][]foundReplica {
	index := map[PartitionID][]foundReplica{}
	for _, dir := range directories {
		for _, replica := range dir.Contents.Value.Replicas {
			// A directory that was copied by hand has the topic's ID but not its name.
			topic := in.Metadata.Topics.ByID(replica.TopicID)
			if replica.TopicID == clusterid.Zero || topic != nil && topic.Name != replica.Topic {
				continue
			}
			id := PartitionID{Topic: replica.TopicID, Number: replica.Partition}
			index[id] = append(index[id], foundReplica{
				Replica:       replica,
				brokerID:      dir.brokerID,
				directoryID:   dir.id,
				isRunning:     dir.isRunning,
				highWatermark: dir.Contents.Value.Checkpoints[replica.Name].HighWatermark,
			})
		}
	}

	for id, replicas := range index {
		index[id] = rank(replicas)
	}
	return index
}

// rank sorts the replicas of one partition, best first. If a broker has the partition in
// two directories, only its better replica is kept.
func rank(replicas []foundReplica) []foundReplica {
	furthestRecord := int64(-1)
	for _, replica := range replicas {
		if replica.HasRecords {
			furthestRecord = max(furthestRecord, replica.EndOffset)
		}
	}

	// A log in which all records have expired has no epoch to compare. It is the best log
	// if it continues after every record that the other logs have.
	key := func(replica foundReplica) Position {
		position := PositionOf(replica.Replica)
		if !replica.HasRecords && replica.EndOffset > furthestRecord {
			position.LeaderEpoch = math.MaxInt32
		}
		return position
	}
	slices.SortStableFunc(replicas, func(a, b foundReplica) int {
		return cmp.Or(key(b).Compare(key(a)), cmp.Compare(a.brokerID, b.brokerID))
	})

	seen := map[int32]bool{}
	return slices.DeleteFunc(replicas, func(replica foundReplica) bool {
		isDuplicate := seen[replica.brokerID]
		seen[replica.brokerID] = true
		return isDuplicate
	})
}

// hasDiverged reports whether replica has records that best does not have. A follower
// finds the same point when it truncates its log (KIP-101, KIP-279).
func hasDiverged(replica, best *collect.Replica) bool {
	if !replica.HasRecords {
		return false
	}
	if replica.EndOffset > best.EndOffset {
		return true
	}
	if !best.HasRecords || replica.LastBatchEpoch == best.LastBatchEpoch || len(best.Epochs) == 0 {
		return false
	}

	// The best log's records of the replica's last epoch end where its next epoch starts.
	for i, epoch := range best.Epochs {
		if epoch.Epoch <= replica.LastBatchEpoch {
			continue
		}
		// Retention removes the oldest entries, so only a gap after the first entry shows
		// that the best log never had the epoch.
		skippedEpoch := i > 0 && best.Epochs[i-1].Epoch != replica.LastBatchEpoch
		expired := i > 0 && replica.EndOffset <= best.Epochs[0].Offset
		return replica.EndOffset > epoch.Offset || skippedEpoch && !expired
	}
	return false
}

// mayHaveDiverged reports whether [hasDiverged] lacks the epoch history that it needs.
func mayHaveDiverged(replica, best *collect.Replica) bool {
	return replica.HasRecords && best.HasRecords && replica.LastBatchEpoch != best.LastBatchEpoch && len(best.Epochs) == 0
}
