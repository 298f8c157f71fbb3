package preflight_test

import (
	"bufio"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
)

// A recordedStart is one line of testdata/starts.jsonl; see testdata/ORIGIN.md.
type recordedStart struct {
	Dir           string
	Release       string
	Started       bool
	Features      map[string]int16
	Users         []string
	Says          []string // messages in the server's log
	Configuration bool     // whether to skip the comparison of log messages
}

// TestRecordedStarts compares reports with recorded starts of the released servers: their
// feature levels and users if they started, and their log messages if they failed.
func TestRecordedStarts(t *testing.T) {
	directories := corpus.Load(t, "testdata", "directories")
	for _, s := range recordedStarts(t) {
		t.Run(s.Dir+" on "+s.Release, func(t *testing.T) {
			dir, err := fs.Sub(directories, s.Dir)
			if err != nil {
				t.Fatal(err)
			}

			r := check(t, dir, s.Release, withVoters(1))
			loads := r.Verdict == preflight.Loads || r.Verdict == preflight.LoadsIgnoring
			switch {
			case loads != s.Started:
				t.Errorf("report predicts start = %t, want %t; server log:\n%s\nreport:\n%s",
					loads, s.Started, strings.Join(s.Says, "\n"), r.Text())
			case s.Started:
				s.assertSameState(t, r)
			case !s.Configuration:
				s.assertSameFailure(t, r)
			}
		})
	}
}

// assertSameState compares the report with the cluster that started.
func (s *recordedStart) assertSameState(t *testing.T, r *preflight.Report) {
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

	hidden := firstWithEffect(r, preflight.Hides)
	if hidden != nil && hidden.Rule == "records-ignored" && len(s.Users) > 0 {
		t.Errorf("the server loaded users %v, but the report lists ignored records:\n%s", s.Users, r.Text())
	}
}

// assertSameFailure checks that the server logged a message of the first fatal finding.
func (s *recordedStart) assertSameFailure(t *testing.T, r *preflight.Report) {
	t.Helper()
	f := firstWithEffect(r, preflight.Stops)
	inLog := func(text string) bool {
		return slices.ContainsFunc(s.Says, func(line string) bool { return strings.Contains(line, text) })
	}
	if !slices.ContainsFunc(f.Log, inLog) {
		t.Errorf("the server log contains none of %q:\n%s", f.Log, strings.Join(s.Says, "\n"))
	}
}

func recordedStarts(t *testing.T) []recordedStart {
	t.Helper()
	f, err := os.Open("testdata/starts.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()

	var all []recordedStart
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var s recordedStart
		if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
			t.Fatal(err)
		}
		all = append(all, s)
	}
	return all
}
