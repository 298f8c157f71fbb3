package backup_test

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// This file tests backups of directories that hold no metadata or cannot be backed up.

// loadEmptyNode is like loadNode, but replaces the log with one empty segment.
func loadEmptyNode(t *testing.T) (fstest.MapFS, string) {
	t.Helper()
	fsys, dir := loadNode(t)
	for name := range fsys {
		// The names of segments, indexes and snapshots begin with a zero-padded offset.
		if strings.HasPrefix(name, dir+"/0") {
			delete(fsys, name)
		}
	}
	fsys[path.Join(dir, metalog.SegmentName(0))] = &fstest.MapFile{Mode: 0o644}
	return fsys, dir
}

func TestEmptyLogIsNotIntact(t *testing.T) {
	fsys, dir := loadEmptyNode(t)
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !got.details.HasEmptyLog() || got.details.HasIntactLog() {
		t.Errorf("got the details %+v, want an empty log that is not intact", got.details)
	}
}

func TestEmptyLogRequiresIdentity(t *testing.T) {
	fsys, dir := loadEmptyNode(t)
	fsys[path.Join(snapshotsNode, "meta.properties")] = &fstest.MapFile{Data: []byte("garbage"), Mode: 0o644}

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	if want := "the file has no node ID or no cluster ID"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want it to contain %q", err, want)
	}
}

func TestUnusableDirectoryFails(t *testing.T) {
	fsys, dir := loadNode(t)
	properties := path.Join(path.Dir(dir), "meta.properties")
	tests := map[string]struct {
		change func(fstest.MapFS)
		want   string // part of the error or of its details
	}{
		"no meta.properties": {
			change: func(f fstest.MapFS) { delete(f, properties) },
			want:   "meta.properties is missing",
		},
		"bad meta.properties": {
			change: func(f fstest.MapFS) { f[properties] = &fstest.MapFile{Data: []byte("version=7\n")} },
			want:   "version",
		},
		"huge meta.properties": {
			change: func(f fstest.MapFS) {
				f[properties] = &fstest.MapFile{Data: make([]byte, 5<<20)} // the limit is 4 MiB
			},
			want: "too large",
		},
		"named pipe": {
			change: func(f fstest.MapFS) { f[dir+"/quorum-state"] = &fstest.MapFile{Mode: fs.ModeNamedPipe} },
			want:   "not a regular file",
		},
		"only formatted": {
			change: func(f fstest.MapFS) {
				// A node that has never started has no log files and no offset checkpoints.
				for name := range f {
					if strings.HasPrefix(name, dir+"/") || strings.HasSuffix(name, "-offset-checkpoint") {
						delete(f, name)
					}
				}

				f[dir] = &fstest.MapFile{Mode: fs.ModeDir}
			},
			want: "has never started",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			changed := maps.Clone(fsys)
			test.change(changed)
			_, err := takeBackup(t, changed, dir, backup.Options{})
			if message := withDetails(err); !strings.Contains(message, test.want) {
				t.Errorf("error = %q, want it to contain %q", message, test.want)
			}
		})
	}
}
