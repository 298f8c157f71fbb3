package recovery

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file supports --abandon-epoch, which replaces an unfinished recovery with a new one.
//
// The new plan must not be built on the earlier plan's seed (its recovered metadata log).
// That seed has the highest Raft epoch, so it would outrank older logs that have more
// records, and it may have made its node the only voter. The caller therefore hides the
// records of the abandoned recovery, starting at the offset that [FindEpochStart] returns.
// The new seed gets an even higher epoch. That also increases the margins of [Advance], so
// no producer ID or epoch of the abandoned recovery is reused.

// CheckAbandonedEpochs returns an error unless each epoch is a valid seed epoch, which is a
// positive multiple of EpochStep.
func CheckAbandonedEpochs(epochs []int32) error {
	for _, epoch := range epochs {
		if !recoveryepoch.IsSeed(epoch) {
			return usageError("pass the new epoch from the \"Result\" line of the plan that you want to abandon",
				"invalid value %d for --abandon-epoch: must be a positive multiple of %d", epoch, EpochStep)
		}
	}
	return nil
}

// FindEpochStart returns the offset of the first batch whose epoch is at least epoch. If a
// snapshot has replaced that batch, the returned offset is below the snapshot's end offset.
// found is false if the log ends in an earlier epoch.
func FindEpochStart(log *metalog.Log, epoch int32) (offset int64, found bool, err error) {
	end, err := log.End()
	if err != nil {
		return 0, false, err
	}
	if end.Epoch < epoch {
		return 0, false, nil
	}

	// If no readable batch has reached the epoch, offset remains 0.
	for item, err := range log.Items(0) {
		if _, isCorrupt := errors.AsType[*metalog.Damage](err); isCorrupt {
			continue // reported when the logs are compared
		}
		if err != nil {
			return 0, false, err
		}
		if batch := item.First(); batch.LeaderEpoch >= epoch { // A run has one epoch.
			offset = batch.BaseOffset
			break
		}
	}

	// A snapshot's Offset is exclusive, so Offset-1 is the last record that it covers.
	for _, snapshot := range log.Snapshots {
		if snapshot.Epoch >= epoch {
			offset = min(offset, snapshot.Offset-1)
		}
	}
	return offset, true, nil
}

// latestAbandonedEpoch returns the highest of o.AbandonedEpochs, or 0 if there are none.
func (o *Options) latestAbandonedEpoch() int32 {
	if len(o.AbandonedEpochs) == 0 {
		return 0
	}
	return slices.Max(o.AbandonedEpochs)
}

// isAbandoned reports whether a Raft epoch belongs to a recovery that this plan replaces.
// Those recoveries used the epochs from the first abandoned seed up to this plan's seed.
func (p *Plan) isAbandoned(epoch int32) bool {
	if len(p.AbandonedEpochs) == 0 {
		return false
	}
	return epoch >= slices.Min(p.AbandonedEpochs) && epoch < p.Seed.Epoch
}
