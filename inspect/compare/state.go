package compare

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A StateDifference describes how the cluster metadata that results from replaying one
// node's copy of the log differs from that of the reference, the most recent copy.
type StateDifference struct {
	Copy string `json:"copy"`
	// SameOffset reports whether both states were taken at the offset up to which all logs
	// are identical. A difference there means that a snapshot contradicts the log. If
	// SameOffset is false, each state was taken at the end of its own log.
	SameOffset bool `json:"sameOffset"`
	// Offset is the offset before which the state of the copy was taken.
	Offset int64 `json:"offset"`

	// These fields count the paths that the copy adds, removes and changes.
	Added   int `json:"addedCount"`
	Removed int `json:"removedCount"`
	Changed int `json:"changedCount"`
	// Changes lists the first changes that lead from the reference to the copy.
	Changes []tree.Change `json:"changes"`
}

// maxChanges limits the length of [StateDifference.Changes].
const maxChanges = 1000

// A stateLoader returns a cluster state, or nil if the log does not determine that state.
type stateLoader func() (*image.Image, error)

// lazyState returns a loader for the state of c before offset that loads it at most once.
func lazyState(c *copies.Copy, offset int64) stateLoader {
	return sync.OnceValues(func() (*image.Image, error) { return loadState(c, offset) })
}

// compareStates compares the state of each copy with that of ref. r.Copies[i] must describe
// all[i]. The result is in the order of all and is never nil.
//
// States are compared at two offsets: at the end of the records that all logs share, where
// they must be equal, and at the end of each log. States can be large, so the comparisons
// are made one offset at a time, which keeps only one state of ref in memory.
func (r *Report) compareStates(all []*copies.Copy, ref *copies.Copy, showSecrets bool) ([]StateDifference, error) {
	suspects, err := copiesWithSuspectSnapshot(all, ref, r.CommonUntil)
	if err != nil {
		return nil, err
	}
	atCommonEnd, err := r.compareStatesAt(r.CommonUntil, suspects, ref, showSecrets)
	if err != nil {
		return nil, err
	}
	atOwnEnd, err := r.compareStatesAt(image.End, r.copiesWithDifferentEnd(all, ref), ref, showSecrets)
	if err != nil {
		return nil, err
	}

	differences := []StateDifference{}
	for _, c := range all {
		if difference, ok := atCommonEnd[c]; ok {
			differences = append(differences, difference)
		}
		if difference, ok := atOwnEnd[c]; ok {
			differences = append(differences, difference)
		}
	}
	return differences, nil
}

// copiesWithDifferentEnd returns the non-empty copies whose last record is not that of ref.
func (r *Report) copiesWithDifferentEnd(all []*copies.Copy, ref *copies.Copy) []*copies.Copy {
	var selected []*copies.Copy
	for i, c := range all {
		if c == ref || c.End == 0 {
			continue
		}
		if c.End != ref.End || r.Copies[i].Relation == Diverged {
			selected = append(selected, c)
		}
	}
	return selected
}

// compareStatesAt returns an entry for each of others whose state before offset differs
// from that of ref. It adds the records that prevent a comparison to r.Skipped, and omits
// the states that are unknown because a log begins later.
func (r *Report) compareStatesAt(
	offset int64, others []*copies.Copy, ref *copies.Copy, showSecrets bool,
) (map[*copies.Copy]StateDifference, error) {
	differences := map[*copies.Copy]StateDifference{}
	refState := lazyState(ref, offset)
	for _, c := range others {
		state, err := loadState(c, offset)
		if err != nil {
			return nil, err
		}
		if state == nil {
			continue
		}
		expected, err := refState()
		if err != nil || expected == nil {
			return nil, err
		}
		if expected.IsIncomplete() || state.IsIncomplete() {
			r.Skipped.Include(slices.Concat(expected.Extensions.Records(), state.Extensions.Records()))
			continue
		}

		difference := StateDifference{Copy: c.Name, SameOffset: offset != image.End, Offset: min(offset, c.End)}
		for change := range tree.Disagreements(expected, state) {
			difference.add(change, showSecrets)
		}
		if len(difference.Changes) > 0 {
			differences[c] = difference
		}
	}
	return differences, nil
}

// copiesWithSuspectSnapshot returns the copies whose state at commonEnd may differ from that
// of ref. The logs are equal up to commonEnd, so only a snapshot can cause a difference, and
// it is enough to compare the states at the newest snapshot of any copy.
func copiesWithSuspectSnapshot(all []*copies.Copy, ref *copies.Copy, commonEnd int64) ([]*copies.Copy, error) {
	var snapshotEnd int64
	for _, c := range all {
		snapshot, _ := c.Log.SnapshotBefore(commonEnd) // the offset is 0 if there is no snapshot
		snapshotEnd = max(snapshotEnd, snapshot.Offset)
	}

	var suspects []*copies.Copy
	refState := lazyState(ref, snapshotEnd)
	for _, c := range all {
		if c == ref || c.End == 0 {
			continue
		}
		isSame, err := haveSameState(c, ref, refState, snapshotEnd)
		if err != nil {
			return nil, err
		}
		if !isSame {
			suspects = append(suspects, c)
		}
	}
	return suspects, nil
}

// haveSameState reports whether c and ref certainly have the same state before offset.
// refState must load the state of ref before offset.
func haveSameState(c, ref *copies.Copy, refState stateLoader, offset int64) (bool, error) {
	// Comparing the hashes of the snapshots is much cheaper than loading them.
	own, _ := c.Log.SnapshotBefore(offset)
	other, _ := ref.Log.SnapshotBefore(offset)
	hasSameID := own.Offset == other.Offset && own.Epoch == other.Epoch
	hasSameHash := c.SnapshotHash(own) != 0 && c.SnapshotHash(own) == ref.SnapshotHash(other)
	replaysFromStart := own.Offset == 0
	if hasSameID && (replaysFromStart || hasSameHash) {
		return true, nil
	}

	// Only one state is loaded, and it is compared with the other copy's log. Prefer to load
	// that of ref, which is shared, unless c has no snapshot at offset to compare it with.
	if own.Offset < offset {
		return stateMatchesLog(lazyState(c, offset), ref.Log, offset)
	}
	return stateMatchesLog(refState, c.Log, offset)
}

// stateMatchesLog reports whether the result of load certainly agrees with the state of log before
// offset. It returns false if either state is unknown.
func stateMatchesLog(load stateLoader, log *metalog.Log, offset int64) (bool, error) {
	state, err := load()
	if err != nil || state == nil {
		return false, err
	}

	other, sameTopics, err := state.MatchTopics(log, offset)
	if errors.As(err, new(*metalog.UnknownError)) {
		return false, nil
	}
	if err != nil || !sameTopics {
		return false, err
	}

	// Whether a difference in the configurations counts depends on the topics, which other lacks.
	if !maps.EqualFunc(state.Configs, other.Configs, maps.Equal) {
		return false, nil
	}

	// The topics and the configurations are equal, so exclude them from the diff.
	trimmed := *state // a shallow copy, so that state is not modified
	trimmed.Topics = other.Topics
	trimmed.Configs = nil
	other.Configs = nil

	for range tree.Disagreements(&trimmed, other) {
		return false, nil // one change is enough
	}
	return true, nil
}

// add counts change, and lists it unless d already lists maxChanges changes.
func (d *StateDifference) add(change tree.Change, showSecrets bool) {
	switch change.Operation {
	case tree.Added:
		d.Added++
	case tree.Removed:
		d.Removed++
	default:
		d.Changed++
	}
	if len(d.Changes) < maxChanges {
		d.Changes = append(d.Changes, change.ForDisplay(showSecrets))
	}
}

// loadState returns the state of c before offset, or nil if the log does not determine it.
// It skips damage, which the report lists for each copy, to show what the damage has removed.
func loadState(c *copies.Copy, offset int64) (*image.Image, error) {
	img, _, err := image.LoadSkippingDamage(c.Log, offset)
	if errors.As(err, new(*metalog.UnknownError)) {
		return nil, nil
	}
	return img, err
}
