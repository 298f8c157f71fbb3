package metalog_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const (
	benchSize     = 64 << 20 // size of the generated segment in bytes
	benchReadSize = 1 << 20  // bytes per read or chunk
)

// openLargeSegment generates and opens a segment of the given size in bytes.
func openLargeSegment(tb testing.TB, size int64) *metalog.File {
	tb.Helper()
	dir := tb.TempDir()
	const neverRoll = 1 << 40 // a segment size that keeps all records in one file
	opts := simulate.Options{Size: size, SegmentSize: neverRoll, Seed: 1}
	if err := simulate.Write(filepath.Join(dir, segmentName), opts); err != nil {
		tb.Fatal(err)
	}

	f, err := metalog.OpenFile(os.DirFS(dir), segmentName, segmentName)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = f.Close() })
	return f
}

// BenchmarkReadAt measures raw reads, the lower bound for a scan.
func BenchmarkReadAt(b *testing.B) {
	f := openLargeSegment(b, benchSize)
	buf := make([]byte, benchReadSize)
	b.SetBytes(benchSize)
	for b.Loop() {
		for pos := int64(0); pos < benchSize; pos += int64(len(buf)) {
			if _, err := f.ReadAt(buf, pos); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkCRC measures the checksum for several batch sizes.
func BenchmarkCRC(b *testing.B) {
	for _, size := range []int{100, 300, 4096, 1 << 20} {
		data := make([]byte, size)
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			b.SetBytes(int64(size))
			for b.Loop() {
				record.Checksum(data)
			}
		})
	}
}

// BenchmarkChunks measures splitting a file into chunks. With entries=true, it also parses
// headers and verifies CRCs.
func BenchmarkChunks(b *testing.B) {
	f := openLargeSegment(b, benchSize)
	for _, visitEntries := range []bool{false, true} {
		b.Run(fmt.Sprintf("entries=%t", visitEntries), func(b *testing.B) {
			workers := []benchWorker{{visitEntries: visitEntries}}
			b.SetBytes(benchSize)
			b.ReportAllocs()
			for b.Loop() {
				chunks := newChunkReader(b, f, benchReadSize)
				if err := metalog.Work(workers, chunks.Next); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// benchWorker is a Worker that discards each chunk, after optionally visiting its entries.
type benchWorker struct{ visitEntries bool }

func (w benchWorker) Work(c *metalog.Chunk) error {
	if !w.visitEntries {
		return nil
	}
	return c.Entries(func(e *metalog.Entry) bool { return e.Damage == nil })
}

func (benchWorker) Deliver() (bool, error) { return true, nil }

// BenchmarkBatches measures the sequential batch iterator.
func BenchmarkBatches(b *testing.B) {
	f := openLargeSegment(b, benchSize)
	b.SetBytes(benchSize)
	b.ReportAllocs()
	for b.Loop() {
		for _, err := range f.Batches(0) {
			if err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkRecords decodes every record.
func BenchmarkRecords(b *testing.B) {
	f := openLargeSegment(b, benchSize)
	b.SetBytes(benchSize)
	b.ReportAllocs()
	for b.Loop() {
		for _, err := range f.Records(0) {
			if err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkSeek finds an offset without an index.
func BenchmarkSeek(b *testing.B) {
	const offset = 700_000 // in the second half of the segment
	f := openLargeSegment(b, benchSize)
	for b.Loop() {
		if _, err := f.SeekOffset(offset); err != nil {
			b.Fatal(err)
		}
	}
}

// TestIteratorAllocations verifies that the number of allocations does not grow with the
// number of records, which is about 130,000 here.
func TestIteratorAllocations(t *testing.T) {
	const maxAllocs = 300
	f := openLargeSegment(t, 8<<20)
	allocs := testing.AllocsPerRun(3, func() {
		for _, err := range f.Records(0) {
			if err != nil {
				t.Fatal(err)
			}
		}
	})
	if allocs > maxAllocs {
		t.Errorf("reading 8 MiB of records took %.0f allocations, want at most %d", allocs, maxAllocs)
	}
}
