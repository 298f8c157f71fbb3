package image

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSharesEndTogether checks that all builders of a parallel replay (its shares) stop at
// the reader's end offset, even if the log continues with records that repeat earlier ones.
func TestSharesEndTogether(t *testing.T) {
	const shareCount = 3

	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 1 << 20, SegmentSize: 1 << 30, Seed: 4}); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	// Sample end offsets near the start of the log, which has many more records.
	for end := int64(100); end < 3000; end += 100 {
		reader, err := log.Read(metalog.Since(0))
		if err != nil {
			t.Fatal(err)
		}
		reader.Until(end)

		builder := NewBuilder(Options{})
		completed := builder.replayInShares(reader, make([]share, shareCount), nil)
		reader.Close()

		want, err := Load(log, end, nil)
		if err != nil {
			t.Fatal(err)
		}

		// The parallel replay may give up, but only inside a transaction.
		if !completed {
			if !builder.inTransaction {
				t.Fatalf("offset %d: replayInShares() = false outside a transaction, want true", end)
			}
			continue
		}
		if changes := Diff(want, builder.Image()); len(changes) > 0 {
			t.Fatalf("offset %d: got %d differences, want none; first: %+v", end, len(changes), changes[0])
		}
	}
}
