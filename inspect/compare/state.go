package compare

import (
	"errors"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A StateDifference describes how the cluster state of a copy differs from the reference's.
type StateDifference struct {
	Copy string `json:"copy"`
	// SameOffset reports whether both states were taken at the common end of all copies.
	// They should be equal there, so a snapshot contradicts the log. Otherwise, each state
	// was taken at the end of its copy.
	SameOffset bool  `json:"sameOffset"`
	Offset     int64 `json:"offset"`
	Added      int   `json:"addedCount"`
	Removed    int   `json:"removedCount"`
	Changed    int   `json:"changedCount"`
	// Changes lists the first changes that lead from the reference to the copy.
	Changes []image.Change `json:"changes"`
}

// maxChanges limits the length of [StateDifference.Changes].
const maxChanges = 1000

// A stateLoader returns a cluster state, or nil if the log does not determine that state.
type stateLoader func() (*image.Image, error)

// lazyState returns a loader for the state of c before offset that loads it at most once.
func lazyState(c *copies.Copy, offset int64) stateLoader {
	return sync.OnceValues(func() (*image.Image, error) { return loadState(c, offset) })
}

// compareStates compares the state of each copy with that of ref. all is in the order of
// r.Copies. The result is never nil. States can be large, so each step finishes with one
// state of ref before the next step loads another.
func (r *Report) compareStates(all []*copies.Copy, ref *copies.Copy, showSecrets bool) ([]StateDifference, error) {
	suspects, err := findSuspectSnapshots(all, ref, r.CommonUntil)
	if err != nil {
		return nil, err
	}

	byCopy := make([][]StateDifference, len(all))
	compareAt := func(offset int64, indexes []int) error {
		refState := lazyState(ref, offset)
		for _, i := range indexes {
			difference, err := compareState(all[i], refState, offset, showSecrets)
			if err != nil {
				return err
			}
			if difference != nil && len(difference.Changes) > 0 {
				byCopy[i] = append(byCopy[i], *difference)
			}
		}
		return nil
	}
	if err := compareAt(r.CommonUntil, suspects); err != nil {
		return nil, err
	}

	var withDifferentEnd []int
	for i, c := range all {
		if c != ref && c.End != 0 && (c.End != ref.End || r.Copies[i].Relation == Diverged) {
			withDifferentEnd = append(withDifferentEnd, i)
		}
	}
	if err := compareAt(image.End, withDifferentEnd); err != nil {
		return nil, err
	}
	return append([]StateDifference{}, slices.Concat(byCopy...)...), nil
}

// findSuspectSnapshots returns the indexes of the copies whose state at commonEnd may differ
// from that of ref. The logs are equal up to commonEnd, so only a snapshot can cause a
// difference, and it is enough to compare the states at the newest snapshot.
func findSuspectSnapshots(all []*copies.Copy, ref *copies.Copy, commonEnd int64) ([]int, error) {
	var newest int64
	for _, c := range all {
		snapshot, _ := c.Log.SnapshotBefore(commonEnd)
		newest = max(newest, snapshot.Offset)
	}

	var suspects []int
	refState := lazyState(ref, newest)
	for i, c := range all {
		if c == ref || c.End == 0 {
			continue
		}
		isSame, err := haveSameState(c, ref, refState, newest)
		if err != nil {
			return nil, err
		}
		if !isSame {
			suspects = append(suspects, i)
		}
	}
	return suspects, nil
}

// haveSameState reports whether c and ref certainly have the same state before offset.
func haveSameState(c, ref *copies.Copy, refState stateLoader, offset int64) (bool, error) {
	if haveSameSnapshot(c.Log, ref.Log, offset) {
		return true, nil
	}

	// Load the state of one copy and compare it with the snapshot of the other. If c has no
	// snapshot at offset, c is the copy to load.
	load := refState
	snapshotLog := c.Log
	if snapshot, _ := c.Log.SnapshotBefore(offset); snapshot.Offset < offset {
		load = lazyState(c, offset)
		snapshotLog = ref.Log
	}
	state, err := load()
	if err != nil || state == nil {
		return false, err
	}

	same, err := state.Equals(snapshotLog, offset)
	if errors.As(err, new(*metalog.UnknownError)) {
		return false, nil
	}
	return same, err
}

// haveSameSnapshot reports whether two logs load the state before offset from equal
// snapshots, or both from the start of the log.
func haveSameSnapshot(a, b *metalog.Log, offset int64) bool {
	inA, _ := a.SnapshotBefore(offset)
	inB, _ := b.SnapshotBefore(offset)
	if inA.Offset != inB.Offset || inA.Epoch != inB.Epoch {
		return false
	}
	if inA.Offset == 0 {
		return true
	}

	sum := hashSnapshot(a, inA)
	return sum > 0 && sum == hashSnapshot(b, inB)
}

var hashSeed = maphash.MakeSeed()

// hashSnapshot returns a hash of a snapshot's records, or 0 if any of them is unreadable.
// The hash ignores their order, because each controller writes them in a different one.
func hashSnapshot(log *metalog.Log, name metalog.Name) uint64 {
	f, err := log.Open(name)
	if err != nil {
		return 0
	}
	defer f.Close()

	var sum uint64
	var it record.Iterator
	for b, err := range f.Batches(0) {
		if err != nil {
			return 0
		}
		it.Start(&b.Batch, b.Data)
		for it.Next() {
			sum += maphash.Bytes(hashSeed, it.Record().Value)
		}
		if it.Err() != nil {
			return 0
		}
	}

	if unfinished, err := f.CheckFooter(); unfinished != nil || err != nil {
		return 0
	}
	return sum
}

// compareState compares the state of c before offset with the reference's. It returns nil
// if either state is unknown because its log begins later.
func compareState(c *copies.Copy, refState stateLoader, offset int64, showSecrets bool) (*StateDifference, error) {
	own, err := loadState(c, offset)
	if err != nil || own == nil {
		return nil, err
	}
	state, err := refState()
	if err != nil || state == nil {
		return nil, err
	}

	d := &StateDifference{
		Copy:       c.Name,
		SameOffset: offset != image.End,
		Offset:     min(offset, c.End),
		Changes:    []image.Change{},
	}
	for change := range image.Changes(state, own) {
		switch change.Operation {
		case image.Added:
			d.Added++
		case image.Removed:
			d.Removed++
		default:
			d.Changed++
		}
		if len(d.Changes) < maxChanges {
			d.Changes = append(d.Changes, image.Masked([]image.Change{change}, showSecrets)...)
		}
	}
	return d, nil
}

// loadState returns the state of c before offset, or nil if the log does not determine it.
func loadState(c *copies.Copy, offset int64) (*image.Image, error) {
	img, err := image.Load(c.Log, offset, nil)
	if errors.As(err, new(*metalog.UnknownError)) {
		return nil, nil
	}
	return img, err
}
