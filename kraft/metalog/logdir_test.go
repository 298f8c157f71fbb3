package metalog_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// paths returns the Path of each log directory.
func paths(dirs []metalog.LogDir) []string {
	var list []string
	for _, d := range dirs {
		list = append(list, d.Path)
	}
	return list
}

const node7Properties = "version=1\nnode.id=7\ncluster.id=AAAAAAAAQACAAAAAAAAABg\n"

// checkNode7Properties verifies that dir finds a meta.properties file with node7Properties.
func checkNode7Properties(t *testing.T, dir metalog.LogDir) {
	t.Helper()
	properties, err := dir.Properties()
	if err != nil {
		t.Fatalf("Properties() of %s: %v", dir.Path, err)
	}
	if properties.NodeID != 7 {
		t.Errorf("Properties() of %s: NodeID = %d, want 7", dir.Path, properties.NodeID)
	}
}

// TestLogDir verifies that meta.properties and the bootstrap snapshot are found in both
// the nested and the flat layout.
func TestLogDir(t *testing.T) {
	tests := map[string]struct {
		files      []string
		dir        string // the directory to search
		shown      string // the name of dir in messages
		wantPath   string
		wantNested bool
	}{
		"log directory of a node": {
			files: []string{
				"meta.properties",
				"__cluster_metadata-0/" + segmentName,
				"bootstrap.checkpoint",
			},
			dir:        ".",
			shown:      "/data",
			wantPath:   "/data",
			wantNested: true,
		},
		"metadata partition of a node": {
			files: []string{
				"meta.properties",
				"__cluster_metadata-0/" + segmentName,
				"bootstrap.checkpoint",
			},
			dir:        "__cluster_metadata-0",
			shown:      ".",
			wantPath:   "..",
			wantNested: true,
		},
		"a flat copy": {
			files: []string{
				"meta.properties",
				segmentName,
				"bootstrap.checkpoint",
			},
			dir:      ".",
			shown:    "/c/node1__cluster_metadata-0",
			wantPath: "/c/node1__cluster_metadata-0",
		},
		"flat copy named like the metadata partition": {
			files: []string{
				"c/__cluster_metadata-0/meta.properties",
				"c/__cluster_metadata-0/" + segmentName,
				"c/__cluster_metadata-0/bootstrap.checkpoint",
			},
			dir:      "c",
			shown:    "c",
			wantPath: "c/__cluster_metadata-0",
		},
		"flat copy in a subdirectory": {
			files: []string{
				"a/n__cluster_metadata-0/meta.properties",
				"a/n__cluster_metadata-0/" + segmentName,
				"a/n__cluster_metadata-0/bootstrap.checkpoint",
			},
			dir:      ".",
			shown:    ".",
			wantPath: "a/n__cluster_metadata-0",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{}
			for _, f := range test.files {
				files[f] = &fstest.MapFile{Data: []byte(node7Properties)}
			}

			dirs, err := metalog.Find(files, test.dir, test.shown)
			if err != nil {
				t.Fatalf("Find(%q): %v", test.dir, err)
			}
			if len(dirs) != 1 {
				t.Fatalf("Find(%q) = %v, want one directory", test.dir, dirs)
			}

			d := dirs[0]
			checkNode7Properties(t, d)
			if d.Path != test.wantPath {
				t.Errorf("Path = %q, want %q", d.Path, test.wantPath)
			}
			if d.Nested != test.wantNested {
				t.Errorf("Nested = %t, want %t", d.Nested, test.wantNested)
			}
			if !d.HasMetadata() {
				t.Errorf("HasMetadata() = false for %+v, want true", d)
			}
			if got := d.Log.Bootstrap.Kind; got != metalog.Bootstrap {
				t.Errorf("Bootstrap.Kind = %v, want metalog.Bootstrap", got)
			}
		})
	}
}

// TestLogDirWithMissingFiles covers directories without meta.properties, with an invalid
// one, and without records.
func TestLogDirWithMissingFiles(t *testing.T) {
	files := fstest.MapFS{
		"copy/" + segmentName:  {},
		"bare/meta.properties": {Data: []byte(node7Properties)},
		"odd/meta.properties":  {Data: []byte("version=9\n")},
	}

	tests := []struct {
		name         string
		dir          string
		wantMetadata bool
		wantErr      string // part of the error from Properties; empty for no error
	}{
		{name: "no meta.properties", dir: "copy", wantMetadata: true, wantErr: "file does not exist"},
		{name: "no records", dir: "bare"},
		{name: "invalid meta.properties", dir: "odd", wantErr: "odd/meta.properties: "},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dirs, err := metalog.Find(files, test.dir, test.dir)
			if err != nil {
				t.Fatalf("Find(%q): %v", test.dir, err)
			}
			if len(dirs) != 1 {
				t.Fatalf("Find(%q) = %v, want one directory", test.dir, dirs)
			}
			if got := dirs[0].HasMetadata(); got != test.wantMetadata {
				t.Errorf("HasMetadata() = %t, want %t", got, test.wantMetadata)
			}

			_, err = dirs[0].Properties()
			if test.wantErr == "" && err != nil {
				t.Errorf("Properties(): error = %v, want nil", err)
			}
			if !strings.Contains(fmt.Sprint(err), test.wantErr) {
				t.Errorf("Properties(): error = %v, want %q", err, test.wantErr)
			}
		})
	}
}

// TestFindLinks verifies that Find follows symbolic links without looping.
func TestFindLinks(t *testing.T) {
	root := t.TempDir()
	writeFile := func(name string) {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(node7Properties), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	writeFile("node1/meta.properties")
	writeFile("fast/metadata/" + segmentName)
	links := map[string]string{
		"node1/__cluster_metadata-0": "../fast/metadata",
		"current":                    "node1",
		"loop":                       ".",
		"node1/up":                   "..",
	}
	for link, to := range links {
		if err := os.Symlink(to, filepath.Join(root, link)); err != nil {
			t.Skip(err)
		}
	}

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

	// A dangling link must not be mistaken for an empty log.
	if err := os.RemoveAll(filepath.Join(root, "fast")); err != nil {
		t.Fatal(err)
	}

	const linkPath = "/r/node1/__cluster_metadata-0"
	_, err = metalog.Find(os.DirFS(root), ".", "/r")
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
