package command_test

// Each command of a script runs in its own process, which cannot fail the test. A check of
// the command's output therefore writes its results to a file, as lines called notes.
// checkNotes evaluates the notes when all scripts have finished.

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// notesDirVariable names the environment variable that holds the directory for the notes.
const notesDirVariable = "KRAFTCTL_TEST_KEYS"

// Each line of the notes starts with one of these prefixes.
const (
	commandNote = "command " // a command printed JSON
	exampleNote = "example " // a jq example in a command's help worked on that JSON
	problemNote = "wrong "   // the rest of the line is a test failure
)

// checkNotes reports the problems in the notes in dir. If all scripts have run, it also
// checks that they covered the JSON output and the jq examples of every command.
func checkNotes(t *testing.T, dir string) {
	t.Helper()
	notes := readNotes(t, dir)
	for note := range notes {
		if strings.HasPrefix(note, problemNote) {
			t.Error(note)
		}
	}

	filter := flag.Lookup("test.run").Value.String()
	skipsScripts := strings.Contains(flag.Lookup("test.skip").Value.String(), "TestScripts")
	ranAllScripts := (filter == "" || filter == "TestScripts") && !skipsScripts
	if ranAllScripts {
		checkJSONCoverage(t, notes)
	}
}

// writeNotes creates a file in dir. The process ID cannot be its name, because a busy machine reuses IDs
// while the scripts run.
func writeNotes(dir, notes string) error {
	file, err := os.CreateTemp(dir, "")
	if err != nil {
		return err
	}
	_, err = file.WriteString(notes)
	return errors.Join(err, file.Close())
}

// readNotes returns the set of lines in the files in dir.
func readNotes(t *testing.T, dir string) map[string]bool {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	notes := map[string]bool{}
	for _, file := range files {
		data, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(data)) {
			notes[strings.TrimSpace(line)] = true
		}
	}
	return notes
}
