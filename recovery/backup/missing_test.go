package backup_test

import (
	"path"
	"strings"
	"testing"
	"testing/fstest"
)

// TestNewestSegmentDeleted checks that a log is reported as corrupt if its newest segment
// is missing but the index of that segment remains.
func TestNewestSegmentDeleted(t *testing.T) {
	fsys, dir := loadNode(t)
	delete(fsys, path.Join(dir, lastSegment))
	index := strings.TrimSuffix(lastSegment, ".log") + ".index"
	fsys[path.Join(dir, index)] = &fstest.MapFile{Mode: 0o644}

	checkArchivedAsIs(t, fsys, dir, "segment is missing")
}

// TestSegmentCutInsideBatch checks that a cut is no unfinished write if a producer snapshot proves the batch.
func TestSegmentCutInsideBatch(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	fsys[name] = &fstest.MapFile{Data: data[:len(data)-1], Mode: 0o644}

	checkArchivedAsIs(t, fsys, dir, "reached offset 1779")
}

func TestAllSegmentsDeleted(t *testing.T) {
	fsys, dir := loadNode(t)
	for _, name := range openLog(t, fsys, dir).Files {
		if name.Kind.HasRecords() {
			delete(fsys, path.Join(dir, name.Base))
		}
	}

	checkArchivedAsIs(t, fsys, dir, "segment is missing")
}
