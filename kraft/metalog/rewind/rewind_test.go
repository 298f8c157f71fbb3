package rewind_test

import (
	"errors"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/metalog/rewind"
)

var errUnreadable = errors.New("the file cannot be read")

// unreadableFS is a file system whose files can be opened, but fail on ReadAt.
type unreadableFS struct {
	fstest.MapFS
	openFiles int // the number of files that were opened and not closed
}

func (u *unreadableFS) Open(name string) (fs.File, error) {
	f, err := u.MapFS.Open(name)
	if err != nil {
		return nil, err
	}
	u.openFiles++
	return unreadableFile{File: f, fsys: u}, nil
}

// unreadableFile is an open file of an [unreadableFS].
type unreadableFile struct {
	fs.File
	fsys *unreadableFS
}

func (unreadableFile) ReadAt([]byte, int64) (int, error) { return 0, errUnreadable }

func (f unreadableFile) Close() error {
	f.fsys.openFiles--
	return f.File.Close()
}

func TestBeforeClosesSegmentAfterReadError(t *testing.T) {
	var segment metalog.BatchBuilder
	for range 3 {
		segment.Values(0, metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0))
	}
	files := fstest.MapFS{
		metalog.PartitionDir + "/00000000000000000000.log": {Data: segment.Data},
	}
	log, err := metalog.OpenLog(files, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	const end = 2 // an offset within the segment
	fsys := &unreadableFS{MapFS: files}
	view, err := rewind.Before(log, fsys, end)
	if !errors.Is(err, errUnreadable) {
		t.Fatalf("Before(%d) error = %v, want %v", end, err, errUnreadable)
	}
	if view != nil {
		t.Errorf("Before(%d) returned a view with the error, want nil", end)
	}
	if fsys.openFiles != 0 {
		t.Errorf("Before(%d) left %d files open, want 0", end, fsys.openFiles)
	}
}
