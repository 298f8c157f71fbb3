package fsx_test

import (
	"errors"
	"os"
	"path/filepath"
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
		{"there already", "", nil},
		{"one level", "/a", []string{"/a"}},
		{"two levels", "/b/c/d", []string{"/b", "/b/c", "/b/c/d"}},
		{"below one that exists", "/b/c/e", []string{"/b/c/e"}},
		{"doubled and trailing slashes", "/f//g/", []string{"/f", "/f//g/"}},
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
					t.Errorf("%s is not there: %v", path, err)
				}
			}
		})
	}
}

func TestMkdirAllNeedsRoom(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/f", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("nowhere", dir+"/dangling"); err != nil {
		t.Skip(err)
	}
	for _, path := range []string{"/f", "/dangling", "/f/d", "/f/d/e"} {
		if created, err := fsx.MkdirAll(fsx.OS{}, dir+path, 0o777); err == nil || created != nil {
			t.Errorf("MkdirAll(%s) = %q, %v", path, created, err)
		}
	}
}

func TestMkdirAllOfARelativePath(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, path := range []string{"", ".", "one", "two/three", "./four"} {
		if _, err := fsx.MkdirAll(fsx.OS{}, path, 0o777); err != nil {
			t.Errorf("%q: %v", path, err)
		}
	}
	for _, path := range []string{"one", "two/three", "four"} {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			t.Errorf("%s is not there: %v", path, err)
		}
	}
}

func TestMkdirAllStopsAtAFault(t *testing.T) {
	for at := 1; ; at++ {
		disk := crash.New()
		fault := &crash.Fault{Errno: syscall.ENOSPC, At: at, Stuck: true}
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
			t.Errorf("operation %d: error = %v; want the fault", at, err)
		}
		for _, path := range created {
			if _, err := disk.Stat(path); err != nil {
				t.Errorf("operation %d: said to have created %s: %v", at, path, err)
			}
		}
	}
}

func TestParentAndJoin(t *testing.T) {
	for name, want := range map[string]string{"/a/b": "/a", "/a/b/": "/a", "/a": "/", "/": "/", "a": ".", "a/b": "a", "a/..": "a", "a//b": "a"} {
		if got := fsx.Parent(filepath.FromSlash(name)); filepath.ToSlash(got) != want {
			t.Errorf("Parent(%q) = %q; want %q", name, got, want)
		}
	}
	for dir, want := range map[string]string{"": "x", "a": "a/x", "a/": "a/x", "/": "/x"} {
		if got := fsx.Join(filepath.FromSlash(dir), "x"); filepath.ToSlash(got) != want {
			t.Errorf("Join(%q, x) = %q; want %q", dir, got, want)
		}
	}
}
