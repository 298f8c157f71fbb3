package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Prefix describes a [Run] of undamaged batches that a node can start from, because the
// run begins at offset 0 or continues a snapshot. The most recent such run is called the
// valid part of the log.
type Prefix struct {
	// Snapshots lists the valid snapshots that belong to the run: the newest one at or
	// before its end, followed by the one at offset 0 if the run starts there.
	Snapshots []metalog.Name
	// Cut is the number of bytes in the segments that are not part of the run, because they
	// are damaged, unfinished or not contiguous with it.
	Cut int64
	// Truncated reports whether other data follows the run: a batch that was being written
	// when the node died, or a batch that was damaged later.
	Truncated bool
}

// selectValidPart returns the most recent run that a node can start from, given the valid
// snapshots in ascending order. If there is none, it returns the last run and a nil prefix.
func (s *scanner) selectValidPart(snapshots []metalog.Name) (Run, *Prefix) {
	candidates := slices.Concat(s.runs, snapshotRuns(snapshots))
	usable := sliceutil.Filter(candidates, func(run Run) bool {
		// Zeroed bytes can end within a batch header, and give a later batch the base offset 0.
		if run.Start == 0 {
			return len(run.Pieces) > 0 && run.Pieces[0].From == 0
		}
		return len(run.matchingSnapshots(snapshots)) > 0
	})
	if len(usable) == 0 {
		if len(s.runs) == 0 {
			return Run{LastEpoch: unknownEpoch, LastTime: unknownTime}, nil
		}
		return s.runs[len(s.runs)-1], nil
	}

	// MaxFunc returns the first of equal runs, so batches take precedence over a snapshot.
	best := slices.MaxFunc(usable, func(x, y Run) int { return x.logEnd().Compare(y.logEnd()) })
	var validBytes int64
	for _, piece := range best.Pieces {
		validBytes += piece.To - piece.From
	}
	return best, &Prefix{
		Snapshots: best.matchingSnapshots(snapshots),
		Cut:       s.totalBytes - validBytes,
		Truncated: s.endsWithDamage || s.hasRunAfter(&best),
	}
}

// snapshotRuns returns a run without batches for each snapshot after offset 0, because a
// node can also start from such a snapshot alone.
func snapshotRuns(snapshots []metalog.Name) []Run {
	var runs []Run
	for _, snapshot := range snapshots {
		if snapshot.Offset > 0 {
			runs = append(runs, Run{
				Start:     snapshot.Offset,
				End:       snapshot.Offset,
				LastEpoch: snapshot.Epoch,
				LastTime:  unknownTime,
				Epochs:    []Epoch{{Epoch: snapshot.Epoch, Leader: unknownNode, Start: snapshot.Offset}},
			})
		}
	}
	return runs
}

// hasRunAfter reports whether the log continues after run.
func (s *scanner) hasRunAfter(run *Run) bool {
	if len(s.runs) > 0 && len(run.Pieces) > 0 {
		isLastRun := s.runs[len(s.runs)-1].hasSameStart(run)
		return !isLastRun
	}

	// A snapshot has no position in the segments, so compare offsets instead.
	return slices.ContainsFunc(s.runs, func(other Run) bool { return other.End > run.End })
}

// matchingSnapshots returns the snapshots that a node needs to start from the run, as
// described for [Prefix.Snapshots]. snapshots must be valid and in ascending order.
func (r *Run) matchingSnapshots(snapshots []metalog.Name) []metalog.Name {
	var matching []metalog.Name
	for _, snapshot := range slices.Backward(snapshots) {
		if snapshot.Offset >= r.Start && snapshot.Offset <= r.End {
			matching = append(matching, snapshot)
			break
		}
	}

	// A run from offset 0 also needs the bootstrap snapshot, which is the one at that offset.
	startsAtBootstrap := r.Start == 0 && len(snapshots) > 0 && snapshots[0].Offset == 0
	includesBootstrap := len(matching) > 0 && matching[0].Offset == 0
	if startsAtBootstrap && !includesBootstrap {
		matching = append(matching, snapshots[0])
	}
	return matching
}
