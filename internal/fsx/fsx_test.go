package fsx_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// This file tests behavior that OS and the simulated file system must share.

// onEachFS runs a test on the real file system and on the simulated one. dir is an empty
// directory without a trailing slash, so it is "" for the root of the simulated disk.
func onEachFS(t *testing.T, test func(t *testing.T, fsys fsx.FS, dir string)) {
	t.Helper()
	t.Run("OS", func(t *testing.T) { test(t, fsx.OS{}, t.TempDir()) })
	t.Run("Crash", func(t *testing.T) { test(t, crash.New(), "") })
}

// writeFile creates or truncates a file and writes text to it.
func writeFile(t *testing.T, fsys fsx.FS, name, text string) {
	t.Helper()
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	_, writeErr := io.WriteString(f, text)
	if err := errors.Join(writeErr, f.Close()); err != nil {
		t.Fatalf("cannot write %s: %v", name, err)
	}
}

// checkContent reports an error unless the file name contains want.
func checkContent(t *testing.T, fsys fsx.FS, name, want string) {
	t.Helper()
	if data, err := fsys.ReadFile(name); err != nil || string(data) != want {
		t.Errorf("ReadFile(%s) = %q, %v; want %q", name, data, err, want)
	}
}

// must ends the test if a step that prepares or cleans up has failed.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOpenReadsAFile(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		name := dir + "/a"
		writeFile(t, fsys, name, "text")

		in, err := fsys.Open(name)
		must(t, err)
		if data, err := io.ReadAll(in); err != nil || string(data) != "text" {
			t.Errorf("reading %s returned %q, %v; want %q", name, data, err, "text")
		}
		must(t, in.Close())
	})
}

func TestOpenMissingFile(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		name := dir + "/missing"
		_, err := fsys.Open(name)
		if !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("Open(%s) = %v; want ErrNotExist", name, err)
		}
		if pathErr, ok := errors.AsType[*fs.PathError](err); !ok || pathErr.Path != name {
			t.Errorf("Open(%s) = %v; want a PathError for that path", name, err)
		}
	})
}

func TestLockFileIsExclusive(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		name := dir + "/a"
		lock, err := fsys.LockFile(name, 0o666)
		must(t, err)
		defer lock.Close()
		checkContent(t, fsys, name, "")

		_, err = fsys.LockFile(name, 0o666)
		if locked, ok := errors.AsType[*fsx.LockedError](err); !ok || locked.Path != name {
			t.Errorf("second LockFile(%s) = %v; want a LockedError for that path", name, err)
		}
	})
}

func TestLockFileReusesTheNameAfterARename(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		name := dir + "/a"
		first, err := fsys.LockFile(name, 0o666)
		must(t, err)
		must(t, fsys.Rename(name, dir+"/b"))
		must(t, first.Close())

		second, err := fsys.LockFile(name, 0o666)
		if err != nil {
			t.Fatalf("LockFile(%s) after the rename = %v; want nil", name, err)
		}
		must(t, second.Close())
	})
}

func TestLockFileInMissingDirectory(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		name := dir + "/missing/a"
		if _, err := fsys.LockFile(name, 0o666); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("LockFile(%s) = %v; want ErrNotExist", name, err)
		}
	})
}
