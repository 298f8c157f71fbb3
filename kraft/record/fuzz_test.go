package record_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// fuzzLimit is a small decompression limit in bytes, which keeps fuzzing fast.
const fuzzLimit = 1 << 20

// FuzzBatch parses arbitrary bytes and verifies that valid batches survive a round trip.
func FuzzBatch(f *testing.F) {
	seeds, err := filepath.Glob("testdata/kafka/v*.bin")
	if err != nil {
		f.Fatal(err)
	}

	for _, path := range seeds {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}

		f.Add(data)
	}

	for path, file := range corpus.Load(f, corpusDir, "damage") {
		if corpus.IsRecords(path) {
			f.Add(file.Data[:min(len(file.Data), 2000)])
		}
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		b, whole, err := record.Parse(data)
		if err != nil {
			return
		}

		records, err := readAllRecords(&b, whole)
		if err != nil || len(records) == 0 || records[len(records)-1].OffsetDelta > int64(b.LastOffsetDelta) {
			return
		}

		again, whole, err := record.Parse(record.AppendBatch(nil, b, records))
		if err != nil || record.CheckCRC(whole) != nil {
			t.Fatalf("the re-encoded batch is invalid: %v", err)
		}

		same, err := readAllRecords(&again, whole)
		equal := func(a, b record.Record) bool { return formatRecord(&a) == formatRecord(&b) }
		if err != nil || !slices.EqualFunc(records, same, equal) {
			t.Errorf("re-encoded records = %v, %v; want %v", same, err, records)
		}
	})
}

// readAllRecords returns copies of the records of a batch.
func readAllRecords(b *record.Batch, data []byte) ([]record.Record, error) {
	it := record.Iterator{Decompressor: record.Decompressor{Limit: fuzzLimit}}
	it.Start(b, data)
	var records []record.Record
	for it.Next() {
		r := *it.Record()
		r.Headers = slices.Clone(r.Headers)
		records = append(records, r)
	}
	return records, it.Err()
}

// FuzzDecompress verifies that no input makes a codec panic or exceed the limit.
func FuzzDecompress(f *testing.F) {
	bomb := make([]byte, 4*fuzzLimit)
	for _, c := range codecs {
		f.Add(byte(c), compressRecord(c, []byte("seed")))
		f.Add(byte(c), compressRecord(c, bomb))
		f.Add(byte(c), compressRecord(c, bytes.Repeat([]byte("0123456789"), 5000)))
	}

	f.Fuzz(func(t *testing.T, codec byte, src []byte) {
		d := record.Decompressor{Limit: fuzzLimit}
		c := record.Compression(codec % 5)
		got, err := d.Decompress(c, src)
		if c != record.Uncompressed && len(got) > fuzzLimit {
			t.Errorf("Decompress(%s, %d bytes) = %d bytes, %v; want at most %d", c, len(src), len(got), err, fuzzLimit)
		}
	})
}
