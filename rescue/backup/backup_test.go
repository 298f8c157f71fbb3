package backup_test

import (
	"bytes"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// created is the creation time of the test backups.
var created = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// readBack verifies the backup in r as the backup command does, and returns its manifest.
func readBack(t testing.TB, r io.Reader) (archive.Manifest, error) {
	t.Helper()
	a, err := archive.Read(r, "x.tar.zst", source.Options{TempDir: t.TempDir()})
	if err != nil {
		return archive.Manifest{}, err
	}
	defer a.Close()
	return a.Manifest, backup.Verify(a)
}

// openBackup is a backup that a test has created and opened.
type openBackup struct {
	*archive.Archive
	details *backup.Details
}

// takeBackup backs up the metadata log in dir, verifies the archive and opens it.
func takeBackup(t testing.TB, fsys fs.FS, dir string, opts backup.Options) (*openBackup, error) {
	t.Helper()
	var buf bytes.Buffer
	err := backup.Take(fsys, dir, "node", opts, func(plan *backup.Plan) error {
		buf.Reset()
		written, err := plan.Write(&buf, "kraftctl test", created)
		if err != nil {
			return err
		}

		read, err := readBack(t, bytes.NewReader(buf.Bytes()))
		if err != nil {
			return err
		}
		if read.Digest != written.Digest {
			t.Errorf("digest after reading back = %s, want %s", read.Digest, written.Digest)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	a, err := archive.Read(&buf, "x.tar.zst", source.Options{TempDir: t.TempDir()})
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})

	details, err := backup.ParseDetails(&a.Manifest)
	return &openBackup{Archive: a, details: details}, err
}

// loadImage returns the metadata of the log in dir at the offset end.
func loadImage(t testing.TB, fsys fs.FS, dir string, end int64) *image.Image {
	t.Helper()
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	img, err := image.Load(log, end, nil)
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// listCorpora returns the paths of the archives that contain log directories of real
// clusters.
func listCorpora(t *testing.T) []string {
	t.Helper()
	all, err := filepath.Glob("../../testdata/corpus/*.tar.gz")
	if err != nil || len(all) == 0 {
		t.Fatalf("found no corpora (error: %v)", err)
	}
	return all
}

// TestBackupOfRealLogs backs up every metadata log in the corpora, with and without
// Options.Whole.
func TestBackupOfRealLogs(t *testing.T) {
	logs := 0
	for _, name := range listCorpora(t) {
		src, err := source.Open(name, source.Options{})
		if err != nil {
			t.Fatal(err)
		}

		dirs, err := metalog.Find(src.FS, ".", ".")
		if err != nil {
			t.Fatal(err)
		}

		for _, dir := range dirs {
			if path.Base(dir.Log.Dir) != metalog.PartitionDir {
				continue
			}
			logs++
			checkBackupOfLog(t, src.FS, dir.Log.Dir, backup.Options{})
			checkBackupOfLog(t, src.FS, dir.Log.Dir, backup.Options{Whole: true})
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
	if logs < 20 {
		t.Errorf("found %d logs, want at least 20", logs)
	}
}

// checkBackupOfLog checks that a backup of the log in dir has the same state as the log,
// that its manifest describes that state, and that it has no files that Kafka rebuilds.
func checkBackupOfLog(t *testing.T, fsys fs.FS, dir string, opts backup.Options) {
	t.Helper()
	got, err := takeBackup(t, fsys, dir, opts)
	if err != nil {
		if !strings.Contains(err.Error(), "has never started") {
			t.Errorf("%s: backup failed: %v", dir, err)
		}

		return
	}

	details := got.details
	hasEndpoints := len(details.Voters) > 0 && len(details.Voters[0].Endpoints) > 0
	if isDynamic := details.KRaftVersion == 1; hasEndpoints != isDynamic {
		t.Errorf("%s: details = %+v, want voter endpoints exactly if the quorum is dynamic", dir, details)
	}
	if details.ClusterID == "" || (details.MetadataVersion == "" && details.EndOffset > 0) {
		t.Errorf("%s: details = %+v, want a cluster ID and a metadata version", dir, details)
	}

	state := loadImage(t, got.FS, metalog.PartitionDir, image.End)
	votersMatch := len(state.Voters) == 0 || len(details.Voters) == len(state.Voters)
	if details.KRaftVersion != state.KRaftVersion || !votersMatch || details.Objects.Topics != state.Topics.Len() {
		t.Errorf("%s: details = %+v, want kraft.version %d, %d voters and %d topics", dir, details,
			state.KRaftVersion, len(state.Voters), state.Topics.Len())
	}
	if changes := image.Diff(loadImage(t, fsys, dir, image.End), state); len(changes) > 0 {
		t.Errorf("%s: the backup ends at offset %d and differs from the log: %v", dir, details.EndOffset, changes)
	}

	for _, file := range got.Manifest.Files {
		name := metalog.ParseName(path.Base(file.Name))
		if name.Kind == metalog.OffsetIndex || name.Kind == metalog.ProducerState || name.Deleted {
			t.Errorf("%s: the backup contains the unnecessary file %s", dir, file.Name)
		}
	}
}
