package fsx_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestTryReadSmall(t *testing.T) {
	dir := t.TempDir()
	small := filepath.Join(dir, "small")
	for _, err := range []error{
		os.WriteFile(small, []byte("short"), 0o600),
		os.WriteFile(filepath.Join(dir, "large"), []byte("longer than the buffer"), 0o600),
		os.Symlink(small, filepath.Join(dir, "link")),
		unix.Mkfifo(filepath.Join(dir, "pipe"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	buffer := make([]byte, 8)

	for _, name := range []string{"large", "link", "pipe", "missing", "."} {
		if content, ok := (fsx.OS{}).TryReadSmall(filepath.Join(dir, name), buffer); ok {
			t.Errorf("TryReadSmall(%q) = %q, true; want false", name, content)
		}
	}

	if _, err := unix.Openat2(unix.AT_FDCWD, "", &unix.OpenHow{}); err != unix.ENOENT { //nolint:errorlint // an errno
		t.Skipf("this system does not support openat2: %v", err)
	}
	if content, ok := (fsx.OS{}).TryReadSmall(small, buffer); !ok || string(content) != "short" {
		t.Errorf("TryReadSmall(small) = %q, %t; want %q, true", content, ok, "short")
	}
}
