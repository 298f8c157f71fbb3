package command_test

import (
	"path/filepath"
	"testing"
)

// TestRunbook runs the sessions of the backup and recovery guides, each page in a fresh
// practice directory, and compares their output with the pages. -update rewrites the output.
func TestRunbook(t *testing.T) {
	pages := []string{
		"how-to/backup", "how-to/migrate", "reference/ensure",
		"runbooks/lost-quorum", "runbooks/special-cases",
	}
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			docs := enterPracticeDir(t, ".")
			compareGuide(t, filepath.Join(docs, page+".md"))
		})
	}
}
