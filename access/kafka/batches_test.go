package kafka

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FuzzValidateBatches verifies that validateBatches accepts only complete, consecutive batches.
func FuzzValidateBatches(f *testing.F) {
	// The first batch has offsets 7 and 8, and the second has offset 9.
	builder := metalog.BatchBuilder{Next: 7}
	builder.Values(1, []byte{1, 2, 3}, []byte{4})
	builder.Values(2, []byte{5})
	valid := builder.Data
	f.Add(valid, int64(7))
	f.Add(valid, int64(8))                // starts inside a batch
	f.Add(valid[:len(valid)-1], int64(7)) // the last batch is truncated

	f.Fuzz(func(t *testing.T, data []byte, startOffset int64) {
		size, nextOffset, err := validateBatches(data, startOffset)
		if size < 0 || size > len(data) {
			t.Fatalf("size = %d, want 0 to %d", size, len(data))
		}
		if err == nil && size < len(data) {
			t.Fatalf("size = %d without an error, want %d", size, len(data))
		}
		if err != nil && size == len(data) {
			t.Fatalf("error = %v although all %d bytes were accepted, want nil", err, size)
		}

		wantNextOffset := startOffset
		for batch := range batches(data[:size]) {
			wantNextOffset = batch.NextOffset()
		}
		if nextOffset != wantNextOffset {
			t.Errorf("nextOffset = %d for startOffset %d, want %d", nextOffset, startOffset, wantNextOffset)
		}
		if nextOffset < startOffset {
			t.Errorf("nextOffset = %d, want at least startOffset %d", nextOffset, startOffset)
		}
	})
}
