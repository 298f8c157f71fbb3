package image_test

import (
	"encoding/binary"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// FuzzReplay checks that any sequence of records yields an image that can be traversed
// and compared, and that Builder.Consume yields the same image. The input is a sequence of
// encoded records, each preceded by a 16-bit length.
func FuzzReplay(f *testing.F) {
	for _, seed := range seedsFromRealLog(f) {
		f.Add(seed)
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
		consuming := image.NewBuilder(opts)
		for i, value := range splitRecords(data) {
			offset := int64(i)
			record := &metalog.Record{Offset: offset, Epoch: 1, Timestamp: offset}
			isConsumed := consuming.Consume(record, value)

			var err error
			record.Record, record.Version, err = dec.Decode(value)
			if err != nil {
				if isConsumed {
					t.Fatalf("Consume(%x) = true, want false because of %v", value, err)
				}
				continue // only decoded records reach the builder
			}
			b.Apply(record)
			if !isConsumed {
				consuming.Apply(record)
			}
		}
		b.Finish()

		img := b.Image()
		if len(tree.DiffNodes("/", nil, tree.Root(img))) == 0 {
			t.Error("the image has no leaves, want at least one")
		}
		if changes := tree.Diff(img, consuming.Image()); len(changes) != 0 {
			t.Errorf("Diff of the images without and with Consume = %+v, want no changes", changes)
		}

		// The comparison with an empty image must not panic.
		tree.Diff(image.New(), img)
	})
}

// splitRecords splits an input of FuzzReplay into encoded records. The last record is
// truncated if its length exceeds the input.
func splitRecords(data []byte) [][]byte {
	const lengthSize = 2

	var values [][]byte
	for len(data) >= lengthSize {
		length := int(binary.BigEndian.Uint16(data))
		end := min(lengthSize+length, len(data))
		values = append(values, data[lengthSize:end])
		data = data[end:]
	}
	return values
}

// seedsFromRealLog returns runs of records from a real log, encoded for FuzzReplay.
func seedsFromRealLog(f *testing.F) [][]byte {
	f.Helper()
	const recordsPerSeed = 40

	files := corpus.Load(f, corpusDir, "combined-1node")
	log := openLog(f, files, "combined-1node/4.3.1/node1")

	var seeds [][]byte
	var seed []byte
	count := 0
	for r, err := range log.Records(metalog.Until(metalog.End), metalog.AllNoOps()) {
		if err != nil {
			f.Fatal(err)
		}
		if r.Record == nil {
			continue // a control record
		}

		value := metadata.AppendFramed(nil, r.Record, r.Version)
		seed = binary.BigEndian.AppendUint16(seed, uint16(len(value)))
		seed = append(seed, value...)
		count++
		if count%recordsPerSeed == 0 {
			seeds = append(seeds, seed)
			seed = nil
		}
	}
	return seeds
}
