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
			if err != nil || len(dirs) != 1 {
				t.Fatalf("Find(%q) = %v, %v; want one directory", test.dir, dirs, err)
			}

			d := dirs[0]
			p, err := d.Properties()
			if err != nil || p.NodeID != 7 {
				t.Errorf("Properties() = %+v, %v; want node ID 7", p, err)
			}
			if d.Path != test.wantPath || d.Nested != test.wantNested {
				t.Errorf("Path, Nested = %q, %t; want %q, %t", d.Path, d.Nested, test.wantPath, test.wantNested)
			}
			if !d.HasMetadata() || d.Log.Bootstrap.Kind != metalog.Bootstrap {
				t.Errorf("log = %+v, want metadata and a bootstrap snapshot", d.Log)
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

	for dir, want := range map[string]string{
		"copy": "file does not exist",
		"bare": "",
		"odd":  "odd/meta.properties: ",
	} {
		dirs, err := metalog.Find(files, dir, dir)
		if err != nil || len(dirs) != 1 {
			t.Fatalf("Find(%q) = %v, %v; want one directory", dir, dirs, err)
		}
		if dirs[0].HasMetadata() != (dir == "copy") {
			t.Errorf("%s: HasMetadata() = %t, want the opposite", dir, dirs[0].HasMetadata())
		}

		_, err = dirs[0].Properties()
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: Properties() error = %v, want %q", dir, err, want)
		}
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
	if err != nil || !slices.Equal(paths(dirs), []string{"/r/node1"}) || len(dirs[0].Log.Segments) != 1 {
		t.Fatalf("Find = %q, %v; want only /r/node1, with one segment", paths(dirs), err)
	}
	if p, err := dirs[0].Properties(); err != nil || p.NodeID != 7 {
		t.Errorf("Properties() = %+v, %v; want node ID 7", p, err)
	}

	// A dangling link must not be mistaken for an empty log.
	if err := os.RemoveAll(filepath.Join(root, "fast")); err != nil {
		t.Fatal(err)
	}

	const linkPath = "/r/node1/__cluster_metadata-0"
	_, err = metalog.Find(os.DirFS(root), ".", "/r")
	if !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), linkPath) {
		t.Errorf("dangling link: error = %v, want fs.ErrNotExist with the path of the link", err)
	}
}

// TestFindPermissionDenied verifies that an unreadable directory is reported unless a log
// is found elsewhere.
func TestFindPermissionDenied(t *testing.T) {
	files := fstest.MapFS{"lost+found/x": {}, "node1/__cluster_metadata-0/" + segmentName: {}}
	for name, want := range map[string]string{
		".":                          "open /data: permission denied",
		"node1":                      "open /data/node1: permission denied",
		"node1/__cluster_metadata-0": "open /data/node1/__cluster_metadata-0: permission denied",
		"lost+found":                 "",
	} {
		_, err := metalog.Find(failingDirFS{MapFS: files, dir: name, err: fs.ErrPermission}, ".", "/data")
		isWantedErr := errors.Is(err, fs.ErrPermission) && err.Error() == want
		if (err != nil || want != "") && !isWantedErr {
			t.Errorf("Find with %s unreadable: error = %v, want %q", name, err, want)
		}
	}
}
