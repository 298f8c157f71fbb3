package metalog_test

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// seekBatches is the number of batches in the segments that the tests seek in.
	seekBatches = 20000

	// recordsPerBatch is the number of records in each of those batches.
	recordsPerBatch = 3

	// indexInterval is the number of batches between two index entries.
	indexInterval = 40

	// maxSeekDistance is how many bytes before its target a seek may stop.
	maxSeekDistance = 300 << 10
)

// encodeSmallBatches returns a segment of count batches with three records each, and the
// byte position of each batch.
func encodeSmallBatches(count int) (data []byte, positions []int64) {
	for i := range count {
		positions = append(positions, int64(len(data)))
		data = append(data, encodeBatch(int64(recordsPerBatch*i), 1, recordsPerBatch)...)
	}
	return data, positions
}

// lastOffsetOfBatch returns the last offset in batch i of encodeSmallBatches.
func lastOffsetOfBatch(i int) uint32 {
	return uint32((i+1)*recordsPerBatch - 1)
}

// encodeOffsetIndex returns a valid offset index for the result of encodeSmallBatches.
func encodeOffsetIndex(positions []int64) []byte {
	var index []byte
	for i := indexInterval; i < len(positions); i += indexInterval {
		index = binary.BigEndian.AppendUint32(index, lastOffsetOfBatch(i))
		index = binary.BigEndian.AppendUint32(index, uint32(positions[i]))
	}
	return index
}

// TestSeekOffset verifies that seeking works with a valid, missing or corrupt index.
func TestSeekOffset(t *testing.T) {
	data, positions := encodeSmallBatches(seekBatches)
	valid := encodeOffsetIndex(positions)
	random := make([]byte, len(valid))
	rnd := rand.New(rand.NewPCG(1, 1))
	for i := range random {
		random[i] = byte(rnd.Uint32())
	}

	indexes := map[string][]byte{
		"valid":        valid,
		"none":         nil,
		"preallocated": slices.Concat(valid, make([]byte, 4096)),
		"random":       random,
		"truncated":    valid[:13], // ends within the second entry
		"zeros":        make([]byte, 800),
	}

	// The offsets are at the start of the segment, around the first index entry, in the
	// middle, around the end, and far beyond the end.
	offsets := []int64{0, 1, 2, 3, 119, 120, 122, 29999, 30000, 45677, 59998, 59999, 60000, 1 << 40}

	for name, index := range indexes {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{segmentName: {Data: data}}
			if index != nil {
				files["00000000000000000000.index"] = &fstest.MapFile{Data: index}
			}

			f := openFile(t, files, segmentName)
			for _, offset := range offsets {
				pos, err := f.SeekOffset(offset)
				if err != nil {
					t.Fatalf("SeekOffset(%d): %v", offset, err)
				}

				batchPos := positions[min(offset/recordsPerBatch, seekBatches-1)]
				if pos > batchPos {
					t.Errorf("SeekOffset(%d) = %d, want at most %d", offset, pos, batchPos)
				}
				if earliest := batchPos - maxSeekDistance; pos < earliest {
					t.Errorf("SeekOffset(%d) = %d, want at least %d", offset, pos, earliest)
				}
			}
		})
	}
}

// TestSeekDamaged verifies that random corruption never makes a seek overshoot.
func TestSeekDamaged(t *testing.T) {
	data, positions := encodeSmallBatches(seekBatches)
	const (
		corruptBytes = 200
		seekCount    = 200
	)
	rnd := rand.New(rand.NewPCG(3, 1))
	for range corruptBytes {
		data[rnd.IntN(len(data))] ^= 0xff
	}

	f := openSegment(t, data)
	for range seekCount {
		offset := rnd.Int64N(recordsPerBatch * seekBatches)
		pos, err := f.SeekOffset(offset)
		if err != nil {
			t.Fatalf("SeekOffset(%d): %v", offset, err)
		}
		if limit := positions[offset/recordsPerBatch]; pos > limit {
			t.Errorf("SeekOffset(%d) = %d, want at most %d", offset, pos, limit)
		}
	}
}

// TestSeekWithZeroedHeader verifies that a batch with a zeroed offset and epoch, which the
// CRC does not cover, never makes a seek overshoot.
func TestSeekWithZeroedHeader(t *testing.T) {
	const batchCount = 400
	valid := encodeBatches(batchCount, recordsPerBatch)
	batchSize := len(valid) / batchCount
	for batchPos := batchSize; batchPos < len(valid); batchPos += batchSize {
		data := slices.Clone(valid)
		clear(data[batchPos : batchPos+8])     // base offset
		clear(data[batchPos+12 : batchPos+16]) // leader epoch
		f := openSegment(t, data)

		// Offset 4 is in the second batch, and epoch 1 starts with the first.
		byOffset, err := f.SeekOffset(4)
		if err != nil {
			t.Fatalf("zeroed header at byte %d: SeekOffset(4): %v", batchPos, err)
		}
		if byOffset > int64(batchSize) {
			t.Errorf("zeroed header at byte %d: SeekOffset(4) = %d, want at most %d", batchPos, byOffset, batchSize)
		}

		byEpoch, err := f.SeekEpoch(1)
		if err != nil {
			t.Fatalf("zeroed header at byte %d: SeekEpoch(1): %v", batchPos, err)
		}
		if byEpoch > 0 {
			t.Errorf("zeroed header at byte %d: SeekEpoch(1) = %d, want 0", batchPos, byEpoch)
		}
	}
}

// TestSeekTime verifies that SeekTime stops at or before the first batch with the
// timestamp.
func TestSeekTime(t *testing.T) {
	data, positions := encodeSmallBatches(seekBatches)
	var timeIndex []byte
	for i := indexInterval; i < seekBatches; i += indexInterval {
		timeIndex = binary.BigEndian.AppendUint64(timeIndex, uint64(firstTimestamp+recordsPerBatch*i))
		timeIndex = binary.BigEndian.AppendUint32(timeIndex, lastOffsetOfBatch(i))
	}

	entrySize := metalog.TimeIndex.EntrySize()
	entryCount := len(timeIndex) / entrySize
	middle := entryCount / 2 * entrySize
	tests := map[string]struct {
		index     []byte // nil for no file
		wantClose bool   // the seek must end within maxSeekDistance of the batch
	}{
		"valid":          {index: timeIndex, wantClose: true},
		"none":           {},
		"swapped halves": {index: slices.Concat(timeIndex[middle:], timeIndex[:middle])},
	}

	// The targets are batches at the start, after the first index entry, in the middle and at
	// the end.
	targetBatches := []int64{0, 1, indexInterval + 1, 12345, seekBatches - 1}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{segmentName: {Data: data}}
			if test.index != nil {
				files["00000000000000000000.timeindex"] = &fstest.MapFile{Data: test.index}
			}

			f := openFile(t, files, segmentName)
			for _, i := range targetBatches {
				pos, err := f.SeekTime(firstTimestamp + recordsPerBatch*i)
				if err != nil {
					t.Fatalf("SeekTime(batch %d): %v", i, err)
				}
				if pos > positions[i] {
					t.Errorf("SeekTime(batch %d) = %d, want at most %d", i, pos, positions[i])
				}

				if earliest := positions[i] - maxSeekDistance; test.wantClose && pos < earliest {
					t.Errorf("SeekTime(batch %d) = %d, want at least %d", i, pos, earliest)
				}
			}
		})
	}
}

func TestSeekEmpty(t *testing.T) {
	pos, err := openSegment(t, nil).SeekOffset(5)
	if err != nil {
		t.Fatalf("SeekOffset(5) in an empty segment: %v", err)
	}
	if pos != 0 {
		t.Errorf("SeekOffset(5) in an empty segment = %d, want 0", pos)
	}
}
