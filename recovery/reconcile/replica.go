package reconcile

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// noEpoch is the leader epoch of a log without records. It is below every real epoch.
const noEpoch = -1

// usualReplicationFactor is the initial capacity of a list of a partition's replicas.
const usualReplicationFactor = 3

// Position is the end of a replica's log.
type Position struct {
	// LeaderEpoch is the epoch of the last record batch, or -1 if the log has none.
	LeaderEpoch int32 `json:"leaderEpoch"`
	// EndOffset is the offset that the next record would get.
	EndOffset int64 `json:"endOffset"`
}

// PositionOf returns the end of a replica's log.
func PositionOf(replica *facts.Replica) Position {
	if !replica.HasRecords {
		return Position{LeaderEpoch: noEpoch, EndOffset: replica.EndOffset}
	}
	return Position{LeaderEpoch: replica.LastBatchEpoch, EndOffset: replica.EndOffset}
}

// Compare returns -1 if p is less up to date than other, 0 if they are equal, and +1 if p
// is more up to date. As in Kafka, the leader epoch takes precedence over the end offset.
func (p Position) Compare(other Position) int {
	if p.LeaderEpoch != other.LeaderEpoch {
		return cmp.Compare(p.LeaderEpoch, other.LeaderEpoch)
	}
	return cmp.Compare(p.EndOffset, other.EndOffset)
}

// foundReplica is a replica that was found on a broker's disk.
type foundReplica struct {
	*examinedDirectory // the log directory that contains the replica

	topic  string
	number int32 // the partition number
	// nonstandardName is the name of the replica's directory if Kafka would have named it
	// differently, such as orders-01 instead of orders-1. It is usually empty.
	nonstandardName string

	start      logStart
	end        Position
	hasRecords bool
	// latestEpoch is the highest leader epoch in the log or its leader-epoch-checkpoint.
	latestEpoch int32
	// lacksEpochs is the result of [facts.Replica.LacksEpochs].
	lacksEpochs bool
	// isTorn is true if the log ends in an incomplete or corrupt batch.
	isTorn bool
	// highWatermark is the offset up to which the broker knew the records to be committed.
	highWatermark int64

	// mustRefetch is set by [partitionEvidence.demoteIncompleteReplicas], and is not in the index.
	mustRefetch bool
}

func newFoundReplica(replica *facts.Replica, dir *examinedDirectory) foundReplica {
	found := foundReplica{
		examinedDirectory: dir,
		topic:             replica.Topic,
		number:            replica.Partition,
		end:               PositionOf(replica),
		hasRecords:        replica.HasRecords,
		latestEpoch:       max(replica.LatestEpoch, replica.LastBatchEpoch),
		lacksEpochs:       replica.LacksEpochs(),
		isTorn:            replica.HasTornTail,
		highWatermark:     replica.HighWatermark,
	}
	if !replica.HasStandardName() {
		found.nonstandardName = replica.Name
	}
	return found
}

// mayBeUnflushed reports whether the broker stopped without flushing the replica.
func (r *foundReplica) mayBeUnflushed() bool {
	return !r.isRunning && !r.CleanShutdown
}

// hasLostWrites reports whether the replica shows that some of the broker's writes did not reach
// the disk.
func (r *foundReplica) hasLostWrites() bool {
	if !r.mayBeUnflushed() {
		return false
	}
	if r.isTorn {
		return true
	}
	return r.end.EndOffset < r.highWatermark // Kafka syncs the high watermark checkpoint, but not the logs
}

// name returns the name of the replica's directory.
func (r *foundReplica) name() string {
	if r.nonstandardName != "" {
		return r.nonstandardName
	}
	return metadata.PartitionName(r.topic, r.number)
}

// rankReplicas sorts the replicas of one partition in place, the most up-to-date first,
// and breaks ties by broker ID. If a broker has the partition in several directories,
// only its most up-to-date replica is returned.
func rankReplicas(replicas []foundReplica) []foundReplica {
	recordsEnd := endOfRecords(replicas)
	slices.SortStableFunc(replicas, func(a, b foundReplica) int {
		positionA := a.positionForRanking(recordsEnd)
		positionB := b.positionForRanking(recordsEnd)
		if positionA == positionB {
			return cmp.Compare(a.brokerID, b.brokerID)
		}
		return positionB.Compare(positionA) // descending
	})

	ranked := replicas[:0]
	seenBrokers := make([]int32, 0, usualReplicationFactor)
	for _, replica := range replicas {
		if !slices.Contains(seenBrokers, replica.brokerID) {
			seenBrokers = append(seenBrokers, replica.brokerID)
			ranked = append(ranked, replica)
		}
	}
	return ranked
}

// endOfRecords returns the highest end offset among the replicas that have records, or -1
// if none has any.
func endOfRecords(replicas []foundReplica) int64 {
	end := int64(-1)
	for _, replica := range replicas {
		if replica.hasRecords {
			end = max(end, replica.end.EndOffset)
		}
	}
	return end
}

// positionForRanking returns the position by which r is ranked. recordsEnd is the result
// of [endOfRecords] for the replicas of r's partition.
func (r *foundReplica) positionForRanking(recordsEnd int64) Position {
	// A log whose records were all deleted by retention keeps its end offset but has no
	// epoch, so it would rank last. If it ends after all records of the other replicas,
	// it is in fact ahead of them, and the highest possible epoch makes it rank first.
	if !r.hasRecords && r.end.EndOffset > recordsEnd {
		return Position{LeaderEpoch: math.MaxInt32, EndOffset: r.end.EndOffset}
	}
	return r.end
}
