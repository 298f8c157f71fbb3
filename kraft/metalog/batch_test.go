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
		var again []byte
		for b, err := range openFile(t, files, path).Batches(0) {
			if err != nil {
				t.Errorf("%s: %v", path, err)
			}
			again = append(again, b.Data...)
			count++
		}
		if !bytes.Equal(again, files[path].Data) {
			t.Errorf("%s: %d bytes of batches, %d bytes in the file", path, len(again), len(files[path].Data))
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

// TestTail verifies that an unfinished batch is marked as Tail only in an active segment.
func TestTail(t *testing.T) {
	whole := encodeBatches(3, 2)
	for name, tail := range map[string][]byte{
		"half a batch":  encodeBatch(6, 1, 4)[:70],
		"half a header": encodeBatch(6, 1, 4)[:20],
		"zeros":         make([]byte, 4096),
	} {
		for _, active := range []bool{true, false} {
			f := openSegment(t, slices.Concat(whole, tail))
			f.Active = active
			var found []*metalog.Damage
			for _, err := range f.Batches(0) {
				if err != nil {
					found = append(found, err.(*metalog.Damage)) //nolint:errorlint // yielded bare
				}
			}
			if len(found) != 1 {
				t.Fatalf("%s, active %t: damage = %v, want one region", name, active, found)
			}
			if d := found[0]; d.Tail != active || d.Position != int64(len(whole)) || d.FirstOffset != 6 {
				t.Errorf("%s: damage = %#v, want Tail %t at byte %d and offset 6", name, d, active, len(whole))
			}
		}
	}
}

// TestSegmentStart verifies that a segment must start at the offset in its name.
func TestSegmentStart(t *testing.T) {
	f := openFile(t, fstest.MapFS{"00000000000000000005.log": {Data: encodeBatch(7, 1, 1)}}, "00000000000000000005.log")
	if got := describeFile(t, f); len(got) != 2 || !strings.Contains(got[0], "gap 5 to 6") {
		t.Errorf("entries = %q, want a gap from 5 to 6 and one batch", got)
	}
}

// TestResyncAnywhere corrupts each byte of a batch in turn and verifies that the later
// batches are still read.
func TestResyncAnywhere(t *testing.T) {
	data := encodeBatches(6, 3)
	size := len(data) / 6
	for at := range size {
		for _, flip := range []byte{1, 0x80, 0xff} {
			broken := bytes.Clone(data)
			broken[2*size+at] ^= flip
			lines := describeFile(t, openSegment(t, broken))
			if !strings.Contains(strings.Join(lines, "\n"), "!") && !hasDamage(lines) {
				t.Errorf("byte %d ^ %x: no damage found", at, flip)
			}
			last := lines[len(lines)-1]
			if !strings.HasPrefix(last, fmt.Sprintf("%d+%d batch 15 to 17", 5*size, size)) {
				t.Errorf("byte %d ^ %x: last entry = %q, want batch 15 to 17", at, flip, last)
			}
		}
	}
}

func hasDamage(lines []string) bool {
	return slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, " tail=") })
}

// TestHostileHeaders verifies that the scan gets past a region full of plausible headers,
// each of which invites an expensive CRC check.
func TestHostileHeaders(t *testing.T) {
	data := bytes.Repeat([]byte{0, 0, 2, 0}, 1<<19)
	for i := 0; i+100 < len(data); i += 61 {
		copy(data[i:], []byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0x1f, 0, 0, 0, 0, 0, 1, 2})
	}

	lines := describeFile(t, openSegment(t, slices.Concat(data, encodeBatches(2, 2))))
	if last := lines[len(lines)-1]; !strings.Contains(last, "batch 2 to 3") {
		t.Errorf("last entry = %q, want batch 2 to 3", last)
	}
}

// TestChunks verifies that the chunk reader and the iterator agree on randomly damaged
// files, for several chunk sizes.
func TestChunks(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for round := range 300 {
		data := encodeBatches(40, 1+rnd.IntN(6))
		for range rnd.IntN(6) {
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
				data = []byte{0}
			}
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
