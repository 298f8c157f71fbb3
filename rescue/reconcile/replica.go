package reconcile

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/metalog"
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

// rank sorts the replicas of one partition, best first. If a broker has the partition in
// two directories, only its better replica is kept.
func rank(replicas []foundReplica) []foundReplica {
	furthestRecord := int64(-1)
	for _, replica := range replicas {
		if replica.hasRecords {
			furthestRecord = max(furthestRecord, replica.end.EndOffset)
		}
	}

	// A log in which all records have expired has no epoch to compare. It is the best log
	// if it continues after every record that the other logs have.
	key := func(replica foundReplica) Position {
		position := replica.end
		if !replica.hasRecords && position.EndOffset > furthestRecord {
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

// divergence describes whether some replica of a partition has records that the best one
// lacks.
type divergence byte

const (
	notDiverged     divergence = iota
	mayHaveDiverged            // the best replica's leader epoch history is needed to tell
	diverged
)

// findDivergence compares ranked replicas with the best one, whose leader epoch history is
// given. The history is empty if it is unknown.
func findDivergence(replicas []foundReplica, history []metalog.EpochStart) divergence {
	best := &replicas[0]
	result := notDiverged
	for _, replica := range replicas[1:] {
		switch {
		case !replica.hasRecords:
			// An empty log cannot diverge.
		case replica.end.EndOffset > best.end.EndOffset:
			return diverged
		case !best.hasRecords, replica.end.LeaderEpoch == best.end.LeaderEpoch:
			// Logs that end in the same epoch were written by the same leader. If the best log
			// has no records, there is nothing to compare.
		case len(history) == 0:
			result = mayHaveDiverged
		case leavesHistory(replica.end, history):
			return diverged
		}
	}
	return result
}

// leavesHistory reports whether a log that ends at end has records that a log with the given
// history does not have. A follower finds the same point when it truncates its log (KIP-101,
// KIP-279).
func leavesHistory(end Position, history []metalog.EpochStart) bool {
	// The best log's records of the replica's last epoch end where its next epoch starts.
	for i, epoch := range history {
		if epoch.Epoch <= end.LeaderEpoch {
			continue
		}
		// Retention removes the oldest entries, so only a gap after the first entry shows
		// that the best log never had the epoch.
		skippedEpoch := i > 0 && history[i-1].Epoch != end.LeaderEpoch
		expired := i > 0 && end.EndOffset <= history[0].Offset
		return end.EndOffset > epoch.Offset || skippedEpoch && !expired
	}
	return false
}
