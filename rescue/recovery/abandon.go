package recovery

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A plan that replaces an earlier one must not be built on that plan's seed. The seed has the
// highest Raft epoch, so it would outrank the very log that it lacks records of, and it may
// have made its node the only voter. The caller therefore hides the records of the abandoned
// recovery. The new seed gets a higher epoch still, which also doubles the margins of
// [Advance], so that nothing from the abandoned recovery is reused.

// CheckAbandonedEpochs returns an error unless each epoch can be that of a seed.
func CheckAbandonedEpochs(epochs []int32) error {
	for _, epoch := range epochs {
		if epoch < epochStep || epoch%epochStep != 0 {
			return usageError("pass the new epoch from the \"Result\" line of the plan that you want to abandon",
				"invalid value %d for --abandon-epoch: must be a positive multiple of %d", epoch, epochStep)
		}
	}
	return nil
}

// FindEpochStart returns the offset of the first batch whose epoch is at least epoch. If a
// snapshot has replaced that batch, the offset is before the snapshot.
func FindEpochStart(log *metalog.Log, epoch int32) (offset int64, found bool, err error) {
	end, err := log.End()
	if err != nil || end.Epoch < epoch {
		return 0, false, err
	}

	for batch, err := range log.Batches(0) {
		if _, isCorrupt := errors.AsType[*metalog.Damage](err); isCorrupt {
			continue // reported when the logs are compared
		}
		if err != nil {
			return 0, false, err
		}
		if batch.LeaderEpoch >= epoch {
			offset = batch.BaseOffset
			break
		}
	}

	for _, snapshot := range log.Snapshots {
		if snapshot.Epoch >= epoch {
			offset = min(offset, snapshot.Offset-1)
		}
	}
	return offset, true, nil
}

// latestAbandonedEpoch returns 0 if no recovery is abandoned.
func (o *Options) latestAbandonedEpoch() int32 {
	if len(o.AbandonedEpochs) == 0 {
		return 0
	}
	return slices.Max(o.AbandonedEpochs)
}

// isAbandoned reports whether a Raft epoch belongs to a recovery that this plan replaces.
func (p *Plan) isAbandoned(epoch int32) bool {
	return len(p.AbandonedEpochs) > 0 && epoch >= slices.Min(p.AbandonedEpochs) && epoch < p.Seed.Epoch
}
