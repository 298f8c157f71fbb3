package metalog_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestValidCorpus verifies that the files written by real clusters consist entirely of
// valid batches.
func TestValidCorpus(t *testing.T) {
	files := corpus.Load(t, corpusDir, validScenarios...)
	count := 0
	for _, path := range recordFiles(files) {
		var joined []byte
		for b, err := range openFile(t, files, path).Batches(0) {
			if err != nil {
				t.Errorf("%s: %v", path, err)
			}
			joined = append(joined, b.Data...)
			count++
		}
		if !bytes.Equal(joined, files[path].Data) {
			t.Errorf("%s: %d bytes of batches, %d bytes in the file", path, len(joined), len(files[path].Data))
		}
	}
	if count < 1000 {
		t.Errorf("the corpus has %d batches, want at least 1000", count)
	}
}

// TestDamagedCorpus compares the damage found in the corpus with a reviewed golden file.
func TestDamagedCorpus(t *testing.T) {
	files := corpus.Load(t, corpusDir, "damage")
	var out strings.Builder
	for _, path := range recordFiles(files) {
		fmt.Fprintf(&out, "# %s\n", path)
		read := 0
		for b, err := range openFile(t, files, path).Batches(0) {
			if err != nil {
				fmt.Fprintln(&out, describeEntry(t, b, err))
			}
			if b.Data != nil {
				read++
			}
		}

		fmt.Fprintf(&out, "%d batches\n", read)
	}

	checkGolden(t, "testdata/damage.golden", out.String())
}

// TestTailOnlyInActiveSegment verifies that an unfinished batch is marked as Tail
// only in an active segment.
func TestTailOnlyInActiveSegment(t *testing.T) {
	const nextOffset = 6
	complete := encodeBatches(3, 2)
	next := encodeBatch(nextOffset, 1, 4)

	tests := []struct {
		name string
		tail []byte
	}{
		{name: "partial batch", tail: next[:70]},
		{name: "partial header", tail: next[:20]},
		{name: "zeros", tail: make([]byte, 4096)},
	}

	for _, test := range tests {
		for _, active := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/active=%t", test.name, active), func(t *testing.T) {
				f := openSegment(t, slices.Concat(complete, test.tail))
				f.Active = active

				var found []*metalog.Damage
				for _, err := range f.Batches(0) {
					if err != nil {
						found = append(found, asDamage(t, err))
					}
				}
				if len(found) != 1 {
					t.Fatalf("damage = %v, want one region", found)
				}

				got := found[0]
				if got.Tail != active {
					t.Errorf("Tail = %t, want %t", got.Tail, active)
				}
				if got.Position != int64(len(complete)) {
					t.Errorf("Position = %d, want %d", got.Position, len(complete))
				}
				if got.FirstOffset != nextOffset {
					t.Errorf("FirstOffset = %d, want %d", got.FirstOffset, nextOffset)
				}
			})
		}
	}
}

// TestSegmentMustStartAtNamedOffset verifies that a segment must start at the offset in its name.
func TestSegmentMustStartAtNamedOffset(t *testing.T) {
	const name = "00000000000000000005.log"
	f := openFile(t, fstest.MapFS{name: {Data: encodeBatch(7, 1, 1)}}, name)

	got := describeFile(t, f)
	if len(got) != 2 {
		t.Fatalf("entries = %q, want a gap and a batch", got)
	}
	if want := "gap 5 to 6"; !strings.Contains(got[0], want) {
		t.Errorf("first entry = %q, want %q", got[0], want)
	}
}

// TestResyncAnywhere corrupts each byte of a batch in turn and verifies that the later
// batches are still read.
func TestResyncAnywhere(t *testing.T) {
	const (
		batchCount   = 6
		corruptBatch = 2
		lastBatch    = batchCount - 1
	)
	data := encodeBatches(batchCount, 3)
	size := len(data) / batchCount
	for at := range size {
		for _, flip := range []byte{1, 0x80, 0xff} {
			broken := bytes.Clone(data)
			broken[corruptBatch*size+at] ^= flip
			lines := describeFile(t, openSegment(t, broken))
			if !hasDamage(lines) {
				t.Errorf("byte %d ^ %x: entries = %q, want damage", at, flip, lines)
			}
			last := lines[len(lines)-1]
			if !strings.HasPrefix(last, fmt.Sprintf("%d+%d batch 15 to 17", lastBatch*size, size)) {
				t.Errorf("byte %d ^ %x: last entry = %q, want batch 15 to 17", at, flip, last)
			}
		}
	}
}

// hasDamage reports whether a result of describeFile includes a damaged region.
func hasDamage(lines []string) bool {
	return slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, " tail=") })
}

// TestHostileHeaders verifies that the scan gets past a region full of plausible headers,
// each of which invites an expensive CRC check.
func TestHostileHeaders(t *testing.T) {
	data := bytes.Repeat([]byte{0, 0, 2, 0}, 1<<19)
	const headerSize = 61
	headerStart := []byte{
		0, 0, 0, 0, 0, 0, 0, 1, // base offset
		0, 0x1f, 0, 0, // length, almost 2 MiB
		0, 0, 0, 1, // leader epoch
		2, // magic
	}
	for i := 0; i+100 < len(data); i += headerSize {
		copy(data[i:], headerStart)
	}

	lines := describeFile(t, openSegment(t, slices.Concat(data, encodeBatches(2, 2))))
	if last := lines[len(lines)-1]; !strings.Contains(last, "batch 2 to 3") {
		t.Errorf("last entry = %q, want batch 2 to 3", last)
	}
}

// TestChunksMatchIterator verifies that the chunk reader and the iterator agree on randomly damaged
// files, for several chunk sizes.
func TestChunksMatchIterator(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for round := range 300 {
		data := encodeBatches(40, 1+rnd.IntN(6))
		for range rnd.IntN(6) {
			data = corruptRandomly(rnd, data)
		}

		want := describeFile(t, openSegment(t, data))
		for _, size := range []int64{61, 200, 1000, 5000} {
			if got := describeChunks(t, openSegment(t, data), size); !slices.Equal(got, want) {
				t.Fatalf("round %d, chunks of %d bytes:\n%s\nwant:\n%s",
					round, size, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	}
}

// corruptRandomly flips a bit of data, or deletes, inserts or overwrites a range of bytes.
// It modifies data, and never returns an empty slice.
func corruptRandomly(rnd *rand.Rand, data []byte) []byte {
	at := rnd.IntN(len(data))
	switch rnd.IntN(4) {
	case 0:
		data[at] ^= 1 << rnd.IntN(8)
	case 1:
		data = slices.Delete(data, at, min(len(data), at+rnd.IntN(400)))
	case 2:
		data = slices.Insert(data, at, make([]byte, rnd.IntN(300))...)
	case 3:
		copy(data[at:], data[:rnd.IntN(400)])
	}

	if len(data) == 0 {
		return []byte{0}
	}
	return data
}

// describeChunks is like describeFile, but reads f in chunks of about size bytes.
func describeChunks(t *testing.T, f *metalog.File, size int64) []string {
	t.Helper()
	chunks := newChunkReader(t, f, size)
	var lines []string
	for {
		c, err := chunks.Next()
		if err != nil {
			t.Fatal(err)
		}
		if c == nil {
			return lines
		}

		err = c.Entries(func(e *metalog.Entry) bool {
			var err error
			if e.Damage != nil {
				err = e.Damage
			}
			lines = append(lines, describeEntry(t, e.Batch, err))
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
