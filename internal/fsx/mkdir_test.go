package fsx_test

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

func TestMkdirAllReportsWhatItCreated(t *testing.T) {
	dir := t.TempDir()
	tests := []struct {
		name, path string
		created    []string
	}{
		{name: "exists", path: ""},
		{name: "one level", path: "/a", created: []string{"/a"}},
		{name: "three levels", path: "/b/c/d", created: []string{"/b", "/b/c", "/b/c/d"}},
		{name: "below an existing directory", path: "/b/c/e", created: []string{"/b/c/e"}},
		{name: "doubled and trailing slashes", path: "/f//g/", created: []string{"/f", "/f//g/"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			created, err := fsx.MkdirAll(fsx.OS{}, dir+test.path, 0o777)
			if err != nil {
				t.Fatal(err)
			}
			for i := range test.created {
				test.created[i] = dir + test.created[i]
			}
			if !slices.Equal(created, test.created) {
				t.Errorf("created %q; want %q", created, test.created)
			}
			for _, path := range created {
				if info, err := os.Stat(path); err != nil || !info.IsDir() {
					t.Errorf("%s is not a directory (error: %v)", path, err)
				}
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
		t.Skip(err)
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
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			t.Errorf("%s is not a directory (error: %v)", path, err)
		}
	}
}

// Each operation fails in turn. MkdirAll must report the error, and only existing directories.
func TestMkdirAllStopsAtAFault(t *testing.T) {
	for operation := 1; ; operation++ {
		disk := crash.New()
		fault := &crash.Fault{Errno: syscall.ENOSPC, At: operation, Persistent: true}
		disk.Fault = fault
		created, err := fsx.MkdirAll(disk, "/a/b/c", 0o777)
		disk.Fault = nil
		if _, hit := fault.Failed(); !hit {
			if err != nil {
				t.Error(err)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("operation %d: error = %v; want the fault", operation, err)
		}
		for _, path := range created {
			if _, err := disk.Stat(path); err != nil {
				t.Errorf("operation %d: %s was reported as created, but Stat failed: %v", operation, path, err)
			}
		}
	}
}
