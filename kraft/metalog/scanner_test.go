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
		count = 40 // batches
		n     = 3  // records per batch
	)
	valid := encodeBatches(count, n)
	size := len(valid) / count
	for _, first := range []int{0, 17, count - 2} {
		for swallowed := 1; first+swallowed < count; swallowed++ {
			data := slices.Clone(valid)
			binary.BigEndian.PutUint32(data[first*size+8:], uint32((swallowed+1)*size-12))
			f := openSegment(t, data)

			var seen, damaged int
			for b, err := range f.Batches(0) {
				var d *metalog.Damage
				if errors.As(err, &d) {
					damaged++
					coversBatch := d.FirstOffset == int64(first*n) && d.LastOffset == int64(first*n+n-1)
					if d.Kind != metalog.BadLength || !coversBatch {
						t.Fatalf("batch %d spans %d others: got %v, want BadLength for its own offsets",
							first, swallowed, d)
					}
				}
				if b.Data != nil {
					seen++
				}
			}
			if seen != count-1 || damaged != 1 {
				t.Fatalf("batch %d spans %d others: got %d batches and %d damaged regions, want %d and 1",
					first, swallowed, seen, damaged, count-1)
			}
		}
	}
}

// TestCorruptBaseOffset verifies that both the iterator and the chunk reader repair a base
// offset with a flipped bit.
func TestCorruptBaseOffset(t *testing.T) {
	const (
		count = 40 // batches
		n     = 3  // records per batch
	)
	valid := encodeBatches(count, n)
	size := len(valid) / count
	for _, at := range []int{0, 1, 20, count - 2} {
		for _, bit := range []int{0, 7, 33, 56} {
			data := slices.Clone(valid)
			data[at*size+7-bit/8] ^= 1 << (bit % 8)
			f := openSegment(t, data)

			next := int64(0)
			damaged := 0
			check := func(b *metalog.Batch, d *metalog.Damage) {
				if d != nil && d.Kind == metalog.BadOffset && d.FirstOffset == int64(at*n) {
					damaged++
				} else if d != nil {
					t.Fatal(d)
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
			if next != count*n || damaged != 1 {
				t.Fatalf("batch %d, bit %d: got end offset %d and %d errors, want %d and 1",
					at, bit, next, damaged, count*n)
			}

			// Read the same file again in chunks.
			next = 0
			r := newChunkReader(t, f, int64(size*7))
			for c, err := r.Next(); c != nil; c, err = r.Next() {
				if err != nil {
					t.Fatal(err)
				}
				err := c.Entries(func(e *metalog.Entry) bool {
					check(&e.Batch, e.Damage)
					return true
				})
				if err != nil {
					t.Fatal(err)
				}
			}
			if next != count*n || damaged != 2 {
				t.Fatalf("batch %d, bit %d, in chunks: got end offset %d and %d errors in total, want %d and 2",
					at, bit, next, damaged, count*n)
			}
		}
	}
}
