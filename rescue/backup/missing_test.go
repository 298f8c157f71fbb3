package backup_test

import (
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/rescue/backup"
)

func TestNewestSegmentDeleted(t *testing.T) {
	fsys, dir := load(t)
	delete(fsys, path.Join(dir, lastSegment))
	fsys[path.Join(dir, strings.TrimSuffix(lastSegment, ".log")+".index")] = &fstest.MapFile{Mode: 0o644}

	_, err := take(t, fsys, dir, backup.Options{})
	if !strings.Contains(withDetails(err), "segment is missing") {
		t.Errorf("got error %v, want a missing segment", err)
	}

	got, err := take(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if warnings := strings.Join(got.details.Warnings, "\n"); !strings.Contains(warnings, "segment is missing") {
		t.Errorf("got warnings %q, want a missing segment", warnings)
	}
}
