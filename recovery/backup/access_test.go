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
	"github.com/kraftctl/kraftctl/recovery/backup"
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

	_, err := takeBackup(t, denyingFS{MapFS: fsys, name: name}, dir, backup.Options{})
	faultErr, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("error = %v, want a *fault.Error", err)
	}
	if !errors.Is(err, fs.ErrPermission) {
		t.Errorf("error = %v, want it to wrap %v", err, fs.ErrPermission)
	}
	if want := "node/" + name + ": "; !strings.HasPrefix(err.Error(), want) {
		t.Errorf("error = %q, want prefix %q", err, want)
	}
	if faultErr.Hint != fsx.PermissionHint {
		t.Errorf("hint = %q, want %q", faultErr.Hint, fsx.PermissionHint)
	}
}

// changingFS is a file system that calls change once, just before the named file is opened
// for the changeAtOpen-th time.
type changingFS struct {
	fstest.MapFS
	name         string
	changeAtOpen int
	change       func(fstest.MapFS)

	opens int // how often the file has been opened
}

func (c *changingFS) Open(name string) (fs.File, error) {
	if name == c.name {
		c.opens++
		if c.opens == c.changeAtOpen {
			c.change(c.MapFS)
		}
	}
	return c.MapFS.Open(name)
}

func TestRetriesAfterFilesChange(t *testing.T) {
	_, dir := loadNode(t)
	snapshot := path.Join(dir, newestSnapshot)
	properties := path.Join(path.Dir(dir), "meta.properties")

	tests := []struct {
		name         string
		file         string
		changeAtOpen int
		change       func(fstest.MapFS)
		wantNodeID   int32
	}{
		{
			name:         "the snapshot is deleted",
			file:         snapshot,
			changeAtOpen: 1,
			change:       func(fsys fstest.MapFS) { delete(fsys, snapshot) },
			wantNodeID:   2, // unchanged
		},
		{
			name:         "meta.properties is replaced",
			file:         properties,
			changeAtOpen: 2, // the file is read again after the archive is written
			change: func(fsys fstest.MapFS) {
				fsys[properties] = &fstest.MapFile{
					Data: []byte("version=1\nnode.id=9\ncluster.id=AAAAAAAAQACAAAAAAAAACQ\n"),
				}
			},
			wantNodeID: 9,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys, _ := loadNode(t)
			changing := &changingFS{MapFS: fsys, name: test.file, changeAtOpen: test.changeAtOpen, change: test.change}
			attempts := 1
			opts := backup.Options{Pause: func(attempt int) { attempts = attempt }}

			got, err := takeBackup(t, changing, dir, opts)
			if err != nil {
				t.Fatalf("backup failed after %d attempts: %v", attempts, err)
			}
			if attempts != 2 {
				t.Errorf("attempts = %d, want 2", attempts)
			}
			if got.details.NodeID != test.wantNodeID {
				t.Errorf("node ID = %d, want %d", got.details.NodeID, test.wantNodeID)
			}
		})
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

func (p phantomFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := p.MapFS.ReadDir(name)
	if name == path.Dir(p.name) {
		entries = append(entries, fs.FileInfoToDirEntry(phantomInfo{name: path.Base(p.name)}))
	}
	return entries, err
}

// phantomInfo is the fs.FileInfo of the nonexistent file in a phantomFS.
type phantomInfo struct{ name string }

func (p phantomInfo) Name() string       { return p.name }
func (p phantomInfo) Size() int64        { return 0 }
func (p phantomInfo) Mode() fs.FileMode  { return 0o644 }
func (p phantomInfo) ModTime() time.Time { return time.Time{} }
func (p phantomInfo) IsDir() bool        { return false }
func (p phantomInfo) Sys() any           { return nil }
