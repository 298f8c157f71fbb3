package remote

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FuzzChecked verifies that validateBatches accepts only whole, consecutive batches.
func FuzzChecked(f *testing.F) {
	b := metalog.BatchBuilder{Next: 7}
	b.Values(1, []byte{1, 2, 3}, []byte{4})
	b.Values(2, []byte{5})
	f.Add(b.Data, int64(7))
	f.Add(b.Data, int64(8))
	f.Add(b.Data[:len(b.Data)-1], int64(7))
	f.Fuzz(func(t *testing.T, data []byte, next int64) {
		size, after, err := validateBatches(data, next)
		if size < 0 || size > len(data) || (err == nil) != (size == len(data)) {
			t.Fatalf("validateBatches accepted %d of %d bytes with error %v", size, len(data), err)
		}
		last := next
		for b := range batches(data[:size]) {
			last = b.NextOffset()
		}
		if last != after || after < next {
			t.Errorf("validateBatches from offset %d returned the next offset %d, want %d", next, after, last)
		}
	})
}
