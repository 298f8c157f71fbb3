package simulate_test

import (
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func TestWriteAgedProducesValidFiles(t *testing.T) {
	const hours = 3
	dir := t.TempDir()
	if err := simulate.WriteAged(dir, simulate.AgedOptions{Partitions: 100, Hours: hours, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}

	if got, want := len(log.Snapshots), hours+1; got != want {
		t.Errorf("got %d snapshots after %d hours, want %d", got, hours, want)
	}
	for _, f := range verify.Log(log).Files {
		if f.Verdict != verify.Valid {
			t.Errorf("%s is %s, want valid; problems: %+v", f.Path, f.Verdict, f.Problems)
		}
	}
}
