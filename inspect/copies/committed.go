package copies

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Committed holds a lower and an upper bound for the high watermark, the offset before
// which a majority of the voters has replicated all records.
type Committed struct {
	// Certain is the offset before which all records are known to be committed.
	Certain int64 `json:"certainEndOffset"`
	// Why describes the evidence for Certain, as a clause without a final period.
	Why string `json:"why"`
	// Possible is the first offset that cannot have been committed, assuming that all
	// copies were captured at the same time. It is -1 if too many copies are missing.
	Possible int64 `json:"possibleEndOffset"`
}

// noEvidence is the value of [Committed.Why] if no record is known to be committed.
const noEvidence = "the provided logs do not show which records were committed"

// anyEpoch is the epoch limit with which provenCommitted accepts evidence from all epochs.
const anyEpoch = math.MaxInt32

// findCommitted bounds the high watermark of the best (most recent) copy of the log. Evidence
// from a diverged copy counts only up to the point of divergence.
func (a *Assessment) findCommitted() Committed {
	committed := Committed{Possible: unknownOffset, Why: noEvidence}
	for _, c := range a.Histories() {
		proven := a.provenCommitted(c, anyEpoch)
		end := min(proven.Certain, a.agree(a.Best(), c).Until)
		if end > committed.Certain {
			committed.Certain = end
			committed.Why = proven.Why
		}
	}

	if a.Conflict == nil {
		committed.Possible = a.possiblyCommittedEnd()
	}
	return committed
}

// Histories returns one copy for each version of the log: the best copy, followed by each
// usable copy whose records are not all contained in a copy before it in the result.
func (a *Assessment) Histories() []*Copy {
	histories := []*Copy{a.Best()}
	for _, c := range a.Ranked[1:] {
		containsCopy := func(history *Copy) bool { return a.isPrefixOf(c, history) }
		if c.isUsable() && !slices.ContainsFunc(histories, containsCopy) {
			histories = append(histories, c)
		}
	}
	return histories
}

// provenCommitted returns how many records of ref were certainly committed before epochLimit
// began. It uses the better of two kinds of evidence: a snapshot, or replication by a
// majority. It does not compute Possible, which is always unknownOffset.
func (a *Assessment) provenCommitted(ref *Copy, epochLimit int32) Committed {
	committed := Committed{Possible: unknownOffset, Why: noEvidence}
	if !ref.isUsable() {
		return committed
	}

	for _, c := range a.Ranked {
		end := c.snapshotEnd()
		if end <= committed.Certain || !c.snapshotPredates(epochLimit) {
			continue
		}
		if a.agree(ref, c).Until >= end {
			committed.Certain = end
			committed.Why = fmt.Sprintf("%s has the snapshot %s, and snapshots contain only committed records",
				c.Title(), c.Prefix.Snapshots[0].Base)
		}
	}

	if end, voters := a.replicatedByMajority(ref, epochLimit); end > committed.Certain {
		committed.Certain = end
		committed.Why = a.describeReplication(voters, ref.EpochAt(end-1))
	}
	return committed
}

// snapshotPredates reports whether the records in the snapshots of c were certainly
// committed before epochLimit began.
//
// The epoch of a snapshot is the epoch in which its last record was written, but a later
// leader may have committed that record. Only the node's quorum-state file rules that out.
func (c *Copy) snapshotPredates(epochLimit int32) bool {
	if epochLimit == anyEpoch {
		return true
	}
	return c.Quorum != nil && c.CurrentEpoch() < epochLimit
}

// replicatedByMajority finds the last batch of ref, from an epoch before epochLimit, that a
// majority of the voters replicated during the batch's own epoch. It returns the offset
// after that batch and those voters, or 0 and nil if there is no such batch.
func (a *Assessment) replicatedByMajority(ref *Copy, epochLimit int32) (int64, []int32) {
	// Find how much of ref each voter has. A copy whose epochs may be corrupt is no evidence.
	byVoter := a.voterCopies()
	commonEnds := map[int32]int64{}
	for id, c := range byVoter {
		if c.isUsable() && !c.hasFinding(Unconfirmed) {
			commonEnds[id] = a.agree(ref, c).Until
		}
	}
	if len(commonEnds) < a.Majority {
		return 0, nil
	}

	// Try the highest offset that a majority has, then the end of each earlier epoch.
	majorityEnd := nthHighest(commonEnds, a.Majority)
	for _, end := range ref.epochEndsDownFrom(majorityEnd) {
		epoch := ref.EpochAt(end - 1)
		if epoch < 0 {
			break // the offset precedes the available log
		}
		if epoch >= epochLimit {
			continue
		}

		voters := sliceutil.Filter(a.Voters, func(id int32) bool {
			commonEnd, ok := commonEnds[id]
			return ok && commonEnd >= end && byVoter[id].replicatedDuring(epoch, end)
		})
		if len(voters) >= a.Majority {
			return end, voters
		}
	}
	return 0, nil
}

// epochEndsDownFrom returns end, followed by the end offset of each epoch that precedes
// it, in descending order.
func (r *Run) epochEndsDownFrom(end int64) []int64 {
	ends := []int64{end}
	for _, epoch := range slices.Backward(r.Epochs) {
		// An epoch starts where the previous one ends.
		if epoch.Start < end {
			ends = append(ends, epoch.Start)
		}
	}
	return ends
}

// describeReplication returns the [Committed.Why] for records that voters replicated.
func (a *Assessment) describeReplication(voters []int32, epoch int32) string {
	if len(a.Voters) == 1 {
		return fmt.Sprintf("the only voter, %s, wrote those records", text.Nodes("node", voters))
	}
	return fmt.Sprintf("%s, a majority of the %s, replicated those records in epoch %d",
		text.Nodes("node", voters), text.Count(len(a.Voters), "voter"), epoch)
}

// replicatedDuring reports whether the node certainly had the batch before offset end while
// epoch lasted. That is the case if the node wrote the batch as the leader of epoch. It is also
// the case if the node never reached a later epoch, or if it won the very next election,
// because no later leader can have sent the batch then.
func (c *Copy) replicatedDuring(epoch int32, end int64) bool {
	if c.Quorum != nil && c.CurrentEpoch() == epoch {
		return true
	}
	return slices.ContainsFunc(c.Epochs, func(e Epoch) bool {
		isNextEpoch := e.Epoch == epoch+1 && e.Start >= end
		return e.Leader == c.NodeID && (e.Epoch == epoch || isNextEpoch)
	})
}

// possiblyCommittedEnd returns the first offset of the best copy that no majority of the
// current or the previous voter set can have. It returns unknownOffset if too many copies
// are missing.
func (a *Assessment) possiblyCommittedEnd() int64 {
	if len(a.Voters) == 0 || a.canCommitAlone(a.Missing, a.Voters) {
		return unknownOffset
	}

	voterSets := [][]int32{a.Voters}
	if recorded := a.Best().voterSets; len(recorded) > 1 {
		previous := recorded[len(recorded)-2]
		voterSets = append(voterSets, previous.ids)
	}

	latestEnd := int64(unknownOffset)
	for _, voters := range voterSets {
		end, isBounded := a.possibleMajorityEnd(voters)
		if !isBounded {
			return unknownOffset
		}
		latestEnd = max(latestEnd, end)
	}
	return latestEnd
}

// possibleMajorityEnd returns the first offset of the best copy that no majority of voters
// can have. isBounded is false if the voters without a complete copy are enough to commit
// records.
func (a *Assessment) possibleMajorityEnd(voters []int32) (end int64, isBounded bool) {
	// A voter without a complete copy may have every record, so it counts toward the majority.
	knownEnds := a.completeCopyEnds(voters)
	missingCount := len(voters) - len(knownEnds)
	needed := majority.Of(len(voters)) - missingCount

	// In a dynamic quorum of even size, a leader whose copy is missing may have added or
	// removed a voter, after which it needs one voter fewer.
	isDynamic := len(a.Best().voterSets) > 0
	hasEvenSize := len(voters)%2 == 0
	if isDynamic && hasEvenSize && missingCount > 0 {
		needed--
	}

	if needed <= 0 {
		return 0, false
	}
	return nthHighest(knownEnds, needed), true
}

// completeCopyEnds returns, for each of voters with a complete copy, the offset up to
// which that copy may contain the records of the best copy.
func (a *Assessment) completeCopyEnds(voters []int32) map[int32]int64 {
	byVoter := a.voterCopies()
	ends := map[int32]int64{}
	for _, id := range voters {
		c := byVoter[id]
		if c == nil || !c.IsComplete() {
			continue
		}

		if agreement := a.agree(a.Best(), c); agreement.Diverged {
			ends[id] = agreement.At
		} else {
			ends[id] = min(a.Best().End, c.End)
		}
	}
	return ends
}

// nthHighest returns the highest offset that at least n voters have reached.
func nthHighest(offsetByVoter map[int32]int64, n int) int64 {
	offsets := slices.Sorted(maps.Values(offsetByVoter))
	return offsets[len(offsets)-n]
}
