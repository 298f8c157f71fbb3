package fsx_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// smallBufferSize is the size of the buffer that the tests pass to TryReadSmall.
const smallBufferSize = 8

func TestTryReadSmall(t *testing.T) {
	// A kernel that supports openat2 rejects the empty path with ENOENT.
	if _, err := unix.Openat2(unix.AT_FDCWD, "", &unix.OpenHow{}); !errors.Is(err, unix.ENOENT) {
		t.Skipf("this system does not support openat2: %v", err)
	}

	const want = "short"
	name := filepath.Join(t.TempDir(), "small")
	must(t, os.WriteFile(name, []byte(want), 0o600))

	content, ok := fsx.OS{}.TryReadSmall(name, make([]byte, smallBufferSize))
	if !ok || string(content) != want {
		t.Errorf("TryReadSmall(%s) = %q, %t; want %q, true", name, content, ok, want)
	}
}

func TestTryReadSmallDeclinesOtherFiles(t *testing.T) {
	dir := t.TempDir()
	small := filepath.Join(dir, "small")
	must(t, os.WriteFile(small, []byte("short"), 0o600))
	must(t, os.Symlink(small, filepath.Join(dir, "link")))
	must(t, os.WriteFile(filepath.Join(dir, "large"), []byte("longer than the buffer"), 0o600))
	must(t, unix.Mkfifo(filepath.Join(dir, "pipe"), 0o600))

	for _, name := range []string{"large", "link", "pipe", "missing", "."} {
		content, ok := fsx.OS{}.TryReadSmall(filepath.Join(dir, name), make([]byte, smallBufferSize))
		if ok {
			t.Errorf("TryReadSmall(%q) = %q, true; want false", name, content)
		}
	}
}
