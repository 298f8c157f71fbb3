package reconcile

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// divergence describes whether any replica of a partition has records that the best (most
// up-to-date) replica lacks. Such records are deleted when the best replica becomes the
// leader and the other replicas truncate their logs to match.
type divergence byte

// The kinds of divergence, the least serious first.
const (
	notDiverged         divergence = iota
	divergedUncommitted            // the conflicting records were never committed
	mayHaveDiverged                // undecidable without the best replica's leader epoch history
	diverged                       // the conflicting records may have been committed
	divergedCommitted              // some of the conflicting records were committed
)

// findDivergence compares the replicas of a partition with the best one. ranked must be
// sorted best first and must not be empty. bestHistory lists the leader epochs of the best
// replica in ascending order, and is empty if they are unknown.
func findDivergence(ranked []foundReplica, bestHistory []metalog.EpochStart) divergence {
	result := notDiverged
	for i := 1; i < len(ranked); i++ {
		result = max(result, compareWithBest(&ranked[i], &ranked[0], bestHistory))
	}
	return result
}

// compareWithBest is like [findDivergence] for one replica.
func compareWithBest(replica, best *foundReplica, bestHistory []metalog.EpochStart) divergence {
	switch {
	case !replica.hasRecords:
		// An empty log has no records to lose.
	case replica.end.EndOffset > best.end.EndOffset:
		return diverged
	case !best.hasRecords:
		// The best log has no epochs to compare with.
	case replica.end.LeaderEpoch == best.end.LeaderEpoch:
		// The same leader wrote both logs, so the shorter one is a prefix of the longer.
	case len(bestHistory) == 0:
		return mayHaveDiverged
	case divergesFromHistory(replica.end, bestHistory):
		return diverged
	}
	return notDiverged
}

// gradeDivergence is like [findDivergence], but also determines whether the conflicting records
// were committed. histories has the leader epochs of each replica, by broker ID.
func gradeDivergence(ranked []foundReplica, histories map[int32][]metalog.EpochStart) divergence {
	best := &ranked[0]
	result := notDiverged
	for _, replica := range ranked[1:] {
		grade := compareWithBest(&replica, best, histories[best.brokerID])
		if grade == diverged {
			grade = gradeConflict(&replica, best, histories[replica.brokerID], histories[best.brokerID])
		}
		result = max(result, grade)
	}
	return result
}

// gradeConflict determines whether a replica that has diverged from the best one knew its
// conflicting records to be committed.
func gradeConflict(replica, best *foundReplica, history, bestHistory []metalog.EpochStart) divergence {
	end := metalog.OffsetAndEpoch{Offset: replica.end.EndOffset, Epoch: replica.end.LeaderEpoch}
	conflictStart, hasCommonEpoch := metalog.EndOfCommonEpochs(history, end, bestHistory, best.end.EndOffset)

	// A broker writes its high watermarks only every few seconds, and at a clean shutdown. The
	// value is also 0 if the checkpoint file is missing or corrupt.
	isHighWatermarkFinal := replica.CleanShutdown && !replica.isRunning && replica.highWatermark > 0

	switch {
	case replica.highWatermark > conflictStart:
		return divergedCommitted
	case isHighWatermarkFinal && hasCommonEpoch:
		return divergedUncommitted
	default:
		return diverged
	}
}

// divergesFromHistory reports whether a follower whose log ends at end has records that a
// leader with the given epoch history lacks. Kafka makes the same comparison to decide
// where a follower truncates its log (KIP-101, KIP-279).
//
// For example, if the leader's epoch 5 starts at offset 100, a follower that ends in
// epoch 4 at offset 120 has 20 records that the leader lacks.
func divergesFromHistory(end Position, history []metalog.EpochStart) bool {
	next := slices.IndexFunc(history, func(start metalog.EpochStart) bool {
		return start.Epoch > end.LeaderEpoch
	})
	if next < 0 {
		return false // The leader has no later epoch.
	}

	// The follower continued its last epoch beyond the start of the leader's next epoch.
	if end.EndOffset > history[next].Offset {
		return true
	}

	// Retention deletes the oldest entries of the history. If the follower's log ends
	// before the first remaining entry, the history shows nothing about that log.
	if end.EndOffset <= history[0].Offset {
		return false
	}

	// The follower has diverged if the leader never had the follower's last epoch. There
	// is an entry before next, because one of the checks above returns if next is 0.
	return history[next-1].Epoch != end.LeaderEpoch
}
