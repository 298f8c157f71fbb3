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

	deletedPartition := failingDirFS{MapFS: files, dir: "node1/orders-0", err: fs.ErrNotExist}
	dirs, err := metalog.Find(deletedPartition, ".", "backup")
	if err != nil {
		t.Fatalf("Find with a deleted partition: %v", err)
	}
	if want := []string{"backup/node1"}; !slices.Equal(paths(dirs), want) {
		t.Errorf("Find with a deleted partition = %q, want %q", paths(dirs), want)
	}

	deletedRoot := failingDirFS{MapFS: files, dir: ".", err: fs.ErrNotExist}
	if _, err := metalog.Find(deletedRoot, ".", "."); err == nil {
		t.Error("Find with a missing root succeeded, want an error")
	}
}
