package metalog_test

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestCorruptLength verifies that only one batch is lost if its corrupt length field
// points to a later batch or to the end of the file.
func TestCorruptLength(t *testing.T) {
	const (
		batchCount   = 40
		batchRecords = 3
	)
	valid := encodeBatches(batchCount, batchRecords)
	size := len(valid) / batchCount
	for _, first := range []int{0, 17, batchCount - 2} {
		for spanned := 1; first+spanned < batchCount; spanned++ {
			data := slices.Clone(valid)

			// The length field is at byte 8, and excludes the first 12 bytes of the batch.
			binary.BigEndian.PutUint32(data[first*size+8:], uint32((spanned+1)*size-12))
			f := openSegment(t, data)

			var seen, damaged int
			for b, err := range f.Batches(0) {
				var d *metalog.Damage
				if errors.As(err, &d) {
					damaged++
					baseOffset := int64(first * batchRecords)
					coversBatch := d.FirstOffset == baseOffset && d.LastOffset == baseOffset+batchRecords-1
					if d.Kind != metalog.BadLength || !coversBatch {
						t.Fatalf("batch %d spans %d others: got %v, want BadLength for its own offsets",
							first, spanned, d)
					}
				}
				if b.Data != nil {
					seen++
				}
			}
			if seen != batchCount-1 || damaged != 1 {
				t.Fatalf("batch %d spans %d others: got %d batches and %d damaged regions, want %d and 1",
					first, spanned, seen, damaged, batchCount-1)
			}
		}
	}
}

// TestCorruptBaseOffset verifies that both the iterator and the chunk reader repair a base
// offset with a flipped bit.
func TestCorruptBaseOffset(t *testing.T) {
	const (
		batchCount   = 40
		batchRecords = 3
	)
	valid := encodeBatches(batchCount, batchRecords)
	size := len(valid) / batchCount
	for _, at := range []int{0, 1, 20, batchCount - 2} {
		for _, bit := range []int{0, 7, 33, 56} {
			data := slices.Clone(valid)

			// The base offset is a big-endian integer in the first 8 bytes of the batch.
			data[at*size+7-bit/8] ^= 1 << (bit % 8)
			f := openSegment(t, data)

			next := int64(0)
			damaged := 0
			check := func(b *metalog.Batch, d *metalog.Damage) {
				if d != nil && d.Kind == metalog.BadOffset && d.FirstOffset == int64(at*batchRecords) {
					damaged++
				} else if d != nil {
					t.Fatalf("batch %d, bit %d: got %v, want BadOffset at offset %d", at, bit, d, at*batchRecords)
				}
				if b.Data != nil {
					if b.BaseOffset != next {
						t.Fatalf("batch %d, bit %d: offset %d, want %d", at, bit, b.BaseOffset, next)
					}
					next = b.NextOffset()
				}
			}
			for b, err := range f.Batches(0) {
				var d *metalog.Damage
				errors.As(err, &d)
				check(&b, d)
			}
			if next != batchCount*batchRecords || damaged != 1 {
				t.Fatalf("batch %d, bit %d: got end offset %d and %d errors, want %d and 1",
					at, bit, next, damaged, batchCount*batchRecords)
			}

			// Read the same file again in chunks.
			next = 0
			damaged = 0
			r := newChunkReader(t, f, int64(size*7))
			for {
				chunk, err := r.Next()
				if err != nil {
					t.Fatal(err)
				}
				if chunk == nil {
					break
				}

				err = chunk.Entries(func(e *metalog.Entry) bool {
					check(&e.Batch, e.Damage)
					return true
				})
				if err != nil {
					t.Fatal(err)
				}
			}
			if next != batchCount*batchRecords || damaged != 1 {
				t.Fatalf("batch %d, bit %d, in chunks: got end offset %d and %d errors, want %d and 1",
					at, bit, next, damaged, batchCount*batchRecords)
			}
		}
	}
}
