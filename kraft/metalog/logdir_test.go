package metalog_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// node7Properties is the meta.properties file of node 7.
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
		files       []string
		dir         string // the directory to search
		displayPath string // the name of dir in messages
		wantPath    string
		wantNested  bool
	}{
		"log directory of a node": {
			files: []string{
				"meta.properties",
				"__cluster_metadata-0/" + segmentName,
				"bootstrap.checkpoint",
			},
			dir:         ".",
			displayPath: "/data",
			wantPath:    "/data",
			wantNested:  true,
		},
		"metadata partition of a node": {
			files: []string{
				"meta.properties",
				"__cluster_metadata-0/" + segmentName,
				"bootstrap.checkpoint",
			},
			dir:         "__cluster_metadata-0",
			displayPath: ".",
			wantPath:    "..",
			wantNested:  true,
		},
		"flat copy": {
			files: []string{
				"meta.properties",
				segmentName,
				"bootstrap.checkpoint",
			},
			dir:         ".",
			displayPath: "/c/node1__cluster_metadata-0",
			wantPath:    "/c/node1__cluster_metadata-0",
		},
		"flat copy named like the metadata partition": {
			files: []string{
				"c/__cluster_metadata-0/meta.properties",
				"c/__cluster_metadata-0/" + segmentName,
				"c/__cluster_metadata-0/bootstrap.checkpoint",
			},
			dir:         "c",
			displayPath: "c",
			wantPath:    "c/__cluster_metadata-0",
		},
		"flat copy in a subdirectory": {
			files: []string{
				"a/n__cluster_metadata-0/meta.properties",
				"a/n__cluster_metadata-0/" + segmentName,
				"a/n__cluster_metadata-0/bootstrap.checkpoint",
			},
			dir:         ".",
			displayPath: ".",
			wantPath:    "a/n__cluster_metadata-0",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := fstest.MapFS{}
			// Only the content of meta.properties is read.
			for _, file := range test.files {
				files[file] = &fstest.MapFile{Data: []byte(node7Properties)}
			}

			dirs, err := metalog.Find(files, test.dir, test.displayPath)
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
		"copy/" + segmentName:       {},
		"formatted/meta.properties": {Data: []byte(node7Properties)},
		"invalid/meta.properties":   {Data: []byte("version=9\n")},
	}

	tests := []struct {
		name         string
		dir          string
		wantMetadata bool
		wantErr      string // part of the error from Properties; empty for no error
	}{
		{name: "no meta.properties", dir: "copy", wantMetadata: true, wantErr: "file does not exist"},
		{name: "no records", dir: "formatted"},
		{name: "invalid meta.properties", dir: "invalid", wantErr: "invalid/meta.properties: "},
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
			if test.wantErr == "" {
				if err != nil {
					t.Errorf("Properties(): error = %v, want nil", err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("Properties(): error = %v, want %q", err, test.wantErr)
			}
		})
	}
}
