package backup_test

import (
	"bytes"
	"io/fs"
	"path"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/recovery/backup"
)

// truncatingFS truncates one file during a chosen read, at the position of that read.
type truncatingFS struct {
	fstest.MapFS
	name      string
	readsLeft int // until the truncation; negative afterward
}

func (f *truncatingFS) Open(name string) (fs.File, error) {
	file, err := f.MapFS.Open(name)
	if err != nil || name != f.name {
		return file, err
	}
	return truncatingFile{File: file, fsys: f}, nil
}

type truncatingFile struct {
	fs.File
	fsys *truncatingFS
}

func (f truncatingFile) ReadAt(p []byte, offset int64) (int, error) {
	file := f.fsys.MapFS[f.fsys.name]
	if f.fsys.readsLeft == 0 {
		file.Data = file.Data[:offset]
	}
	f.fsys.readsLeft--
	return bytes.NewReader(file.Data).ReadAt(p, offset)
}

// TestTruncationDuringEachRead checks that a backup succeeds whenever the node truncates its
// active segment. TestBackupOfRunningNode reaches most of these moments only by chance.
func TestTruncationDuringEachRead(t *testing.T) {
	files, dir := loadNode(t)

	// These files cover the truncated records, so the shorter log would be reported as damaged.
	delete(files, path.Join(dir, newestSnapshot))
	delete(files, path.Join(dir, "00000000000000001780.snapshot"))

	name := path.Join(dir, lastSegment)
	complete := files[name].Data

	for read := 0; ; read++ {
		files[name] = &fstest.MapFile{Data: complete, Mode: 0o644}
		fsys := &truncatingFS{MapFS: files, name: name, readsLeft: read}
		got, err := takeBackup(t, fsys, dir, backup.Options{})
		if err != nil {
			t.Errorf("backup with a truncation during read %d: %v", read, err)
		} else if !got.details.HasIntactLog() {
			t.Errorf("problems after a truncation during read %d = %q, want none", read, got.details.Problems)
		}

		if wasTruncated := fsys.readsLeft < 0; !wasTruncated {
			if read == 0 {
				t.Errorf("the backup never read %s", name)
			}
			return
		}
	}
}
