package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Agreement describes how far two copies of a metadata log are identical. It covers only
// their valid parts, which are the most recent runs of undamaged batches.
type Agreement struct {
	// Overlap reports whether the copies have any offset in common.
	Overlap bool
	// Until is the offset up to which the copies are identical (exclusive).
	Until int64

	// Diverged reports whether the copies have different valid records at some offset.
	Diverged bool
	// At is the first offset that is known to differ, and is set only if Diverged is true.
	// It can be greater than Until if the copies have no batch in common, because the exact
	// point of divergence is unknown then.
	At int64
	// SameContent reports whether the batches at At differ only in their epochs. No
	// checksum covers the epoch, so one of the two batches is corrupt.
	SameContent bool

	// Lacks is the number of batches that the reference has from Until onward.
	Lacks int
	// Extra is the number of batches that the other copy has from Until onward.
	Extra int
}

// Agree compares the valid part of c with the valid part of the reference copy ref.
func Agree(ref, c *Copy) Agreement {
	// A fingerprint is a hash of the batches in a window of offsets. Fingerprints are
	// comparable only at the same window size, so both copies use the larger one.
	windowShift := max(ref.fingerprints.shift, c.fingerprints.shift)
	commonStart := max(ref.Start, c.Start)
	refCursor := newCursor(ref, commonStart, windowShift)
	otherCursor := newCursor(c, commonStart, windowShift)
	result := Agreement{Overlap: !refCursor.atEnd() && !otherCursor.atEnd()}

	equalEnd, hasEqualBatch := skipEqualBatches(&refCursor, &otherCursor)
	if refCursor.atSingleBatch() && otherCursor.atSingleBatch() {
		refBatch := refCursor.remaining[0]
		otherBatch := otherCursor.remaining[0]
		result.Diverged = true
		result.At = max(refBatch.base, otherBatch.base, commonStart)
		result.SameContent = equalIgnoringEpoch(refBatch, otherBatch)
	}

	// Batches with negative offsets are corrupt, so their equality proves nothing.
	if hasEqualBatch && equalEnd >= 0 {
		result.Until = equalEnd
	} else {
		// Without a batch in common, only epochs and snapshots show what the copies share.
		result.Until = commonEndByEpochs(ref, c)
		if result.Overlap {
			// The batches from commonStart onward were compared, and they did not match.
			result.Until = min(result.Until, commonStart)
		}
		refCursor = newCursor(ref, result.Until, windowShift)
		otherCursor = newCursor(c, result.Until, windowShift)
	}
	result.Lacks = countBatches(refCursor.remaining)
	result.Extra = countBatches(otherCursor.remaining)

	// Copies without a common offset can still diverge at the end of a snapshot.
	if !result.Overlap {
		result.recordSnapshotDivergence(ref, c)
		result.recordSnapshotDivergence(c, ref)
	}
	return result
}

// A cursor is a position in the fingerprints of a copy.
type cursor struct {
	source    *Copy
	remaining []fingerprint
}

// newCursor returns a cursor at the first batch of source that ends after offset, for
// windows of 1<<windowShift offsets.
func newCursor(source *Copy, offset int64, windowShift uint) cursor {
	return cursor{source: source, remaining: source.fingerprintsFrom(offset, windowShift)}
}

func (c *cursor) atEnd() bool { return len(c.remaining) == 0 }

// atSingleBatch reports whether there is a next fingerprint and it covers only one batch.
func (c *cursor) atSingleBatch() bool { return !c.atEnd() && c.remaining[0].batches == 1 }

// split replaces the next fingerprint with one for each of its batches. It reports whether
// that has increased the number of fingerprints.
func (c *cursor) split() bool {
	oldCount := len(c.remaining)
	c.remaining = c.source.splitFirst(c.remaining)
	return len(c.remaining) > oldCount
}

// skipEqualBatches advances both cursors to the first batch that differs. It returns the
// offset after the last equal batch, and whether there was such a batch.
func skipEqualBatches(x, y *cursor) (end int64, found bool) {
	for !x.atEnd() && !y.atEnd() {
		if x.remaining[0] == y.remaining[0] {
			end = x.remaining[0].next
			found = true
			x.remaining = x.remaining[1:]
			y.remaining = y.remaining[1:]
			continue
		}

		// Two windows that differ can still begin with equal batches.
		xWasSplit := x.split()
		yWasSplit := y.split()
		if !xWasSplit && !yWasSplit {
			break
		}
	}
	return end, found
}

func equalIgnoringEpoch(x, y fingerprint) bool {
	y.epoch = x.epoch
	return x == y
}

// recordSnapshotDivergence marks the copies as diverged if the newest snapshot of c ends in
// a different epoch than other has at the same offset, or in an earlier one than a shorter log.
func (a *Agreement) recordSnapshotDivergence(c, other *Copy) {
	lastOffset := c.snapshotEnd() - 1
	if lastOffset < 0 {
		return
	}
	snapshotEpoch := c.Prefix.Snapshots[0].Epoch
	if other.End <= lastOffset && other.LastEpoch > snapshotEpoch {
		lastOffset = other.End - 1
	}

	epoch := other.EpochAt(lastOffset)
	isKnown := epoch >= 0
	if isKnown && epoch != snapshotEpoch {
		a.Diverged = true
		a.At = lastOffset
		a.Until = min(a.Until, lastOffset)
	}
}

// commonEndByEpochs returns the offset up to which x and y must have the same records
// (exclusive), without comparing batches. An epoch and an offset identify a record
// (KIP-595), and snapshots contain only committed records.
func commonEndByEpochs(x, y *Copy) int64 {
	if !x.isUsable() || !y.isUsable() {
		return 0
	}

	end := min(x.End, y.End)
	commonSnapshotEnd := min(end, x.snapshotEnd(), y.snapshotEnd())

	// The copies agree up to the shorter version of the last epoch that both have.
	for _, xEnd := range slices.Backward(x.epochEnds()) {
		for _, yEnd := range slices.Backward(y.epochEnds()) {
			if xEnd.Epoch == yEnd.Epoch {
				return max(commonSnapshotEnd, min(end, xEnd.Offset, yEnd.Offset))
			}
		}
	}
	return commonSnapshotEnd
}

// epochEnds returns the end offset of each epoch of the valid part, in ascending order. It
// includes the snapshot at which the valid part starts. c.Prefix must not be nil.
func (c *Copy) epochEnds() []metalog.OffsetAndEpoch {
	var ends []metalog.OffsetAndEpoch
	if c.Start > 0 && c.snapshotEnd() == c.Start {
		ends = append(ends, metalog.OffsetAndEpoch{Epoch: c.Prefix.Snapshots[0].Epoch, Offset: c.Start})
	}

	for i, epoch := range c.Epochs {
		end := c.End
		if i+1 < len(c.Epochs) {
			end = c.Epochs[i+1].Start
		}
		ends = append(ends, metalog.OffsetAndEpoch{Epoch: epoch.Epoch, Offset: end})
	}
	return ends
}
