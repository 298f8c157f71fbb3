package backup_test

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// This file tests backups of files that are unreadable or that change while they are read.

// denyingFS is a file system in which opening the named file fails with a permission
// error.
type denyingFS struct {
	fstest.MapFS
	name string
}

func (d denyingFS) Open(name string) (fs.File, error) {
	if name == d.name {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return d.MapFS.Open(name)
}

// TestPermissionErrorNamesFile checks that the error has the display path of the file and
// a hint.
func TestPermissionErrorNamesFile(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	var faultErr *fault.Error
	_, err := takeBackup(t, denyingFS{MapFS: fsys, name: name}, dir, backup.Options{})
	if !errors.As(err, &faultErr) || !strings.HasPrefix(err.Error(), "node/"+name+": ") ||
		faultErr.Hint != fsx.PermissionHint || !errors.Is(err, fs.ErrPermission) {
		t.Errorf("error = %v, want a permission error for node/%s with a hint", err, name)
	}
}

// changingFS is a file system that calls change before the named file is opened for the
// nth time.
type changingFS struct {
	fstest.MapFS
	name   string
	n      int
	change func(fstest.MapFS)
}

func (c *changingFS) Open(name string) (fs.File, error) {
	if name == c.name {
		c.n--
		if c.n == 0 {
			c.change(c.MapFS)
		}
	}
	return c.MapFS.Open(name)
}

func TestRetriesAfterFilesChange(t *testing.T) {
	_, dir := loadNode(t)
	root := path.Dir(dir)
	tests := map[string]struct {
		file   string
		n      int
		change func(fstest.MapFS)
	}{
		"the snapshot is deleted": {
			file:   path.Join(dir, newestSnapshot),
			n:      1,
			change: func(f fstest.MapFS) { delete(f, path.Join(dir, newestSnapshot)) },
		},
		"meta.properties is replaced": {
			file: root + "/meta.properties",
			n:    2,
			change: func(f fstest.MapFS) {
				f[root+"/meta.properties"] = &fstest.MapFile{
					Data: []byte("version=1\nnode.id=9\ncluster.id=AAAAAAAAQACAAAAAAAAACQ\n"),
				}
			},
		},
	}

	for name, test := range tests {
		fsys, _ := loadNode(t)
		changing := &changingFS{MapFS: fsys, name: test.file, n: test.n, change: test.change}
		attempts := 1
		got, err := takeBackup(t, changing, dir, backup.Options{Pause: func(n int) { attempts = n }})
		if err != nil || attempts != 2 {
			t.Errorf("%s: got %d attempts and error %v, want success in 2 attempts", name, attempts, err)
			continue
		}
		if name == "meta.properties is replaced" && got.details.NodeID != 9 {
			t.Errorf("%s: node ID = %d, want 9", name, got.details.NodeID)
		}
	}
}

func TestGivesUpIfFilesKeepChanging(t *testing.T) {
	fsys, dir := loadNode(t)
	delete(fsys, path.Join(dir, newestSnapshot))
	phantom := phantomFS{MapFS: fsys, name: path.Join(dir, newestSnapshot)}

	_, err := takeBackup(t, phantom, dir, backup.Options{})
	if want := "changed during each of 10 backup attempts"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}

// phantomFS is a file system whose directory listing includes a file that does not exist.
type phantomFS struct {
	fstest.MapFS
	name string
}

func (l phantomFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := l.MapFS.ReadDir(name)
	if name == path.Dir(l.name) {
		entries = append(entries, fs.FileInfoToDirEntry(phantomInfo{name: path.Base(l.name)}))
	}
	return entries, err
}

// phantomInfo is the fs.FileInfo of the nonexistent file in a phantomFS.
type phantomInfo struct{ name string }

func (g phantomInfo) Name() string       { return g.name }
func (g phantomInfo) Size() int64        { return 0 }
func (g phantomInfo) Mode() fs.FileMode  { return 0o644 }
func (g phantomInfo) ModTime() time.Time { return time.Time{} }
func (g phantomInfo) IsDir() bool        { return false }
func (g phantomInfo) Sys() any           { return nil }
