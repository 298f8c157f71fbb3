package backup_test

import (
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/rescue/backup"
)

// TestNewestSegmentDeleted checks that a log is reported as corrupt if its newest segment
// is missing but the index of that segment remains.
func TestNewestSegmentDeleted(t *testing.T) {
	fsys, dir := loadNode(t)
	delete(fsys, path.Join(dir, lastSegment))
	index := strings.TrimSuffix(lastSegment, ".log") + ".index"
	fsys[path.Join(dir, index)] = &fstest.MapFile{Mode: 0o644}
	const want = "segment is missing"

	t.Run("default", func(t *testing.T) {
		_, err := takeBackup(t, fsys, dir, backup.Options{})
		if message := withDetails(err); !strings.Contains(message, want) {
			t.Errorf("error = %q, want it to contain %q", message, want)
		}
	})

	t.Run("UntilDamage", func(t *testing.T) {
		got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
		if err != nil {
			t.Fatal(err)
		}
		if warnings := strings.Join(got.details.Warnings, "\n"); !strings.Contains(warnings, want) {
			t.Errorf("warnings = %q, want them to contain %q", warnings, want)
		}
	})
}
