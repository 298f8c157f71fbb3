package record_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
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

	const maxSeedSize = 2000 // bytes
	for path, file := range corpus.Load(f, corpusDir, "damage") {
		if corpus.IsRecords(path) {
			f.Add(file.Data[:min(len(file.Data), maxSeedSize)])
		}
	}

	f.Fuzz(func(t *testing.T, input []byte) {
		batch, data, err := record.Parse(input)
		if err != nil {
			return
		}
		records, err := readAllRecords(&batch, data)
		if err != nil || len(records) == 0 {
			return
		}

		// AppendBatch would correct the header of such a batch instead of reproducing it.
		if last := records[len(records)-1]; last.OffsetDelta > int64(batch.LastOffsetDelta) {
			return
		}
		checkRoundTrip(t, batch, records)
	})
}

// checkRoundTrip verifies that encoding records yields a valid batch with the same records.
func checkRoundTrip(t *testing.T, header record.Batch, records []record.Record) {
	t.Helper()
	encoded := record.AppendBatch(nil, header, records)
	batch, data, err := record.Parse(encoded)
	if err != nil {
		t.Fatalf("Parse of the re-encoded batch %x: %v", encoded, err)
	}
	if err := record.CheckCRC(data); err != nil {
		t.Fatalf("CheckCRC of the re-encoded batch %x: %v", encoded, err)
	}

	got, err := readAllRecords(&batch, data)
	if err != nil {
		t.Fatalf("reading the re-encoded batch %x: %v", encoded, err)
	}
	equal := func(a, b record.Record) bool { return formatRecord(&a) == formatRecord(&b) }
	if !slices.EqualFunc(got, records, equal) {
		t.Errorf("records after a round trip = %v, want %v", got, records)
	}
}

// readAllRecords returns the records of a batch. Their keys and values alias data or
// its decompressed form.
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
		const codecCount = record.Zstd + 1
		c := record.Compression(codec) % codecCount
		got, err := d.Decompress(c, src)
		if c != record.Uncompressed && len(got) > fuzzLimit {
			t.Errorf("Decompress(%s, %d bytes) = %d bytes, %v; want at most %d", c, len(src), len(got), err, fuzzLimit)
		}
	})
}
