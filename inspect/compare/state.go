package compare

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Difference is the first place where a copy and the reference are not the same.
type Difference struct {
	// Kind is the relation of the copy: Diverged or Damaged.
	Kind   Relation `json:"kind"`
	Offset int64    `json:"offset"`
	// Sides are the batches there: of the reference, and of the other copy. A side without a batch has none there.
	Sides [2]Side `json:"sides"`
}

// Side is one copy's version.
type Side struct {
	Copy  string     `json:"copy"`
	Batch *BatchView `json:"batch,omitempty"`
}

// BatchView is a batch as a person looks at it.
type BatchView struct {
	File        string `json:"file"`
	Position    int64  `json:"position"`
	BaseOffset  int64  `json:"firstOffset"`
	LastOffset  int64  `json:"lastOffset"`
	LeaderEpoch int32  `json:"epoch"`
	// Time is the greatest timestamp in ms since 1970.
	Time    image.Timestamp `json:"time,omitzero"`
	Size    int             `json:"size"`
	CRC     uint32          `json:"crc"`
	Damage  string          `json:"error,omitempty"`
	Count   int32           `json:"recordCount"`
	Records []RecordView    `json:"records"`
}

// RecordView is a record as a person looks at it.
type RecordView struct {
	Offset int64           `json:"offset"`
	Type   string          `json:"type"`
	Data   json.RawMessage `json:"data,omitempty"`
}

// maxRecords bounds how many records of a batch are shown.
const maxRecords = 100

// difference finds the earliest difference and looks at both sides of it.
func (r *Report) difference(all []*copies.Copy, ref *copies.Copy, secrets bool) (*Difference, error) {
	first := -1
	for i, c := range r.Copies {
		if (c.Relation == Diverged || c.Relation == Damaged) && (first < 0 || c.AgreesUntil < r.Copies[first].AgreesUntil) {
			first = i
		}
	}
	if first < 0 {
		return nil, nil
	}
	d := &Difference{Kind: r.Copies[first].Relation, Offset: r.Copies[first].AgreesUntil}
	for i, c := range []*copies.Copy{ref, all[first]} {
		batch, err := view(c, d.Offset, secrets)
		if err != nil {
			return nil, err
		}
		d.Sides[i] = Side{Copy: c.Name, Batch: batch}
	}
	return d, nil
}

// view looks at the batch with an offset; nil when there is none.
func view(c *copies.Copy, offset int64, secrets bool) (*BatchView, error) {
	for b, err := range c.Log.Batches(offset) {
		var damage *metalog.Damage
		if err != nil && !errors.As(err, &damage) {
			return nil, err
		}
		if b.Data == nil {
			continue
		}
		if b.BaseOffset > offset {
			return nil, nil
		}
		v := &BatchView{
			File: b.File.Path, Position: b.Position, BaseOffset: b.BaseOffset, LastOffset: b.LastOffset(), LeaderEpoch: b.LeaderEpoch,
			Time: image.Timestamp(b.MaxTimestamp), Size: len(b.Data), CRC: b.CRC, Count: b.Count, Records: []RecordView{},
		}
		if damage != nil {
			v.Damage = fmt.Sprintf("%s: %v", damage.Kind, damage.Err)
			return v, nil
		}
		v.records(&b, secrets)
		return v, nil
	}
	return nil, nil
}

func (v *BatchView) records(b *metalog.Batch, secrets bool) {
	var it record.Iterator
	for it.Start(&b.Batch, b.Data); it.Next() && len(v.Records) < maxRecords; {
		rec := it.Record()
		name, data, err := dump.Describe(b, rec, secrets)
		if err != nil {
			name = fmt.Sprintf("unreadable %s (%v)", name, err)
		}
		v.Records = append(v.Records, RecordView{Offset: b.Offset(rec), Type: name, Data: data})
	}
	if err := it.Err(); err != nil {
		v.Damage = err.Error()
	}
}

// StateDifference is how the state of the cluster differs between a copy and the reference.
type StateDifference struct {
	Copy string `json:"copy"`
	// SameOffset is set when both states were taken at the end of what all copies agree on, where they should be equal: a snapshot
	// does not fit the log. Else each was taken at the end of its copy.
	SameOffset bool  `json:"sameOffset"`
	Offset     int64 `json:"offset"`
	Added      int   `json:"addedCount"`
	Removed    int   `json:"removedCount"`
	Changed    int   `json:"changedCount"`
	// Changes are the first of them, from the reference to the copy.
	Changes []image.Change `json:"changes"`
}

// maxChanges bounds how many differences of state are kept for each copy.
const maxChanges = 1000

// compareStates compares the state of each copy with that of the reference: at its end, when the copy does not have the same log, and
// at the end of what all agree on, when one of them begins with another snapshot, which may not fit the log. It does where the states are the same
// once the last of these snapshots is read, as the log behind that is the same.
func (r *Report) compareStates(all []*copies.Copy, ref *copies.Copy, secrets bool) error {
	newest := int64(0)
	for _, c := range all {
		n, _ := c.Log.SnapshotBefore(r.CommonUntil)
		newest = max(newest, n.Offset)
	}
	found, fits := make([][]StateDifference, len(all)), make([]bool, len(all))
	for pass, at := range []int64{newest, r.CommonUntil, image.End} {
		reference := sync.OnceValues(func() (*image.Image, error) { return stateOf(ref, at) }) // only one at a time, as each may be large
		for i, c := range all {
			var err error
			var d *StateDifference
			switch {
			case c == ref || c.End == 0:
			case pass == 0:
				fits[i], err = sameState(c, ref, reference, at)
			case pass == 1 && !fits[i], pass == 2 && (c.End != ref.End || r.Copies[i].Relation == Diverged):
				d, err = compareState(c, reference, at, secrets)
			}
			if err != nil {
				return err
			}
			if d != nil && len(d.Changes) > 0 {
				found[i] = append(found[i], *d)
			}
		}
	}
	r.States = append(r.States, slices.Concat(found...)...)
	return nil
}

// sameState reports whether a copy and the reference, whose state is given, are certain to have the same state before an offset. Where only one of
// them has a snapshot there, that is compared with the state of the other.
func sameState(c, ref *copies.Copy, state func() (*image.Image, error), at int64) (bool, error) {
	if sameSnapshot(c.Log, ref.Log, at) {
		return true, nil
	}
	if n, _ := c.Log.SnapshotBefore(at); n.Offset < at {
		own := c
		c, state = ref, func() (*image.Image, error) { return stateOf(own, at) }
	}
	img, err := state()
	if err != nil || img == nil {
		return false, err
	}
	same, err := img.Equals(c.Log, at)
	if errors.As(err, new(*metalog.UnknownError)) {
		return false, nil
	}
	return same, err
}

// sameSnapshot reports whether two logs lead to the state at an offset from the same snapshot, or from none.
func sameSnapshot(a, b *metalog.Log, at int64) bool {
	one, _ := a.SnapshotBefore(at)
	other, _ := b.SnapshotBefore(at)
	if one.Offset != other.Offset || one.Epoch != other.Epoch {
		return false
	}
	if one.Offset == 0 {
		return true
	}
	sum := content(a, one)
	return sum > 0 && sum == content(b, other)
}

var seed = maphash.MakeSeed()

// content returns a number for the records of a snapshot in any order, as each controller writes them in its own; 0 when not all can be read.
func content(log *metalog.Log, n metalog.Name) (sum uint64) {
	f, err := log.Open(n)
	if err != nil {
		return 0
	}
	defer f.Close()
	var it record.Iterator
	for b, err := range f.Batches(0) {
		if err != nil {
			return 0
		}
		for it.Start(&b.Batch, b.Data); it.Next(); {
			sum += maphash.Bytes(seed, it.Record().Value)
		}
		if it.Err() != nil {
			return 0
		}
	}
	if unfinished, err := f.Unfinished(); unfinished != nil || err != nil {
		return 0
	}
	return sum
}

// compareState compares the state of a copy before an offset with that of the reference. It is nil when one of them is not known, as its log begins
// later.
func compareState(c *copies.Copy, reference func() (*image.Image, error), at int64, secrets bool) (*StateDifference, error) {
	own, err := stateOf(c, at)
	if err != nil || own == nil {
		return nil, err
	}
	state, err := reference()
	if err != nil || state == nil {
		return nil, err
	}
	d := &StateDifference{Copy: c.Name, SameOffset: at != image.End, Offset: min(at, c.End), Changes: []image.Change{}}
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
			d.Changes = append(d.Changes, image.Masked([]image.Change{change}, secrets)...)
		}
	}
	return d, nil
}

// stateOf returns the state before an offset; nil when it is not known.
func stateOf(c *copies.Copy, at int64) (*image.Image, error) {
	img, err := image.Load(c.Log, at, nil)
	if errors.As(err, new(*metalog.UnknownError)) {
		return nil, nil
	}
	return img, err
}
