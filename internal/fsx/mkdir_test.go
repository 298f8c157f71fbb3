package fsx_test

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

func checkIsDir(t *testing.T, name string) {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Errorf("Stat(%s) = %v; want a directory", name, err)
	} else if !info.IsDir() {
		t.Errorf("%s has mode %v; want a directory", name, info.Mode())
	}
}

func TestMkdirAllReportsWhatItCreated(t *testing.T) {
	// All paths are below a new temporary directory.
	tests := []struct {
		name     string
		existing string
		path     string
		want     []string
	}{
		{name: "exists", path: ""},
		{name: "one level", path: "/a", want: []string{"/a"}},
		{name: "three levels", path: "/b/c/d", want: []string{"/b", "/b/c", "/b/c/d"}},
		{name: "below an existing directory", existing: "/b/c", path: "/b/c/e", want: []string{"/b/c/e"}},
		{name: "doubled and trailing slashes", path: "/f//g/", want: []string{"/f", "/f//g/"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.MkdirAll(dir+test.existing, 0o777))
			var want []string
			for _, path := range test.want {
				want = append(want, dir+path)
			}

			created, err := fsx.MkdirAll(fsx.OS{}, dir+test.path, 0o777)
			if err != nil || !slices.Equal(created, want) {
				t.Errorf("MkdirAll(%s) = %q, %v; want %q", dir+test.path, created, err, want)
			}
			for _, path := range created {
				checkIsDir(t, path)
			}
		})
	}
}

func TestMkdirAllFailsOnNonDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/f", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("nowhere", dir+"/dangling"); err != nil {
		t.Skipf("cannot create a symbolic link: %v", err)
	}
	for _, path := range []string{"/f", "/dangling", "/f/d", "/f/d/e"} {
		if created, err := fsx.MkdirAll(fsx.OS{}, dir+path, 0o777); err == nil || created != nil {
			t.Errorf("MkdirAll(%s) = %q, %v; want only an error", path, created, err)
		}
	}
}

func TestMkdirAllOfARelativePath(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, path := range []string{"", ".", "one", "two/three", "./four"} {
		if _, err := fsx.MkdirAll(fsx.OS{}, path, 0o777); err != nil {
			t.Errorf("MkdirAll(%q) failed: %v", path, err)
		}
	}
	for _, path := range []string{"one", "two/three", "four"} {
		checkIsDir(t, path)
	}
}

// Each operation fails in turn. MkdirAll must return the error, and every directory that it
// reports as created must exist.
func TestMkdirAllStopsAtAFault(t *testing.T) {
	for operation := 1; ; operation++ {
		disk := crash.New()
		fault := &crash.Fault{Errno: syscall.ENOSPC, At: operation, Persistent: true}
		disk.Fault = fault
		created, err := fsx.MkdirAll(disk, "/a/b/c", 0o777)
		disk.Fault = nil

		if _, wasReached := fault.Failed(); !wasReached {
			// MkdirAll finished before the fault, so every operation has been tested.
			if err != nil {
				t.Errorf("MkdirAll without a fault = %v; want nil", err)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("operation %d: error = %v; want ENOSPC", operation, err)
		}
		for _, path := range created {
			if _, err := disk.Stat(path); err != nil {
				t.Errorf("operation %d: %s was reported as created, but Stat failed: %v", operation, path, err)
			}
		}
	}
}
