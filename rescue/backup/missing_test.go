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
	fsys[path.Join(dir, strings.TrimSuffix(lastSegment, ".log")+".index")] = &fstest.MapFile{Mode: 0o644}

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	if !strings.Contains(withDetails(err), "segment is missing") {
		t.Errorf("got error %v, want a missing segment", err)
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if warnings := strings.Join(got.details.Warnings, "\n"); !strings.Contains(warnings, "segment is missing") {
		t.Errorf("got warnings %q, want a missing segment", warnings)
	}
}
