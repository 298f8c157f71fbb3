package record_test

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// largeBatch returns an uncompressed batch of 1000 records with 100 bytes each.
func largeBatch() []byte {
	records := make([]record.Record, 1000)
	for i := range records {
		records[i] = record.Record{OffsetDelta: int64(i), Value: fmt.Appendf(nil, "%0100d", i)}
	}
	return record.AppendBatch(nil, record.NewBatch(0, 1, 1700000000000), records)
}

// iterateBatch parses and verifies a batch, and returns the total size of its values.
func iterateBatch(tb testing.TB, it *record.Iterator, data []byte) (size int) {
	tb.Helper()
	b, batchData, err := record.Parse(data)
	if err != nil {
		tb.Fatal(err)
	}
	if err := record.CheckCRC(batchData); err != nil {
		tb.Fatal(err)
	}

	it.Start(&b, batchData)
	for it.Next() {
		size += len(it.Record().Value)
	}
	if err := it.Err(); err != nil {
		tb.Fatal(err)
	}
	return size
}

func TestNoAllocations(t *testing.T) {
	var it record.Iterator
	data := largeBatch()
	withHeaders := readKafkaBatch(t, "v2-none")
	iterateBatch(t, &it, withHeaders) // let the iterator allocate its slice of headers

	allocs := testing.AllocsPerRun(20, func() {
		iterateBatch(t, &it, data)
		iterateBatch(t, &it, withHeaders)
	})
	if allocs != 0 {
		t.Errorf("iterating over two batches took %v allocations, want 0", allocs)
	}
}

func BenchmarkIterate(b *testing.B) {
	var it record.Iterator
	data := largeBatch()
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		iterateBatch(b, &it, data)
	}
}

func BenchmarkCRC(b *testing.B) {
	data := largeBatch()
	b.SetBytes(int64(len(data)))
	for b.Loop() {
		if err := record.CheckCRC(data); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkDecompress(b *testing.B) {
	for _, codec := range []string{"gzip", "snappy", "lz4", "zstd"} {
		b.Run(codec, func(b *testing.B) {
			var it record.Iterator
			data := readKafkaBatch(b, "v2-"+codec)
			for b.Loop() {
				iterateBatch(b, &it, data)
			}
		})
	}
}

func BenchmarkAppendBatch(b *testing.B) {
	header, data, err := record.Parse(largeBatch())
	if err != nil {
		b.Fatal(err)
	}

	records, err := readAllRecords(&header, data)
	if err != nil {
		b.Fatal(err)
	}

	b.SetBytes(int64(len(data)))
	var dst []byte
	for b.Loop() {
		dst = record.AppendBatch(dst[:0], header, records)
	}
}
