package metalog_test

import (
	"io/fs"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// failingDirFS returns err when the directory dir is listed.
type failingDirFS struct {
	fstest.MapFS
	dir string
	err error
}

func (f failingDirFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == f.dir {
		return nil, &fs.PathError{Op: "open", Path: name, Err: f.err}
	}
	return f.MapFS.ReadDir(name)
}

// TestFindWithDeletedDirectory verifies that Find tolerates a partition directory that a
// running node deletes during the search, but not a missing root.
func TestFindWithDeletedDirectory(t *testing.T) {
	files := fstest.MapFS{
		"node1/__cluster_metadata-0/00000000000000000000.log": {},
		"node1/orders-0/00000000000000000000.log":             {},
	}

	dirs, err := metalog.Find(failingDirFS{MapFS: files, dir: "node1/orders-0", err: fs.ErrNotExist}, ".", "backup")
	if want := []string{"backup/node1"}; err != nil || !slices.Equal(paths(dirs), want) {
		t.Errorf("Find with a deleted partition = %q, %v; want %q", paths(dirs), err, want)
	}

	if _, err := metalog.Find(failingDirFS{MapFS: files, dir: ".", err: fs.ErrNotExist}, ".", "."); err == nil {
		t.Error("Find with a missing root succeeded, want an error")
	}
}
