package operate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/testkit/golden"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestScenarioReports compares the text that doctor prints with the report section of each scenario
// that has a doctor section. Package check tests the other sections, but cannot import the renderer.
func TestScenarioReports(t *testing.T) {
	paths, err := filepath.Glob("../../../../diagnose/check/testdata/scenarios/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no scenarios (error: %v)", err)
	}

	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if indexOfSection(archive, "doctor") >= 0 {
			t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
				checkScenarioReport(t, path, archive)
			})
		}
	}
}

func checkScenarioReport(t *testing.T, path string, archive *txtar.Archive) {
	got := scenarioReport(t, archive)

	index := indexOfSection(archive, scenario.ReportSection)
	if index < 0 {
		index = len(archive.Files)
		archive.Files = append(archive.Files, txtar.File{Name: scenario.ReportSection})
	}
	want := string(archive.Files[index].Data)
	if got == want {
		return
	}
	if !golden.Updating() {
		t.Fatalf("%s: doctor printed:\n%s\nwant:\n%s", path, got, want)
	}

	archive.Files[index].Data = []byte(got)
	if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
		t.Fatal(err)
	}
}

// scenarioReport returns what doctor prints for the facts of a scenario.
func scenarioReport(t *testing.T, archive *txtar.Archive) string {
	cluster := scenario.InputsOf(archive).Cluster(t)

	var out strings.Builder
	app := &cli.App{Out: &out, LookupEnv: func(string) (string, bool) { return "", false }}
	if err := printDiagnosis(app, health.Diagnose([]*facts.Cluster{cluster})); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func indexOfSection(archive *txtar.Archive, name string) int {
	return slices.IndexFunc(archive.Files, func(section txtar.File) bool { return section.Name == name })
}
