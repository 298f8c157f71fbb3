package metalog_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// TestChunksMatchIterator verifies that the chunk reader and the iterator agree on randomly damaged
// files, for several chunk sizes.
func TestChunksMatchIterator(t *testing.T) {
	const (
		rounds     = 300
		batchCount = 40
	)
	chunkSizes := []int64{record.HeaderSize, 200, 1000, 5000}

	rnd := rand.New(rand.NewPCG(1, 2))
	for round := range rounds {
		recordCount := 1 + rnd.IntN(6)
		data := encodeBatches(batchCount, recordCount)
		corruptions := rnd.IntN(6)
		for range corruptions {
			data = corruptRandomly(rnd, data)
		}

		want := describeFile(t, openSegment(t, data))
		for _, size := range chunkSizes {
			if got := describeChunks(t, openSegment(t, data), size); !slices.Equal(got, want) {
				t.Fatalf("round %d, chunks of %d bytes:\n%s\nwant:\n%s",
					round, size, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	}
}

// corruptRandomly flips a bit of data, or deletes, inserts or overwrites a range of bytes.
// It modifies data, and never returns an empty slice.
func corruptRandomly(rnd *rand.Rand, data []byte) []byte {
	const (
		maxRangeSize     = 400
		maxInsertedZeros = 300
	)

	pos := rnd.IntN(len(data))
	switch rnd.IntN(4) {
	case 0: // Flip a bit.
		data[pos] ^= 1 << rnd.IntN(8)
	case 1: // Delete a range.
		end := min(len(data), pos+rnd.IntN(maxRangeSize))
		data = slices.Delete(data, pos, end)
	case 2: // Insert zeros.
		zeros := make([]byte, rnd.IntN(maxInsertedZeros))
		data = slices.Insert(data, pos, zeros...)
	case 3: // Overwrite a range with the start of the file.
		copy(data[pos:], data[:rnd.IntN(maxRangeSize)])
	}

	if len(data) == 0 {
		return []byte{0}
	}
	return data
}

// describeChunks is like describeFile, but reads f in chunks of about size bytes.
func describeChunks(t *testing.T, f *metalog.File, size int64) []string {
	t.Helper()
	var lines []string
	readChunkEntries(t, f, size, func(b metalog.Batch, err error) {
		lines = append(lines, describeEntry(t, b, err))
	})
	return lines
}
