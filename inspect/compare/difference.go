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

// A Difference is the first offset at which a node's copy of the metadata log differs
// from the reference, which is the most recent copy.
type Difference struct {
	Kind   Relation `json:"kind"` // Diverged or Damaged
	Offset int64    `json:"offset"`
	Sides  [2]Side  `json:"sides"` // the reference, then the other copy
}

// A Side is one copy's version of a [Difference].
type Side struct {
	Copy  string     `json:"copy"`            // name of the copy
	Batch *BatchView `json:"batch,omitempty"` // nil if the copy has no batch at the offset
}

// A BatchView is a record batch, decoded for display.
type BatchView struct {
	File        string          `json:"file"`
	Position    int64           `json:"position"` // in bytes from the start of File
	BaseOffset  int64           `json:"firstOffset"`
	LastOffset  int64           `json:"lastOffset"`
	LeaderEpoch int32           `json:"epoch"`
	Time        image.Timestamp `json:"time,omitzero"` // greatest timestamp of the records
	Size        int             `json:"size"`          // in bytes
	CRC         uint32          `json:"crc"`
	Damage      string          `json:"error,omitempty"` // empty if the batch is intact
	Count       int32           `json:"recordCount"`     // according to the batch header
	Records     []RecordView    `json:"records"`         // at most maxRecords
}

// A RecordView is a record, decoded for display.
type RecordView struct {
	Offset int64           `json:"offset"`
	Type   string          `json:"type"`
	Data   json.RawMessage `json:"data,omitempty"`
}

// maxRecords limits the length of [BatchView.Records].
const maxRecords = 100

// firstDifference returns the earliest difference between ref and any other copy, or nil
// if there is none. r.Copies[i] must describe all[i].
func (r *Report) firstDifference(all []*copies.Copy, ref *copies.Copy, showSecrets bool) (*Difference, error) {
	index, found := earliestDiffering(r.Copies)
	if !found {
		return nil, nil
	}

	difference := &Difference{Kind: r.Copies[index].Relation, Offset: r.Copies[index].AgreesUntil}
	for side, c := range []*copies.Copy{ref, all[index]} {
		batch, err := viewBatch(c, difference.Offset, showSecrets)
		if err != nil {
			return nil, err
		}
		difference.Sides[side] = Side{Copy: c.Name, Batch: batch}
	}
	return difference, nil
}

// earliestDiffering returns the index of the diverged or damaged copy that stops agreeing
// with the reference at the lowest offset.
func earliestDiffering(reports []CopyReport) (index int, found bool) {
	for i, report := range reports {
		if report.Relation != Diverged && report.Relation != Damaged {
			continue
		}
		if !found || report.AgreesUntil < reports[index].AgreesUntil {
			index = i
			found = true
		}
	}
	return index, found
}

// viewBatch returns the batch of c that contains offset, or nil if there is none.
func viewBatch(c *copies.Copy, offset int64, showSecrets bool) (*BatchView, error) {
	for batch, err := range c.Log.Batches(offset) {
		damage, isDamaged := errors.AsType[*metalog.Damage](err)
		if err != nil && !isDamaged {
			return nil, err
		}
		if batch.Data == nil {
			continue // a damaged region that contains no batch
		}
		if batch.BaseOffset > offset {
			return nil, nil
		}
		return newBatchView(&batch, damage, showSecrets), nil
	}
	return nil, nil
}

// newBatchView describes b. Its records are decoded only if damage is nil.
func newBatchView(b *metalog.Batch, damage *metalog.Damage, showSecrets bool) *BatchView {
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
		view.addRecords(b, showSecrets)
	}
	return view
}

// addRecords decodes up to maxRecords records of b. If b is malformed, it sets v.Damage.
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
