package metalog_test

import (
	"bytes"
	"iter"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// drain consumes an iterator and ignores its errors.
func drain[T any](seq iter.Seq2[T, error]) {
	seq(func(T, error) bool { return true })
}

// FuzzFile reads arbitrary bytes as a segment and verifies that every byte belongs to
// exactly one batch or damaged region.
func FuzzFile(f *testing.F) {
	const (
		maxSeedSize = 4000
		chunkSize   = 300
	)
	files := corpus.Load(f, corpusDir, "damage")
	for _, path := range recordFiles(files) {
		data := files[path].Data
		f.Add(data[:min(len(data), maxSeedSize)])
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		file := openSegment(t, data)
		checkEntriesCover(t, file, int64(len(data)))

		// The other readers must not panic on the same bytes.
		drain(file.Records(0))
		anyOffset := int64(len(data)) / 3
		if _, err := file.SeekOffset(anyOffset); err != nil {
			t.Fatalf("SeekOffset(%d): %v", anyOffset, err)
		}
		describeChunks(t, file, chunkSize)
	})
}

// checkEntriesCover verifies that the batches and damaged regions of file are contiguous from
// byte 0 to fileSize.
func checkEntriesCover(t *testing.T, file *metalog.File, fileSize int64) {
	t.Helper()
	var pos int64
	for b, err := range file.Batches(0) {
		start := b.Position
		size := int64(len(b.Data))
		if b.Data == nil {
			damage := asDamage(t, err)
			start = damage.Position
			size = damage.Length
		}
		if start != pos {
			t.Fatalf("entry starts at byte %d, want %d", start, pos)
		}
		pos += size
	}
	if pos != fileSize {
		t.Fatalf("entries end at byte %d, want %d", pos, fileSize)
	}
}

// FuzzIndexes reads arbitrary bytes as indexes, and seeks with them.
func FuzzIndexes(f *testing.F) {
	const batchCount = 500
	data, positions := encodeSmallBatches(batchCount)
	f.Add(encodeOffsetIndex(positions), int64(700))
	f.Add(make([]byte, metalog.OffsetIndex.EntrySize()), int64(3))

	// The target serves both as an offset and as a timestamp.
	f.Fuzz(func(t *testing.T, index []byte, target int64) {
		drain(metalog.ReadIndex(bytes.NewReader(index), metalog.OffsetIndex, 0))
		drain(metalog.ReadIndex(bytes.NewReader(index), metalog.TimeIndex, 0))

		files := fstest.MapFS{
			segmentName:                      {Data: data},
			"00000000000000000000.index":     {Data: index},
			"00000000000000000000.timeindex": {Data: index},
		}
		file := openFile(t, files, segmentName)

		pos, err := file.SeekOffset(target)
		if err != nil {
			t.Fatalf("SeekOffset(%d): %v", target, err)
		}
		if target >= 0 {
			batch := min(target/recordsPerBatch, batchCount-1)
			if pos > positions[batch] {
				t.Errorf("SeekOffset(%d) = %d, want at most %d", target, pos, positions[batch])
			}
		}

		if _, err := file.SeekTime(target); err != nil {
			t.Errorf("SeekTime(%d): %v", target, err)
		}
	})
}

// FuzzStateFiles verifies that the parsers of the state files and of file names do not panic.
func FuzzStateFiles(f *testing.F) {
	seeds := []string{
		// quorum-state
		`{"leaderId":2,"leaderEpoch":3,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`,
		// leader-epoch-checkpoint
		"0\n2\n1 0\n4 412\n",
		// partition.metadata
		"version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ",
		// producer snapshot without entries
		"\x00\x01\x48\x67\x4b\xc7\x00\x00\x00\x00",
		"",
	}
	for _, seed := range seeds {
		f.Add([]byte(seed))
	}

	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = metalog.ParseQuorum(data)
		_, _ = metalog.ParseEpochs(data)
		_, _ = metalog.ParsePartitionMetadata(data)
		_, _ = datadir.ParseProducerState(data)
		metalog.ParseName(string(data))
	})
}
