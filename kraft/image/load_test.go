package image

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A node has written more since the end was looked up at which all shares stop. None of that is in the state, not even what repeats earlier records.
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
		fine := b.inShares(r, make([]share, 3), nil)
		r.Close()
		want, err := Load(log, end, nil)
		if err != nil {
			t.Fatal(err)
		}
		if changes := Diff(want, b.Image()); !fine && !b.inside || len(changes) > 0 && fine {
			t.Fatalf("offset %d: %d differences, as in %+v", end, len(changes), changes[:min(1, len(changes))])
		}
	}
}
