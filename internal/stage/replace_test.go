package stage_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// A file that is replaced holds the old content or the new one, whatever fails, and nothing lies about.
func TestReplaceIsAllOrNothing(t *testing.T) {
	for at := 1; ; at++ {
		disk, path := crash.New(), "/server.properties"
		file, err := disk.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o640)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.Write([]byte("a=1\n")); err != nil {
			t.Fatal(err)
		}
		fault := &crash.Fault{Errno: syscall.EIO, At: at}
		disk.Fault = fault
		err = stage.Replace(disk, path, []byte("a=1\n"), []byte("a=2\n"))
		disk.Fault = nil
		failed, hit := fault.Failed()
		if hit != (err != nil) {
			t.Errorf("after %v: %v", failed, err)
		}
		text, readErr := disk.ReadFile(path)
		if readErr != nil || string(text) != "a=2\n" && (err == nil || string(text) != "a=1\n") {
			t.Errorf("after %v the file has %q, %v", failed, text, readErr)
		}
		if info, err := disk.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
			t.Errorf("after %v: %v, %v", failed, info.Mode(), err)
		}
		if entries, _ := disk.ReadDir("/"); len(entries) != 1 {
			t.Errorf("after %v there are %v", failed, entries)
		}
		if !hit {
			return
		}
	}
}

func TestReplaceLeavesAlone(t *testing.T) {
	dir := t.TempDir()
	path, link := filepath.Join(dir, "f"), filepath.Join(dir, "link")
	if err := errors.Join(os.WriteFile(path, []byte("theirs"), 0o600), os.Symlink("f", link)); err != nil {
		t.Skip(err)
	}
	for _, test := range []struct{ path, before, want string }{
		{path, "ours", "file " + path + " has changed since it was read; run the command again"},
		{link, "theirs", "cannot replace " + link + ": not a regular file"},
	} {
		if err := stage.Replace(fsx.OS{}, test.path, []byte(test.before), []byte("new")); err == nil || err.Error() != test.want {
			t.Errorf("%v; want %s", err, test.want)
		}
	}
	if err := stage.Replace(fsx.OS{}, filepath.Join(dir, "none"), nil, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "theirs" {
		t.Errorf("the file has %q, %v", text, err)
	}
}
