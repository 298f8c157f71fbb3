package compare

import (
	"errors"
	"hash/maphash"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A StateDifference describes how the cluster metadata that results from replaying one
// node's copy of the log differs from that of the reference, the most recent copy.
type StateDifference struct {
	Copy string `json:"copy"`
	// SameOffset reports whether both states were taken at the offset up to which all logs
	// are identical. A difference there means that a snapshot contradicts the log. If
	// SameOffset is false, each state was taken at the end of its own log.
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

// compareStates compares the state of each copy with that of ref. r.Copies[i] must describe
// all[i]. The result is in the order of all and is never nil.
//
// States can be large, so each step finishes with one state of ref before the next step
// loads another.
func (r *Report) compareStates(all []*copies.Copy, ref *copies.Copy, showSecrets bool) ([]StateDifference, error) {
	suspects, err := findSuspectSnapshots(all, ref, r.CommonUntil)
	if err != nil {
		return nil, err
	}
	atCommonEnd, err := compareStatesAt(r.CommonUntil, suspects, ref, showSecrets)
	if err != nil {
		return nil, err
	}
	atOwnEnd, err := compareStatesAt(image.End, r.copiesWithDifferentEnd(all, ref), ref, showSecrets)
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
// from that of ref.
func compareStatesAt(
	offset int64, others []*copies.Copy, ref *copies.Copy, showSecrets bool,
) (map[*copies.Copy]StateDifference, error) {
	differences := map[*copies.Copy]StateDifference{}
	refState := lazyState(ref, offset)
	for _, c := range others {
		difference, err := compareState(c, refState, offset, showSecrets)
		if err != nil {
			return nil, err
		}
		if difference != nil && len(difference.Changes) > 0 {
			differences[c] = *difference
		}
	}
	return differences, nil
}

// findSuspectSnapshots returns the copies whose state at commonEnd may differ from that of
// ref. The logs are equal up to commonEnd, so only a snapshot can cause a difference, and
// it is enough to compare the states at the newest snapshot.
func findSuspectSnapshots(all []*copies.Copy, ref *copies.Copy, commonEnd int64) ([]*copies.Copy, error) {
	var newest int64
	for _, c := range all {
		snapshot, _ := c.Log.SnapshotBefore(commonEnd) // a missing snapshot has offset 0
		newest = max(newest, snapshot.Offset)
	}

	var suspects []*copies.Copy
	refState := lazyState(ref, newest)
	for _, c := range all {
		if c == ref || c.End == 0 {
			continue
		}
		isSame, err := haveSameState(c, ref, refState, newest)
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

	hashA, ok := hashSnapshot(a, inA)
	if !ok {
		return false
	}
	hashB, ok := hashSnapshot(b, inB)
	return ok && hashA == hashB
}

// hashSeed is shared by all calls of hashSnapshot, so that their results are comparable.
var hashSeed = maphash.MakeSeed()

// hashSnapshot returns a hash of a snapshot's records. The hash ignores their order, because
// each controller writes them in a different one. ok is false if the snapshot is empty,
// unfinished or unreadable.
func hashSnapshot(log *metalog.Log, name metalog.Name) (sum uint64, ok bool) {
	f, err := log.Open(name)
	if err != nil {
		return 0, false
	}
	defer f.Close()

	var it record.Iterator
	for b, err := range f.Batches(0) {
		if err != nil {
			return 0, false
		}
		it.Start(&b.Batch, b.Data)
		for it.Next() {
			sum += maphash.Bytes(hashSeed, it.Record().Value)
		}
		if it.Err() != nil {
			return 0, false
		}
	}

	if unfinished, err := f.CheckFooter(); unfinished != nil || err != nil {
		return 0, false
	}
	return sum, sum != 0
}

// compareState compares the state of c before offset with the reference's. It returns nil
// if either state is unknown because its log begins later.
func compareState(c *copies.Copy, refState stateLoader, offset int64, showSecrets bool) (*StateDifference, error) {
	copyImage, err := loadState(c, offset)
	if err != nil || copyImage == nil {
		return nil, err
	}
	refImage, err := refState()
	if err != nil || refImage == nil {
		return nil, err
	}

	d := &StateDifference{
		Copy:       c.Name,
		SameOffset: offset != image.End,
		Offset:     min(offset, c.End),
		Changes:    []image.Change{},
	}
	for change := range image.Changes(refImage, copyImage) {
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
