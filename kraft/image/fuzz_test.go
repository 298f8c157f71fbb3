package image_test

import (
	"encoding/binary"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// FuzzReplay checks that any sequence of records yields an image that can be traversed
// and compared. The input is a sequence of encoded records, each preceded by a 16-bit
// length.
func FuzzReplay(f *testing.F) {
	for _, rec := range realRecords(f) {
		f.Add(rec)
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		var dec metadata.Decoder
		opts := image.Options{Release: release.Newest()}
		opts.OnProblem = func(p image.Problem) {
			if p.Error() == "" {
				t.Error("got a problem with an empty message")
			}
		}

		b := image.NewBuilder(opts)
		for offset := int64(0); len(data) >= 2; offset++ {
			n := min(int(binary.BigEndian.Uint16(data)), len(data)-2)
			rec, version, err := dec.Decode(data[2 : 2+n])
			data = data[2+n:]
			if err == nil {
				b.Apply(&metalog.Record{Offset: offset, Epoch: 1, Timestamp: offset, Record: rec, Version: version})
			}
		}
		b.Finish()

		img := b.Image()
		if len(leavesOf("/", img.Root())) == 0 {
			t.Error("the image has no leaves, want at least one")
		}
		if changes := image.Diff(img, img); len(changes) != 0 {
			t.Errorf("Diff of the image with itself = %+v, want no changes", changes)
		}

		// The comparison with an empty image must not panic.
		image.Diff(image.New(), img)
	})
}

// realRecords returns runs of records from a real log, encoded for FuzzReplay.
func realRecords(f *testing.F) [][]byte {
	f.Helper()
	const recordsPerSeed = 40

	log := openLog(f, corpus.Load(f, corpusDir, "combined-1node"), "combined-1node/4.3.1/node1")
	var seeds [][]byte
	var seed []byte
	n := 0
	for r, err := range log.Records(metalog.Until(metalog.End)) {
		if err != nil || r.Record == nil {
			continue
		}

		value := metadata.AppendFramed(nil, r.Record, r.Version)
		seed = append(binary.BigEndian.AppendUint16(seed, uint16(len(value))), value...)
		n++
		if n%recordsPerSeed == 0 {
			seeds = append(seeds, seed)
			seed = nil
		}
	}
	return seeds
}
