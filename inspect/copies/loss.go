package copies

import "math"

// A Loss is a range of offsets in which committed records may be missing.
type Loss struct {
	From  int64 // first offset, or -1 if no record is missing
	Until int64 // end offset (exclusive), or -1 if the range is unbounded or empty
}

// Loss returns the committed offsets that a node may lack if it starts from the valid
// part of c, which is the most recent run of undamaged batches in that copy of the log.
func (a *Assessment) Loss(c *Copy) Loss {
	best := a.Best()
	commonEnd := a.agree(best, c).Until
	isIdentical := CompareRecency(best, c) == 0 && commonEnd >= c.End
	equalsBest := c == best || isIdentical

	switch {
	case a.Conflict != nil:
		// After a split brain, any of the diverged logs may contain committed records.
		return Loss{From: min(a.Conflict.Offset, a.undisputedEnd(c), c.End), Until: unknownOffset}
	case a.Complete && equalsBest:
		return Loss{From: unknownOffset, Until: unknownOffset}
	case a.Complete:
		// The best copy has every committed record, so its end limits the loss.
		return Loss{From: commonEnd, Until: best.End}
	case equalsBest:
		// Even the best copy may lack committed records, so the loss has no upper bound.
		return Loss{From: min(a.Committed.Certain, c.End, a.undisputedEnd(c)), Until: unknownOffset}
	default:
		// c also lacks whatever the best copy has after their common records.
		return Loss{From: min(commonEnd, a.Committed.Certain, a.undisputedEnd(c)), Until: unknownOffset}
	}
}

// undisputedEnd returns the first offset at which another copy may have a record that c
// does not have, or [math.MaxInt64] if there is none.
func (a *Assessment) undisputedEnd(c *Copy) int64 {
	end := int64(math.MaxInt64)
	for _, other := range a.Ranked {
		commonEnd := a.agree(c, other).Until
		hasOtherRecords := other != c && commonEnd < other.End
		if hasOtherRecords && other.isUsable() {
			end = min(end, commonEnd)
		}
	}

	// Without a split brain, a snapshot proves that its records were the committed ones.
	if a.Conflict == nil {
		end = max(end, c.snapshotEnd())
	}
	return end
}
