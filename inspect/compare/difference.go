package compare

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A Difference is the first offset at which a copy and the reference differ.
type Difference struct {
	Kind   Relation `json:"kind"` // Diverged or Damaged
	Offset int64    `json:"offset"`
	Sides  [2]Side  `json:"sides"` // the reference, then the other copy
}

// A Side is one copy's version of a [Difference].
type Side struct {
	Copy  string     `json:"copy"`
	Batch *BatchView `json:"batch,omitempty"` // nil if the copy has no batch at the offset
}

// A BatchView is a record batch, decoded for display.
type BatchView struct {
	File        string          `json:"file"`
	Position    int64           `json:"position"`
	BaseOffset  int64           `json:"firstOffset"`
	LastOffset  int64           `json:"lastOffset"`
	LeaderEpoch int32           `json:"epoch"`
	Time        image.Timestamp `json:"time,omitzero"` // greatest timestamp of the records
	Size        int             `json:"size"`          // in bytes
	CRC         uint32          `json:"crc"`
	Damage      string          `json:"error,omitempty"`
	Count       int32           `json:"recordCount"`
	Records     []RecordView    `json:"records"`
}

// A RecordView is a record, decoded for display.
type RecordView struct {
	Offset int64           `json:"offset"`
	Type   string          `json:"type"`
	Data   json.RawMessage `json:"data,omitempty"`
}

// maxRecords limits the length of [BatchView.Records].
const maxRecords = 100

// firstDifference returns the earliest difference between ref and any copy, or nil if there
// is none. all is in the order of r.Copies.
func (r *Report) firstDifference(all []*copies.Copy, ref *copies.Copy, showSecrets bool) (*Difference, error) {
	first := -1
	for i, c := range r.Copies {
		differs := c.Relation == Diverged || c.Relation == Damaged
		if differs && (first < 0 || c.AgreesUntil < r.Copies[first].AgreesUntil) {
			first = i
		}
	}
	if first < 0 {
		return nil, nil
	}

	d := &Difference{Kind: r.Copies[first].Relation, Offset: r.Copies[first].AgreesUntil}
	for i, c := range []*copies.Copy{ref, all[first]} {
		batch, err := viewBatch(c, d.Offset, showSecrets)
		if err != nil {
			return nil, err
		}
		d.Sides[i] = Side{Copy: c.Name, Batch: batch}
	}
	return d, nil
}

// viewBatch returns the batch of c that contains offset, or nil if there is none.
func viewBatch(c *copies.Copy, offset int64, showSecrets bool) (*BatchView, error) {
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

		view := &BatchView{
			File:        b.File.Path,
			Position:    b.Position,
			BaseOffset:  b.BaseOffset,
			LastOffset:  b.LastOffset(),
			LeaderEpoch: b.LeaderEpoch,
			Time:        image.Timestamp(b.MaxTimestamp),
			Size:        len(b.Data),
			CRC:         b.CRC,
			Count:       b.Count,
			Records:     []RecordView{},
		}
		if damage != nil {
			view.Damage = fmt.Sprintf("%s: %v", damage.Kind, damage.Err)
		} else {
			view.addRecords(&b, showSecrets)
		}
		return view, nil
	}
	return nil, nil
}

// addRecords decodes the first records of b. It records a malformed batch in v.Damage.
func (v *BatchView) addRecords(b *metalog.Batch, showSecrets bool) {
	var it record.Iterator
	it.Start(&b.Batch, b.Data)
	for it.Next() && len(v.Records) < maxRecords {
		rec := it.Record()
		name, data, err := dump.Describe(b, rec, showSecrets)
		if err != nil {
			name = fmt.Sprintf("unreadable %s (%v)", name, err)
		}
		v.Records = append(v.Records, RecordView{Offset: b.Offset(rec), Type: name, Data: data})
	}

	if err := it.Err(); err != nil {
		v.Damage = err.Error()
	}
}
