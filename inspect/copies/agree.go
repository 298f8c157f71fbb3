package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An Agreement describes how far the valid parts of two copies are identical.
type Agreement struct {
	// Overlap reports whether the copies have any offset in common.
	Overlap bool
	// Until is the offset up to which the copies are identical (exclusive).
	Until int64

	// Diverged reports whether the copies have different valid batches at offset At.
	Diverged bool
	// At is the first offset that is known to differ. It can be greater than Until if the
	// copies have no batch in common, because the point of divergence is unknown then.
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
	from := max(ref.Start, c.Start)
	shift := max(ref.fingerprints.shift, c.fingerprints.shift)
	refRest := ref.fingerprintsFrom(from, shift)
	ownRest := c.fingerprintsFrom(from, shift)
	result := Agreement{Overlap: len(refRest) > 0 && len(ownRest) > 0, Until: -1}

	// Skip equal fingerprints. Where two differ, split them into single batches to find
	// the first batch that differs.
	for len(refRest) > 0 && len(ownRest) > 0 {
		if refRest[0] == ownRest[0] {
			result.Until = refRest[0].next
			refRest = refRest[1:]
			ownRest = ownRest[1:]
			continue
		}

		refSplit := ref.splitFirst(refRest)
		ownSplit := c.splitFirst(ownRest)
		if len(refSplit) == len(refRest) && len(ownSplit) == len(ownRest) {
			break
		}
		refRest = refSplit
		ownRest = ownSplit
	}

	bothContinue := len(refRest) > 0 && len(ownRest) > 0
	if bothContinue && refRest[0].batches == 1 && ownRest[0].batches == 1 {
		inRefEpoch := ownRest[0]
		inRefEpoch.epoch = refRest[0].epoch
		result.Diverged = true
		result.At = max(refRest[0].base, ownRest[0].base, from)
		result.SameContent = refRest[0] == inRefEpoch
	}

	// Without a batch in common, only epochs and snapshots show what the copies share.
	if result.Until < 0 {
		result.Until = commonEndByEpochs(ref, c)
		if result.Overlap {
			result.Until = min(result.Until, from)
		}
		refRest = ref.fingerprintsFrom(result.Until, shift)
		ownRest = c.fingerprintsFrom(result.Until, shift)
	}
	if !result.Overlap {
		result.checkSnapshotEpoch(ref, c)
		result.checkSnapshotEpoch(c, ref)
	}

	result.Lacks = countBatches(refRest)
	result.Extra = countBatches(ownRest)
	return result
}

// checkSnapshotEpoch records a divergence if the newest snapshot of c ends in a different
// epoch than other has at the same offset.
func (a *Agreement) checkSnapshotEpoch(c, other *Copy) {
	lastOffset := c.snapshotEnd() - 1
	if lastOffset < 0 {
		return
	}

	epoch := other.EpochAt(lastOffset)
	if epoch >= 0 && epoch != c.Prefix.Snapshots[0].Epoch {
		a.Diverged = true
		a.At = lastOffset
		a.Until = min(a.Until, lastOffset)
	}
}

// commonEndByEpochs returns the offset up to which x and y must have the same records
// (exclusive), without comparing batches. An epoch and an offset identify a record
// (KIP-595), and snapshots contain only committed records.
func commonEndByEpochs(x, y *Copy) int64 {
	if x.Prefix == nil || y.Prefix == nil {
		return 0
	}

	end := min(x.End, y.End)
	inSnapshots := min(end, x.snapshotEnd(), y.snapshotEnd())
	for _, xEnd := range slices.Backward(x.epochEnds()) {
		for _, yEnd := range slices.Backward(y.epochEnds()) {
			if xEnd.Epoch == yEnd.Epoch {
				return max(inSnapshots, min(end, xEnd.Offset, yEnd.Offset))
			}
		}
	}
	return inSnapshots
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
