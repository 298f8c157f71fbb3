package image

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSharesEndTogether checks that all shares stop at the reader's end offset, even if
// the log continues with records that repeat earlier ones.
func TestSharesEndTogether(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 1 << 20, SegmentSize: 1 << 30, Seed: 4}); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	for end := int64(100); end < 3000; end += 100 {
		r, err := log.Read(metalog.Since(0))
		if err != nil {
			t.Fatal(err)
		}
		r.Until(end)
		b := NewBuilder(Options{})
		ok := b.replayInShares(r, make([]share, 3), nil)
		r.Close()

		want, err := Load(log, end, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			if !b.inTransaction {
				t.Fatalf("offset %d: the parallel replay failed", end)
			}
			continue
		}
		if changes := Diff(want, b.Image()); len(changes) > 0 {
			t.Fatalf("offset %d: got %d differences, want none; first: %+v", end, len(changes), changes[0])
		}
	}
}
