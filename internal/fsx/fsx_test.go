package fsx_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// This file tests behavior that OS and the simulated file system must share.

// onEachFS runs a test on the real file system and on the simulated one.
func onEachFS(t *testing.T, test func(t *testing.T, fsys fsx.FS, dir string)) {
	t.Helper()
	t.Run("OS", func(t *testing.T) { test(t, fsx.OS{}, t.TempDir()) })
	t.Run("Crash", func(t *testing.T) { test(t, crash.New(), "") })
}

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

func TestOpenReadsAFile(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		writeFile(t, fsys, dir+"/a", "text")
		in, err := fsys.Open(dir + "/a")
		if err != nil {
			t.Fatal(err)
		}
		if data, err := io.ReadAll(in); err != nil || string(data) != "text" {
			t.Errorf("ReadAll(a) = %q, %v; want %q", data, err, "text")
		}
		if err := in.Close(); err != nil {
			t.Error(err)
		}

		_, err = fsys.Open(dir + "/b")
		pathErr, ok := errors.AsType[*fs.PathError](err)
		if !errors.Is(err, fs.ErrNotExist) || !ok || pathErr.Path != dir+"/b" {
			t.Errorf("Open of a missing file = %v; want a PathError with ErrNotExist and the path", err)
		}
	})
}

func TestLockFileExcludesAndGoesWithARename(t *testing.T) {
	onEachFS(t, func(t *testing.T, fsys fsx.FS, dir string) {
		lock, err := fsys.LockFile(dir+"/a", 0o666)
		if err != nil {
			t.Fatal(err)
		}
		if data, err := fsys.ReadFile(dir + "/a"); err != nil || len(data) > 0 {
			t.Errorf("ReadFile(a) = %q, %v; want an empty file", data, err)
		}
		var locked *fsx.LockedError
		if _, err := fsys.LockFile(dir+"/a", 0o666); !errors.As(err, &locked) || locked.Path != dir+"/a" {
			t.Errorf("a second LockFile = %v; want a LockedError with the path", err)
		}

		// After a rename, the old name is available again.
		if err := fsys.Rename(dir+"/a", dir+"/b"); err != nil {
			t.Fatal(err)
		}
		if err := lock.Close(); err != nil {
			t.Fatal(err)
		}
		again, err := fsys.LockFile(dir+"/a", 0o666)
		if err != nil {
			t.Fatal(err)
		}
		if err := again.Close(); err != nil {
			t.Error(err)
		}
		if _, err := fsys.LockFile(dir+"/missing/a", 0o666); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("LockFile in a missing directory = %v; want ErrNotExist", err)
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
