package metaprops_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

func TestLoadStates(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/formatted")
	mustWrite(t, disk, "/formatted/meta.properties", "version=1\nnode.id=1\ncluster.id=c\n")
	mustMkdir(t, disk, "/empty")
	mustWrite(t, disk, "/file", "")
	mustMkdir(t, disk, "/odd/meta.properties")
	mustMkdir(t, disk, "/bad")
	mustWrite(t, disk, "/bad/meta.properties", "version=7")

	tests := []struct {
		name string
		path string
		want metaprops.State
	}{
		{name: "valid file", path: "/formatted", want: metaprops.Formatted},
		{name: "empty directory", path: "/empty", want: metaprops.Empty},
		{name: "missing directory", path: "/missing", want: metaprops.Empty},
		{name: "not a directory", path: "/file", want: metaprops.Unreadable},
		{name: "meta.properties is a directory", path: "/odd", want: metaprops.Unreadable},
		{name: "unknown version", path: "/bad", want: metaprops.Unreadable},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := metaprops.Load(disk, []string{test.path})[0]
			if dir.State != test.want {
				t.Errorf("Load(%s): State = %s; want %s", test.path, dir.State, test.want)
			}
			wantErr := test.want == metaprops.Unreadable
			if gotErr := dir.Err != nil; gotErr != wantErr {
				t.Errorf("Load(%s): Err = %v; want an error: %t", test.path, dir.Err, wantErr)
			}
		})
	}
}

func TestLoadWithoutPermission(t *testing.T) {
	disk := crash.New()
	mustMkdir(t, disk, "/d")
	mustWrite(t, disk, "/d/meta.properties", "version=1\nnode.id=1\ncluster.id=c\n")
	disk.Fault = &crash.Fault{Errno: syscall.EACCES, At: 1} // the first operation reads the file

	dir := metaprops.Load(disk, []string{"/d"})[0]
	if dir.State != metaprops.Unreadable {
		t.Errorf("State = %s; want %s", dir.State, metaprops.Unreadable)
	}
	if !errors.Is(dir.Err, syscall.EACCES) {
		t.Errorf("Err = %v; want %v", dir.Err, syscall.EACCES)
	}
}

func TestReadErrors(t *testing.T) {
	tests := map[string]error{
		"other": fs.ErrNotExist,
		metaprops.Name + metaprops.RecoveringSuffix: metaprops.ErrRecoveryUnfinished,
	}
	for file, want := range tests {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := metaprops.Read(dir); !errors.Is(err, want) {
			t.Errorf("Read of a directory with the file %s: error = %v, want %v", file, err, want)
		}
	}
}
