package metalog_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// paths returns the Path of each log directory.
func paths(dirs []metalog.LogDir) []string {
	var list []string
	for _, d := range dirs {
		list = append(list, d.Path)
	}
	return list
}

func TestFind(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots", "damage")
	const flatCopy = "damage/4.3.1/00-original"

	tests := []struct {
		name string
		dir  string
		want []string
	}{
		{name: "log directory", dir: snapshotsNode, want: []string{snapshotsNode}},
		{name: "metadata partition", dir: snapshotsLogDir, want: []string{snapshotsNode}},
		{name: "segments in the root", dir: flatCopy, want: []string{flatCopy}},
		{name: "segments below the root", dir: "damage", want: nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := metalog.Find(files, test.dir, test.dir)
			if err != nil {
				t.Fatalf("Find(%q): %v", test.dir, err)
			}
			if !slices.Equal(paths(got), test.want) {
				t.Errorf("Find(%q) = %q, want %q", test.dir, paths(got), test.want)
			}
		})
	}

	t.Run("several nodes", func(t *testing.T) {
		got, err := metalog.Find(files, ".", ".")
		if err != nil {
			t.Fatalf("Find: %v", err)
		}
		if len(got) < 2 {
			t.Errorf("Find = %q, want at least 2 directories", paths(got))
		}
	})

	t.Run("missing directory", func(t *testing.T) {
		if _, err := metalog.Find(files, "missing", "missing"); err == nil {
			t.Error("Find succeeded, want an error")
		}
	})
}

// TestFindInDeepTree verifies that a deep log directory next to a shallow one is found, or
// that the search fails. A result without that directory would look complete.
func TestFindInDeepTree(t *testing.T) {
	withDeepDirectory := func(levels int) (fs.FS, string) {
		deep := strings.Repeat("a/", levels-1) + "data"
		return fstest.MapFS{deep + "/meta.properties": {}, "data/meta.properties": {}}, deep
	}

	files, deep := withDeepDirectory(100)
	dirs, err := metalog.Find(files, ".", "/disks")
	if want := []string{"/disks/" + deep, "/disks/data"}; err != nil || !slices.Equal(paths(dirs), want) {
		t.Errorf("Find in 100 levels = %q, %v, want %q", paths(dirs), err, want)
	}

	files, _ = withDeepDirectory(101)
	dirs, err = metalog.Find(files, ".", "/disks")
	if want := "limit of 100 directory levels"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Find in 101 levels = %q, %v, want an error with %q", paths(dirs), err, want)
	}
}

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

// createLinkedNode creates a node whose metadata partition is a symbolic link to
// fast/metadata, along with an alias and two cycles. It returns the root directory.
func createLinkedNode(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	files := fstest.MapFS{
		"node1/meta.properties":        {Data: []byte(node7Properties)},
		"fast/metadata/" + segmentName: {Data: []byte(node7Properties)},
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}

	links := map[string]string{
		"node1/__cluster_metadata-0": "../fast/metadata",
		"current":                    "node1",
		"loop":                       ".",
		"node1/up":                   "..",
	}
	for link, target := range links {
		if err := os.Symlink(target, filepath.Join(root, link)); err != nil {
			t.Skipf("cannot create a symbolic link: %v", err)
		}
	}
	return root
}

// TestFindLinks verifies that Find follows symbolic links without looping.
func TestFindLinks(t *testing.T) {
	root := createLinkedNode(t)
	dirs, err := metalog.Find(os.DirFS(root), ".", "/r")
	if err != nil {
		t.Fatalf("Find: %v", err)
	}
	if want := []string{"/r/node1"}; !slices.Equal(paths(dirs), want) {
		t.Fatalf("Find = %q, want %q", paths(dirs), want)
	}
	if got := dirs[0].Log.Segments; len(got) != 1 {
		t.Errorf("Segments = %v, want one", got)
	}
	checkNode7Properties(t, dirs[0])
}

// TestFindDanglingLink verifies that a dangling link is not mistaken for an empty log.
func TestFindDanglingLink(t *testing.T) {
	root := createLinkedNode(t)
	if err := os.RemoveAll(filepath.Join(root, "fast")); err != nil {
		t.Fatal(err)
	}

	const linkPath = "/r/node1/__cluster_metadata-0"
	_, err := metalog.Find(os.DirFS(root), ".", "/r")
	if !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("Find with a dangling link: error = %v, want fs.ErrNotExist", err)
	}
	if !strings.Contains(err.Error(), linkPath) {
		t.Errorf("Find with a dangling link: error = %v, want the path %s", err, linkPath)
	}
}

// TestFindPermissionDenied verifies that an unreadable directory is reported unless a log
// is found elsewhere.
func TestFindPermissionDenied(t *testing.T) {
	files := fstest.MapFS{"lost+found/x": {}, "node1/__cluster_metadata-0/" + segmentName: {}}
	tests := []struct {
		name       string
		unreadable string
		wantErr    string // empty for no error
	}{
		{name: "root", unreadable: ".", wantErr: "open /data: permission denied"},
		{name: "log directory", unreadable: "node1", wantErr: "open /data/node1: permission denied"},
		{
			name:       "metadata partition",
			unreadable: "node1/__cluster_metadata-0",
			wantErr:    "open /data/node1/__cluster_metadata-0: permission denied",
		},
		{name: "unrelated directory", unreadable: "lost+found"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys := failingDirFS{MapFS: files, dir: test.unreadable, err: fs.ErrPermission}
			_, err := metalog.Find(fsys, ".", "/data")
			if test.wantErr == "" {
				if err != nil {
					t.Errorf("Find: error = %v, want nil", err)
				}
				return
			}

			if !errors.Is(err, fs.ErrPermission) {
				t.Fatalf("Find: error = %v, want fs.ErrPermission", err)
			}
			if err.Error() != test.wantErr {
				t.Errorf("Find: error = %q, want %q", err, test.wantErr)
			}
		})
	}
}
