package metalog_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// The positions of two fields in a batch header.
const (
	batchLengthPos = 8
	batchCRCPos    = 17
)

// padBatch returns a valid batch of the given size with one offset. Its records are not decoded.
func padBatch(offset int64, size int) []byte {
	batch := make([]byte, size)
	copy(batch, encodeBatch(offset, 1, 1))
	binary.BigEndian.PutUint32(batch[batchLengthPos:], uint32(size-record.LogOverhead))
	binary.BigEndian.PutUint32(batch[batchCRCPos:], record.Checksum(batch))
	return batch
}

// TestLargeTopicBatch checks that a topic's batch can exceed the size of any metadata batch, and that
// such a batch can still be found damaged.
func TestLargeTopicBatch(t *testing.T) {
	first, large, last := encodeBatch(0, 1, 1), padBatch(1, 70<<20), encodeBatch(2, 1, 1)
	segment := slices.Concat(first, large, last)
	largeEnd := len(first) + len(large)

	truncated, badCRC := []metalog.DamageKind{metalog.Truncated}, []metalog.DamageKind{metalog.BadCRC}
	tests := []struct {
		name       string
		size       int
		isCorrupt  bool
		wantEnd    int64
		wantDamage []metalog.DamageKind
	}{
		{name: "in the middle", size: len(segment), wantEnd: 3},
		{name: "at the end", size: largeEnd, wantEnd: 2},
		{name: "before a torn batch", size: largeEnd + 30, wantEnd: 2, wantDamage: truncated},
		{name: "cut short", size: largeEnd - 1, wantEnd: 1, wantDamage: truncated},
		{name: "corrupt", size: len(segment), isCorrupt: true, wantEnd: 3, wantDamage: badCRC},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			segment[largeEnd-2] = 0
			if test.isCorrupt {
				segment[largeEnd-2] = 1
			}
			name := metalog.SegmentName(0)
			file, err := metalog.OpenTopicSegment(fstest.MapFS{name: {Data: segment[:test.size]}}, name, name)
			if err != nil {
				t.Fatal(err)
			}

			if end, _, err := file.End(); err != nil || end.Offset != test.wantEnd {
				t.Errorf("End() = %d, %v; want %d", end.Offset, err, test.wantEnd)
			}
			var damage []metalog.DamageKind
			for _, err := range file.Batches(0) {
				if err != nil {
					damage = append(damage, asDamage(t, err).Kind)
				}
			}
			if !slices.Equal(damage, test.wantDamage) {
				t.Errorf("Batches() yields the damage %v, want %v", damage, test.wantDamage)
			}
		})
	}
}

// TestMetadataBatchOverLimit checks that a batch of over 32 MiB is damage only if its CRC is wrong.
func TestMetadataBatchOverLimit(t *testing.T) {
	large := padBatch(1, 33<<20)
	for _, after := range [][]byte{nil, encodeBatch(2, 1, 1)} {
		for _, isCorrupt := range []bool{false, true} {
			segment := slices.Concat(encodeBatch(0, 1, 1), large, after)
			if isCorrupt {
				segment[len(large)/2] = 1
			}
			name := metalog.SegmentName(0)
			file, err := metalog.OpenFile(fstest.MapFS{name: {Data: segment}}, name, name)
			if err != nil {
				t.Fatal(err)
			}

			var errs []error
			for _, err := range file.Batches(0) {
				errs = append(errs, err)
			}
			err = errors.Join(errs...)
			_, isDamage := errors.AsType[*metalog.Damage](err)
			if isDamage != isCorrupt || fsx.IsTooLarge(err) == isCorrupt {
				t.Errorf("corrupt: %t, %d later bytes: got %v, want damage only if corrupt, or else the limit",
					isCorrupt, len(after), err)
			}
		}
	}
}

// TestTopicBatchOverLimit checks that a batch that is too large to read does not count as damage.
func TestTopicBatchOverLimit(t *testing.T) {
	const size = metalog.MaxTopicDataSize + 1
	header := encodeBatch(0, 1, 1)
	binary.BigEndian.PutUint32(header[batchLengthPos:], size-record.LogOverhead)

	// The file is sparse.
	dir, name := t.TempDir(), metalog.SegmentName(0)
	out, err := os.Create(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	_, headerErr := out.Write(header)
	_, nextErr := out.WriteAt(encodeBatch(1, 1, 1), size)
	if err := errors.Join(headerErr, nextErr, out.Close()); err != nil {
		t.Fatal(err)
	}

	file, err := metalog.OpenTopicSegment(os.DirFS(dir), name, name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if end, _, err := file.End(); !fsx.IsTooLarge(err) {
		t.Errorf("End() = %d, %v; want an error that names the limit", end.Offset, err)
	}
}
