package listing

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const corpusDir = "../../testdata/corpus"

// values are the values of metadata records that real clusters wrote.
func values(tb testing.TB) [][]byte {
	tb.Helper()
	var out [][]byte
	var it record.Iterator
	files := corpus.Load(tb, corpusDir, "combined-1node", "quorum-3c2b", "upgrade", "jbod")
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if !corpus.IsRecords(path) {
			continue
		}
		f, err := metalog.OpenFile(files, path, path)
		if err != nil {
			tb.Fatal(err)
		}
		for b, err := range f.Batches(0) {
			if err != nil {
				tb.Fatal(err)
			}
			for it.Start(&b.Batch, b.Data); !b.Control() && it.Next(); {
				out = append(out, bytes.Clone(it.Record().Value))
			}
		}
	}
	return out
}

// believable reports whether a value decodes into a record that is known and has a valid name.
func believable(value []byte) bool {
	rec, _, err := metadata.Decode(value)
	if err != nil {
		return false
	}
	_, unknown := rec.(*metadata.Unknown)
	return !unknown
}

// TestPlain never calls certain what the decoder refuses, for every byte of real records changed or cut off; and it knows the types
// of which there are many.
func TestPlain(t *testing.T) {
	seen := map[string]bool{}
	types := map[byte]int{}
	fitting := map[byte]int{}
	for _, value := range values(t) {
		types[value[1]]++
		if metadata.Plain(value) {
			fitting[value[1]]++
		}
		if seen[string(value)] || types[value[1]] > 200 {
			continue
		}
		seen[string(value)] = true
		for i := range value {
			for _, flip := range []byte{1, 2, 4, 0x80, 0xff} {
				changed := bytes.Clone(value)
				changed[i] ^= flip
				if len(changed) > 2 && metadata.Plain(changed) && !believable(changed) {
					t.Fatalf("% x is no record", changed)
				}
			}
			if i > 2 && metadata.Plain(value[:i]) && !believable(value[:i]) {
				t.Fatalf("% x is no record", value[:i])
			}
		}
	}
	for _, name := range []string{"NoOp", "Topic", "Config", "RemoveTopic", "ProducerIds", "Partition", "PartitionChange"} {
		if i := slices.IndexFunc(metadata.Types(), func(t metadata.Type) bool { return t.Name == name || t.Name == name+"Record" }); fitting[byte(metadata.Types()[i].APIKey)] == 0 {
			t.Errorf("no %s is plain", name)
		}
	}
}

// FuzzPlain compares its answer on arbitrary bytes with the decoder's.
func FuzzPlain(f *testing.F) {
	for i, value := range values(f) {
		if i%100 == 0 {
			f.Add(value)
		}
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		if len(value) >= 3 && metadata.Plain(value) && !believable(value) {
			t.Errorf("% x is no record", value)
		}
	})
}
