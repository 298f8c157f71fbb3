package listing_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// openGeneratedSegment generates a metadata log segment of the given size in bytes, and opens it.
func openGeneratedSegment(tb testing.TB, size int64) *metalog.File {
	tb.Helper()
	const (
		name      = "00000000000000000000.log"
		neverRoll = 1 << 40 // a segment size that keeps all records in one file
	)
	dir := tb.TempDir()
	opts := simulate.Options{Size: size, SegmentSize: neverRoll, Seed: 1}
	if err := simulate.Write(filepath.Join(dir, name), opts); err != nil {
		tb.Fatal(err)
	}

	file, err := metalog.OpenFile(os.DirFS(dir), name, name)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = file.Close() }) // the file is only read
	return file
}

func BenchmarkSummarize(b *testing.B) {
	const size = 128 << 20
	file := openGeneratedSegment(b, size)

	benchmarks := []struct {
		name string
		opts listing.Options
	}{
		{name: "decode/workers=1", opts: listing.Options{Workers: 1, Decode: true}},
		{name: "decode/workers=2", opts: listing.Options{Workers: 2, Decode: true}},
		{name: "count/workers=1", opts: listing.Options{Workers: 1}},
		{name: "count/workers=2", opts: listing.Options{Workers: 2}},
	}
	for _, bench := range benchmarks {
		b.Run(bench.name, func(b *testing.B) {
			b.SetBytes(size)
			b.ReportAllocs()
			for b.Loop() {
				if _, err := listing.Summarize(file, bench.opts); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
