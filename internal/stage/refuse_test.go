package stage_test

import (
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

func TestMakeRefusesBeforeItWrites(t *testing.T) {
	const segment = "/data/__cluster_metadata-0/00000000000000000000.log"

	// The first directory has no conflict, but must not be written either.
	unaffected := formatMetadataDir("/good", "a")
	format := []stage.Work{unaffected, formatMetadataDir("/d1", "a")}
	restore := []stage.Work{restoreDir("/data")}

	tests := []struct {
		name    string
		before  fileTree
		work    []stage.Work // the last element has the conflict
		wantErr string
	}{
		{
			name:    "file in place of the directory",
			before:  fileTree{"/d1": ""},
			work:    format,
			wantErr: "path /d1 already exists and will not be overwritten",
		},
		{
			name:    "file in place of a parent",
			before:  fileTree{"/f": ""},
			work:    []stage.Work{unaffected, formatMetadataDir("/f/d1", "a")},
			wantErr: "cannot access /f/d1: not a directory",
		},
		{
			name:    "file in place of the metadata log",
			before:  fileTree{"/d1/__cluster_metadata-0": ""},
			work:    format,
			wantErr: "cannot access /d1/" + snapshotName + ": not a directory",
		},
		{
			name:    "directory in place of a file",
			before:  fileTree{"/d1/bootstrap.checkpoint/": ""},
			work:    format,
			wantErr: "cannot create /d1/bootstrap.checkpoint: is a directory",
		},
		{
			name:    "directory in place of a temporary file",
			before:  fileTree{"/d1/meta.properties.tmp/": ""},
			work:    format,
			wantErr: "cannot create /d1/meta.properties.tmp: is a directory",
		},
		{
			name:    "already formatted",
			before:  fileTree{"/d1/meta.properties": "theirs"},
			work:    format,
			wantErr: "path /d1/meta.properties already exists and will not be overwritten",
		},
		{
			name:    "formatted after an interrupted run",
			before:  fileTree{"/d1/meta.properties.tmp": "", "/d1/meta.properties": "theirs"},
			work:    format,
			wantErr: "path /d1/meta.properties already exists and will not be overwritten",
		},
		{
			name: "directory is not empty",
			before: fileTree{
				"/data/a": "", "/data/b/c": "", "/data/d": "", "/data/e": "", "/data/f": "", "/data/g": "",
			},
			work:    restore,
			wantErr: `directory "/data" is not empty: it contains a, b, d, e, f, g`,
		},
		{
			name:    "lost+found is a file",
			before:  fileTree{"/data/lost+found": ""},
			work:    restore,
			wantErr: `directory "/data" is not empty: it contains lost+found`,
		},
		{
			name:    "planned files without the marker of an interrupted run",
			before:  fileTree{segment: "batches"},
			work:    restore,
			wantErr: `directory "/data" is not empty: it contains __cluster_metadata-0`,
		},
		{
			name: "unplanned file after an interrupted run",
			before: fileTree{
				"/data/meta.properties.kraftctl-part": "",
				segment:                               "",
				"/data/__cluster_metadata-0/x":        "",
			},
			work: restore,
			wantErr: `directory "/data" is left over from an interrupted run and contains unexpected files: ` +
				"__cluster_metadata-0/x",
		},
		{
			name:    "report exists",
			before:  fileTree{"/data.report.json": "{}"},
			work:    restore,
			wantErr: "path /data.report.json already exists and will not be overwritten",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := newDisk(t, test.before)
			before := readTree(t, disk, "/")
			disk.After = func(done crash.Operation) {
				t.Errorf("got operation %s %s, want no change to the disk", done.Name, done.Path)
			}

			if err := stage.Make(t.Context(), disk, test.work...); err == nil || err.Error() != test.wantErr {
				t.Errorf("Make() = %v, want %s", err, test.wantErr)
			}
			checkDisk(t, disk, "after the refusal", before)
		})
	}
}

func TestMakeAddsFilesWithoutOverwriting(t *testing.T) {
	work := stage.Work{Dir: "/d", Files: []stage.File{
		stage.Bytes("a", 0o644, []byte("a")),
		stage.Bytes("b", 0o644, []byte("b")),
	}}

	t.Run("same name", func(t *testing.T) {
		disk := newDisk(t, fileTree{"/d/a": "theirs"})
		if err := stage.Make(t.Context(), disk, work); !isExistsError(err, "/d/a") {
			t.Errorf("Make() = %v, want an error that /d/a exists", err)
		}
	})

	t.Run("other name", func(t *testing.T) {
		disk := newDisk(t, fileTree{"/d/other": "theirs"})
		if err := stage.Make(t.Context(), disk, work); err != nil {
			t.Fatal(err)
		}
		checkDisk(t, disk, "after Make", fileTree{"/d/": "", "/d/other": "theirs", "/d/a": "a", "/d/b": "b"})
	})
}

// racingDisk simulates another run that replaces the directory just before it is first locked.
type racingDisk struct {
	fsx.FS
	race func() // nil after it has run
}

// LockNode runs d.race on its first call, and reports that the directory has disappeared.
func (d *racingDisk) LockNode(name string) (io.Closer, error) {
	if d.race == nil {
		return d.FS.LockNode(name)
	}
	d.race()
	d.race = nil
	return nil, fs.ErrNotExist
}

func TestMakeChecksAReplacedDirectoryAgain(t *testing.T) {
	disk := newDisk(t, fileTree{"/data/": ""})
	racing := &racingDisk{FS: disk, race: func() { writeFile(t, disk, "/data/other", "theirs") }}

	const wantErr = `directory "/data" is not empty: it contains other`
	if err := stage.Make(t.Context(), racing, restoreDir("/data")); err == nil || err.Error() != wantErr {
		t.Errorf("Make() = %v, want %s", err, wantErr)
	}
}

// The source of a file can change between planning and copying.
func TestMakeRejectsContentThatDiffersFromThePlan(t *testing.T) {
	const planned = "abc"
	contents := map[string]string{"shorter": "ab", "longer": "abcd", "same size": "abd"}
	for name, actual := range contents {
		t.Run(name, func(t *testing.T) {
			file := stage.Bytes("f", 0o666, []byte(planned))
			file.Open = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(actual)), nil }
			work := restoreDir("/data")
			work.Files[0] = file
			disk := crash.New()

			const wantPrefix = "file /data/f was not written"
			if err := stage.Make(t.Context(), disk, work); err == nil || !strings.HasPrefix(err.Error(), wantPrefix) {
				t.Errorf("Make() = %v, want an error with the prefix %q", err, wantPrefix)
			}
			checkDisk(t, disk, "after the error", fileTree{})
		})
	}
}
