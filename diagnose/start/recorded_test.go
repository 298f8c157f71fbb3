package start_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/testkit/decisions"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestRecordedStarts replays the cells of "make starts". Real Kafka has judged each of the decisions, so
// -update does not change them.
func TestRecordedStarts(t *testing.T) {
	paths, err := filepath.Glob("testdata/starts/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no recorded starts: %v", err)
	}

	for _, path := range paths {
		cell := strings.TrimSuffix(filepath.Base(path), ".txtar")
		t.Run(cell, func(t *testing.T) {
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			cluster := scenario.Replay(t, string(archive.Files[0].Data))
			want := string(archive.Files[1].Data)

			decision := start.DecideStart(cluster, check.Run(cluster, start.NodeChecks()), start.Policy{})
			fixes.CheckReport(t, decision.Findings())
			if got := decisions.Summarize(decision); got != want {
				t.Errorf("%sThe decision is:\n%swant:\n%sTo let Kafka judge it, run: make starts CELLS=%s RECORD=true",
					archive.Comment, got, want, cell)
			}
		})
	}
}
