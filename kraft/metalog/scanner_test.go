package metalog_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// The tests in this file corrupt one batch of a segment with equally sized batches.
const (
	scanBatches      = 40
	scanBatchRecords = 3
)

// TestCorruptLength verifies that only one batch is lost if its corrupt length field
// points to a later batch or to the end of the file.
func TestCorruptLength(t *testing.T) {
	const lengthPos = 8 // position of the length field in a batch
	valid := encodeBatches(scanBatches, scanBatchRecords)
	batchSize := len(valid) / scanBatches

	// Corrupt the first batch, one in the middle, and the last one that has a successor.
	corruptBatches := []int{0, 17, scanBatches - 2}
	for _, corrupt := range corruptBatches {
		for spanned := 1; corrupt+spanned < scanBatches; spanned++ {
			t.Run(fmt.Sprintf("batch %d spans %d others", corrupt, spanned), func(t *testing.T) {
				data := slices.Clone(valid)
				length := (1+spanned)*batchSize - record.LogOverhead
				binary.BigEndian.PutUint32(data[corrupt*batchSize+lengthPos:], uint32(length))

				checkOneBadLength(t, openSegment(t, data), int64(corrupt*scanBatchRecords))
			})
		}
	}
}

// checkOneBadLength verifies that the batch at baseOffset is reported as BadLength, and that
// all other batches of f are read.
func checkOneBadLength(t *testing.T, f *metalog.File, baseOffset int64) {
	t.Helper()
	var result scanResult
	for b, err := range f.Batches(0) {
		result.add(b, err)
	}

	if got := len(result.batches); got != scanBatches-1 {
		t.Errorf("got %d batches, want %d", got, scanBatches-1)
	}
	damage := result.checkOnlyDamage(t, metalog.BadLength, baseOffset)
	if want := baseOffset + scanBatchRecords - 1; damage.LastOffset != want {
		t.Errorf("damage ends at offset %d, want %d", damage.LastOffset, want)
	}
}

// TestCorruptBaseOffset verifies that both the iterator and the chunk reader repair a base
// offset with a flipped bit.
func TestCorruptBaseOffset(t *testing.T) {
	const batchesPerChunk = 7
	valid := encodeBatches(scanBatches, scanBatchRecords)
	batchSize := len(valid) / scanBatches

	// The last batch is left out, because the repair relies on the header of the next batch.
	corruptBatches := []int{0, 1, 20, scanBatches - 2}
	flippedBits := []int{0, 7, 33, 56} // from small errors to huge ones

	for _, corrupt := range corruptBatches {
		for _, bit := range flippedBits {
			// The base offset is the first field of a batch.
			baseOffset := int64(corrupt * scanBatchRecords)
			flipped := uint64(baseOffset) ^ (1 << bit)
			data := slices.Clone(valid)
			binary.BigEndian.PutUint64(data[corrupt*batchSize:], flipped)

			name := fmt.Sprintf("batch %d bit %d", corrupt, bit)
			t.Run(name+" iterator", func(t *testing.T) {
				var result scanResult
				for b, err := range openSegment(t, data).Batches(0) {
					result.add(b, err)
				}
				_ = result.checkOnlyDamage(t, metalog.BadOffset, baseOffset)
				result.checkAllOffsets(t)
			})
			t.Run(name+" chunks", func(t *testing.T) {
				var result scanResult
				readChunkEntries(t, openSegment(t, data), int64(batchesPerChunk*batchSize), result.add)
				_ = result.checkOnlyDamage(t, metalog.BadOffset, baseOffset)
				result.checkAllOffsets(t)
			})
		}
	}
}

// scanResult collects the batch headers and the errors of a scan.
type scanResult struct {
	batches []record.Batch
	errs    []error
}

func (r *scanResult) add(b metalog.Batch, err error) {
	if b.Data != nil {
		r.batches = append(r.batches, b.Batch)
	}
	if err != nil {
		r.errs = append(r.errs, err)
	}
}

// checkOnlyDamage verifies that the only error is damage of the given kind that starts at
// firstOffset, and returns that damage.
func (r *scanResult) checkOnlyDamage(t *testing.T, kind metalog.DamageKind, firstOffset int64) *metalog.Damage {
	t.Helper()
	if len(r.errs) != 1 {
		t.Fatalf("errors = %v, want one", r.errs)
	}

	damage := asDamage(t, r.errs[0])
	if damage.Kind != kind {
		t.Errorf("damage kind = %q, want %q", damage.Kind, kind)
	}
	if damage.FirstOffset != firstOffset {
		t.Errorf("damage starts at offset %d, want %d", damage.FirstOffset, firstOffset)
	}
	return damage
}

// checkAllOffsets verifies that the batches cover all offsets of the segment in order.
func (r *scanResult) checkAllOffsets(t *testing.T) {
	t.Helper()
	var next int64
	for i, b := range r.batches {
		if b.BaseOffset != next {
			t.Fatalf("batch %d starts at offset %d, want %d", i, b.BaseOffset, next)
		}
		next = b.NextOffset()
	}
	if want := int64(scanBatches * scanBatchRecords); next != want {
		t.Errorf("end offset = %d, want %d", next, want)
	}
}
