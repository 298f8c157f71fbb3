package loadrules_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// A recordedStart is the result of starting a released Kafka server on a log directory. It
// is one line of testdata/starts.jsonl; see testdata/ORIGIN.md.
type recordedStart struct {
	Dir     string `json:"dir"`
	Release string `json:"release"`
	Started bool   `json:"started"`

	// These fields are set if the server started.
	Features map[string]int16 `json:"features"` // finalized feature levels
	Users    []string         `json:"users"`    // SCRAM users

	// These fields are set if the server failed.
	LogLines       []string `json:"says"`          // errors in the server's log
	ConfigRejected bool     `json:"configuration"` // it failed before reading the directory
}

// TestRecordedStarts compares reports with recorded starts of the released servers: their
// feature levels and users if they started, and their log messages if they failed.
func TestRecordedStarts(t *testing.T) {
	directories := corpus.Load(t, "testdata", "directories")
	for _, start := range loadRecordedStarts(t) {
		t.Run(start.Dir+" on "+start.Release, func(t *testing.T) {
			dir, err := fs.Sub(directories, start.Dir)
			if err != nil {
				t.Fatal(err)
			}

			report := check(t, dir, start.Release, withVoters(1))
			loads := report.Verdict == survey.Loads || report.Verdict == survey.LoadsIgnoring
			switch {
			case loads != start.Started:
				t.Errorf("report predicts start = %t, want %t; server log:\n%s\nreport:\n%s",
					loads, start.Started, strings.Join(start.LogLines, "\n"), textOf(report))
			case start.Started:
				start.assertSameState(t, report)
			case !start.ConfigRejected:
				start.assertSameFailure(t, report)
			}
		})
	}
}

// assertSameState compares the report with the cluster that started.
func (s *recordedStart) assertSameState(t *testing.T, r *judgedLog) {
	t.Helper()
	got := map[string]int16{}
	for _, f := range r.Features {
		got[f.Name] = f.Level
	}
	if len(got) == 0 {
		got["metadata.version"] = 1 // without a record, Kafka assumes 3.0-IV1
	}
	if !maps.Equal(got, s.Features) {
		t.Errorf("feature levels = %v, want %v", got, s.Features)
	}

	hidden := firstWithEffect(r, survey.Hides)
	reportsIgnoredRecords := hidden != nil && hidden.Rule == "bootstrap-records-ignored"
	if reportsIgnoredRecords && len(s.Users) > 0 {
		t.Errorf("the server loaded users %v, but the report lists ignored records:\n%s", s.Users, textOf(r))
	}
}

// assertSameFailure checks that the server logged a message of the first fatal finding.
func (s *recordedStart) assertSameFailure(t *testing.T, r *judgedLog) {
	t.Helper()
	fatal := requireFatal(t, r)

	inLog := func(text string) bool {
		return slices.ContainsFunc(s.LogLines, func(line string) bool { return strings.Contains(line, text) })
	}
	if !slices.ContainsFunc(fatal.Log, inLog) {
		t.Errorf("the server log contains none of %q:\n%s", fatal.Log, strings.Join(s.LogLines, "\n"))
	}
}

// loadRecordedStarts decodes testdata/starts.jsonl.
func loadRecordedStarts(t *testing.T) []recordedStart {
	t.Helper()
	data, err := os.ReadFile("testdata/starts.jsonl")
	if err != nil {
		t.Fatal(err)
	}

	var starts []recordedStart
	for line := range bytes.Lines(data) {
		var start recordedStart
		if err := json.Unmarshal(line, &start); err != nil {
			t.Fatalf("cannot decode %q: %v", line, err)
		}
		starts = append(starts, start)
	}
	return starts
}
