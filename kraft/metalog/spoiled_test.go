package metalog_test

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSpoiledLength: a length that leads to any later batch, or to the end of the file, hides nothing but its own batch.
func TestSpoiledLength(t *testing.T) {
	const count, n = 40, 3
	valid := batches(count, n)
	size := len(valid) / count
	for _, first := range []int{0, 17, count - 2} {
		for swallowed := 1; first+swallowed < count; swallowed++ {
			data := slices.Clone(valid)
			binary.BigEndian.PutUint32(data[first*size+8:], uint32((swallowed+1)*size-12))
			f := segment(t, data)
			seen, damaged := 0, 0
			for b, err := range f.Batches(0) {
				var d *metalog.Damage
				if errors.As(err, &d) {
					damaged++
					if d.Kind != metalog.BadLength || d.FirstOffset != int64(first*n) || d.LastOffset != int64(first*n+n-1) {
						t.Fatalf("%d swallowed from %d on: %v", swallowed, first, d)
					}
				}
				if b.Data != nil {
					seen++
				}
			}
			if seen != count-1 || damaged != 1 {
				t.Fatalf("%d swallowed from %d on: %d batches, %d damaged regions", swallowed, first, seen, damaged)
			}
		}
	}
}

// TestSpoiledOffset reads a batch whose base offset is spoiled at the offsets it must have, in one piece and in chunks.
func TestSpoiledOffset(t *testing.T) {
	const count, n = 40, 3
	valid := batches(count, n)
	size := len(valid) / count
	for _, at := range []int{0, 1, 20, count - 2} {
		for _, bit := range []int{0, 7, 33, 56} {
			data := slices.Clone(valid)
			data[at*size+7-bit/8] ^= 1 << (bit % 8)
			f := segment(t, data)
			next, damaged := int64(0), 0
			look := func(b *metalog.Batch, d *metalog.Damage) {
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
				look(&b, d)
			}
			if next != count*n || damaged != 1 {
				t.Fatalf("batch %d, bit %d: read up to %d, %d damaged", at, bit, next, damaged)
			}
			next = 0
			r := chunksOf(t, f, int64(size*7))
			for c, err := r.Next(); c != nil; c, err = r.Next() {
				if err != nil {
					t.Fatal(err)
				}
				if err := c.Entries(func(e *metalog.Entry) bool { look(&e.Batch, e.Damage); return true }); err != nil {
					t.Fatal(err)
				}
			}
			if next != count*n || damaged != 2 {
				t.Fatalf("batch %d, bit %d, in chunks: read up to %d, %d damaged", at, bit, next, damaged)
			}
		}
	}
}
