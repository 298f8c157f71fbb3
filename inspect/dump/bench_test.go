package dump_test

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const (
	// benchmarkSize is the size of the segment that the benchmarks read.
	benchmarkSize = 64 << 20

	// unlimited is a size or offset that no simulated log reaches.
	unlimited = 1 << 40
)

// simulatedSegment writes and opens a segment of about size bytes.
func simulatedSegment(tb testing.TB, size int64) *metalog.File {
	tb.Helper()
	const name = "00000000000000000000.log"
	dir := tb.TempDir()
	opts := simulate.Options{Size: size, SegmentSize: unlimited, Seed: 1}
	if err := simulate.Write(filepath.Join(dir, name), opts); err != nil {
		tb.Fatal(err)
	}
	return openFile(tb, os.DirFS(dir), name)
}

// formats are the output formats whose performance is measured.
var formats = []struct {
	name string
	opts dump.Options
}{
	{name: "text", opts: dump.Options{Workers: 1}},
	{name: "jsonl", opts: dump.Options{Workers: 1, JSON: true}},
	{name: "text-no-data", opts: dump.Options{Workers: 1, NoData: true}},
	{name: "headers", opts: dump.Options{Workers: 1, HeadersOnly: true}},
}

func BenchmarkDump(b *testing.B) {
	f := simulatedSegment(b, benchmarkSize)
	for _, format := range formats {
		b.Run(format.name, func(b *testing.B) {
			b.SetBytes(benchmarkSize)
			b.ReportAllocs()
			for b.Loop() {
				if err := dump.Run(sequenceOf(f), format.opts, io.Discard, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkFrom measures seeking: it prints ten records near the end of a large segment.
func BenchmarkFrom(b *testing.B) {
	f := simulatedSegment(b, benchmarkSize)
	const offsetNearEnd = 900_000
	opts := dump.Options{Workers: 1, Limit: 10, Filter: dump.Filter{Range: offsetRange(offsetNearEnd, unlimited)}}
	for b.Loop() {
		if err := dump.Run(sequenceOf(f), opts, io.Discard, nil); err != nil {
			b.Fatal(err)
		}
	}
}

// TestAllocations verifies that a dump allocates for each chunk, but not for each of the
// roughly 130,000 records.
func TestAllocations(t *testing.T) {
	const limit = 800
	f := simulatedSegment(t, 8<<20)

	for _, format := range formats {
		t.Run(format.name, func(t *testing.T) {
			opts := format.opts
			opts.ShowSecrets = true // masking allocates, but secrets are rare in real logs

			got := testing.AllocsPerRun(3, func() {
				if err := dump.Run(sequenceOf(f), opts, io.Discard, nil); err != nil {
					t.Fatal(err)
				}
			})
			if got > limit {
				t.Errorf("got %.0f allocations, want at most %d", got, limit)
			}
		})
	}
}
