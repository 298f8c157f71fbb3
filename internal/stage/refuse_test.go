package stage_test

import (
	"io"
	"io/fs"
	"maps"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

func TestMakeRefusesBeforeItWrites(t *testing.T) {
	const log = "/data/__cluster_metadata-0/00000000000000000000.log"
	good, bad, alone := formatting("/good", "a", true), formatting("/d1", "a", true), restoring("/data")
	tests := []struct {
		name  string
		files map[string]string
		work  []stage.Work
		want  string
	}{
		{"a file in place of the directory", map[string]string{"/d1": ""}, []stage.Work{good, bad}, "path /d1 already exists and will not be overwritten"},
		{"a file in place of a parent", map[string]string{"/f": ""}, []stage.Work{good, formatting("/f/d1", "a", true)}, "cannot access /f/d1: not a directory"},
		{"a file in place of __cluster_metadata-0", map[string]string{"/d1/__cluster_metadata-0": ""}, []stage.Work{good, bad}, "cannot access /d1/" + snapshotName + ": not a directory"},
		{"a directory in place of a file", map[string]string{"/d1/bootstrap.checkpoint/": ""}, []stage.Work{good, bad}, "cannot create /d1/bootstrap.checkpoint: is a directory"},
		{"a directory in place of a temporary file", map[string]string{"/d1/meta.properties.tmp/": ""}, []stage.Work{good, bad}, "cannot create /d1/meta.properties.tmp: is a directory"},
		{"formatted by somebody else", map[string]string{"/d1/meta.properties": "theirs"}, []stage.Work{good, bad}, "path /d1/meta.properties already exists and will not be overwritten"},
		{"formatted after an interrupt", map[string]string{"/d1/meta.properties.tmp": "", "/d1/meta.properties": "theirs"}, []stage.Work{good, bad}, "path /d1/meta.properties already exists and will not be overwritten"},
		{"alone, and there is something", map[string]string{"/data/a": "", "/data/b/c": "", "/data/d": "", "/data/e": "", "/data/f": "", "/data/g": ""}, []stage.Work{alone}, `directory "/data" is not empty: it contains a, b, d, e, f, g`},
		{"a file called lost+found", map[string]string{"/data/lost+found": ""}, []stage.Work{alone}, `directory "/data" is not empty: it contains lost+found`},
		{"files as planned, and no mark", map[string]string{log: "batches"}, []stage.Work{alone}, `directory "/data" is not empty: it contains __cluster_metadata-0`},
		{"a stranger in what is unfinished", map[string]string{"/data/meta.properties.kraftctl-part": "", log: "", "/data/__cluster_metadata-0/x": ""}, []stage.Work{alone}, `directory "/data" is left over from an interrupted run and contains unexpected files: __cluster_metadata-0/x`},
		{"a report of somebody else", map[string]string{"/data.report.json": "{}"}, []stage.Work{alone}, "path /data.report.json already exists and will not be overwritten"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := shape{files: test.files}.disk(t)
			before := tree(t, disk, "/")
			disk.After = func(done crash.Operation) { t.Errorf("%s %s was done all the same", done.Name, done.Path) }
			for _, err := range []error{stage.Make(t.Context(), disk, test.work...), stage.Check(disk, test.work[len(test.work)-1])} {
				if err == nil || err.Error() != test.want {
					t.Errorf("error %v; want %s", err, test.want)
				}
			}
			if after := tree(t, disk, "/"); !maps.Equal(before, after) {
				t.Errorf("the disk holds %v; before it held %v", after, before)
			}
		})
	}
}

// Files that may not be replaced, among those of others.
func TestNewFilesReplaceNothing(t *testing.T) {
	two := stage.Work{Dir: "/d", Files: []stage.File{stage.Bytes("a", 0o644, []byte("a")), stage.Bytes("b", 0o644, []byte("b"))}}
	disk := shape{files: map[string]string{"/d/a": "theirs"}}.disk(t)
	if err := stage.Make(t.Context(), disk, two); !exists(err, "/d/a") {
		t.Errorf("error %v", err)
	}
	disk = shape{files: map[string]string{"/d/other": "theirs"}}.disk(t)
	if err := stage.Make(t.Context(), disk, two); err != nil {
		t.Error(err)
	}
	if got := tree(t, disk, "/"); !maps.Equal(got, map[string]string{"/d/": "", "/d/other": "theirs", "/d/a": "a", "/d/b": "b"}) {
		t.Errorf("the disk holds %v", got)
	}
}

// replacedOnce is a disk where another run replaces the directory between the two locks.
type replacedOnce struct {
	fsx.FS
	replace func()
}

func (r *replacedOnce) LockNode(name string) (io.Closer, error) {
	if r.replace == nil {
		return r.FS.LockNode(name)
	}
	r.replace()
	r.replace = nil
	return nil, fs.ErrNotExist
}

func TestADirectoryIsExaminedAgainAfterAnotherRun(t *testing.T) {
	disk := shape{files: map[string]string{"/data/": ""}}.disk(t)
	replaced := &replacedOnce{FS: disk, replace: func() { put(t, disk, "/data/other", "theirs") }}
	if err := stage.Make(t.Context(), replaced, restoring("/data")); err == nil || err.Error() != `directory "/data" is not empty: it contains other` {
		t.Errorf("error %v", err)
	}
}

func TestContentIsComparedWithThePlan(t *testing.T) {
	for _, content := range []string{"ab", "abcd", "abd"} {
		work := restoring("/data")
		work.Files[0] = stage.Bytes("f", 0o666, []byte("abc"))
		work.Files[0].Open = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(content)), nil }
		disk := crash.New()
		if err := stage.Make(t.Context(), disk, work); err == nil || !strings.HasPrefix(err.Error(), "file /data/f was not written") {
			t.Errorf("%s: error %v", content, err)
		}
		if got := tree(t, disk, "/"); len(got) > 0 {
			t.Errorf("%s: the disk holds %v", content, got)
		}
	}
}
