package command_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/incident"
)

// TestRecordedIncidents judges the timeline by what real producers experienced; see testdata/incidents.
func TestRecordedIncidents(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, corpus.Load(t, "../../../testdata/incidents")); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*", incident.File)) // the pattern is valid
	if len(files) == 0 {
		t.Fatal("got no recordings, want some")
	}

	run := func(args ...string) (string, error) {
		app, stdout, stderr := newCapturingApp()
		if code := command.Main(append([]string{"kraftctl", "inspect", "timeline"}, args...), app); code != 0 {
			return "", fmt.Errorf("inspect timeline %q exited with %d: %s", args, code, stderr)
		}
		return stdout.String(), nil
	}

	for _, file := range files {
		recording, err := incident.Load(filepath.Dir(file))
		if err != nil {
			t.Fatal(err)
		}
		score, err := incident.Judge(recording, t.TempDir(), run)
		if err != nil {
			t.Fatal(err)
		}
		for _, faults := range [][]string{score.Inventions, score.Conflicts, score.MissedTargets()} {
			for _, fault := range faults {
				t.Errorf("seed %d (%s): %s; the score is: %v", recording.Seed, recording.Description, fault, &score)
			}
		}
	}
}
