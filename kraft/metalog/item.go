package metalog

import (
	"encoding/binary"
	"iter"
)

// An Item is what the reader finds at one place in a file: a batch, damage, both, or a run of no-op
// batches. It exposes no batch directly, so that each caller must decide what a run means to it.
//
// The batches of a run are valid, and have one NoOpRecord each. They are adjacent in the file, and have
// one epoch, contiguous offsets and timestamps that do not decrease. A run comes without damage. One
// run can directly follow another, because a run ends with the reader's buffer.
//
// An item and its batches are valid until the next iteration.
type Item struct {
	first Entry

	run  []byte // the encoded batches of a run; nil for any other item
	last Batch  // valid only for a run
}

// IsRun reports whether the item is a run of no-op batches. A run has at least two batches.
func (it *Item) IsRun() bool { return it.run != nil }

// Damage returns the item's damage, or nil.
func (it *Item) Damage() *Damage { return it.first.Damage }

// Len returns the number of batches in a run, and 1 for any other item.
func (it *Item) Len() int64 { return max(1, int64(len(it.run))/noOpBatchSize) }

// Size returns the size in bytes of the item's batches.
func (it *Item) Size() int64 { return int64(max(len(it.run), len(it.first.Batch.Data))) }

// First returns the first batch of a run, or the only batch of another item. The batch's Data is nil
// if the item has only damage.
func (it *Item) First() *Batch { return &it.first.Batch }

// Last is like [Item.First], but returns the last batch of a run.
func (it *Item) Last() *Batch {
	if it.IsRun() {
		return &it.last
	}
	return &it.first.Batch
}

// At returns the batch with index i, which must be less than [Item.Len].
func (it *Item) At(i int64) Batch {
	b := it.first.Batch
	if i > 0 {
		start := i * noOpBatchSize
		b.Position += start
		b.Data = it.run[start : start+noOpBatchSize : start+noOpBatchSize]
		b.SetHeader(b.Data)
	}
	return b
}

// CRCAt is a faster way to get At(i).CRC. The item must be a run.
func (it *Item) CRCAt(i int64) uint32 {
	return binary.BigEndian.Uint32(it.run[i*noOpBatchSize+crcPos:])
}

// Crosses reports whether the item is a run that has batches on both sides of a bound of r. Otherwise,
// r contains either all records of a run or none.
func (it *Item) Crosses(r Range) bool {
	if !it.IsRun() {
		return false
	}
	first, last := it.First(), it.Last()
	return crosses(first.BaseOffset, last.BaseOffset, r.From, r.To) ||
		crosses(first.MaxTimestamp, last.MaxTimestamp, r.FromTime, r.ToTime)
}

// crosses reports whether a value enters or leaves [from, to] as it increases from first to last.
func crosses(first, last, from, to int64) bool {
	return (first < from && from <= last) || (first <= to && to < last)
}

// dropFirst removes the first count batches of a run, which must have more than count batches.
func (it *Item) dropFirst(count int64) {
	it.first.Batch = it.At(count)
	it.run = it.run[count*noOpBatchSize:]
	if it.Len() == 1 {
		it.run = nil
	}
}

// expand yields each batch of items, including all batches of their runs.
func expand(items iter.Seq2[*Item, error]) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		for item, err := range items {
			for i := range item.Len() {
				if !yield(item.At(i), err) {
					return
				}
			}
		}
	}
}
