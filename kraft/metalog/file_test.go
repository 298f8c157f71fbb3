package metalog_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestOpenRejectsSpecialFiles verifies that pipes and devices are rejected, because
// reading them could block.
func TestOpenRejectsSpecialFiles(t *testing.T) {
	files := fstest.MapFS{segmentName: {Mode: fs.ModeNamedPipe}, "quorum-state": {Mode: fs.ModeDevice}}
	log, err := metalog.OpenLog(files, ".", "somewhere")
	if err != nil {
		t.Fatal(err)
	}

	_, segmentErr := log.Open(log.Segments[0])
	_, stateErr := log.ReadFile("quorum-state")
	errorsByFile := map[string]error{segmentName: segmentErr, "quorum-state": stateErr}
	for name, err := range errorsByFile {
		want := "somewhere/" + name + ": not a regular file"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("opening %s: error = %v, want %q", name, err, want)
		}
	}
}
