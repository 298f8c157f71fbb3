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

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// backupTime is the creation time of the test backups.
var backupTime = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// readBack verifies the backup in r as the backup command does, and returns its manifest.
func readBack(t testing.TB, r io.Reader) (archive.Manifest, error) {
	t.Helper()
	a, err := archive.Read(r, "x.tar.zst", inputfs.Options{TempDir: t.TempDir()})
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
	err := backup.Take(&backup.Source{FS: fsys, Dir: dir, DisplayRoot: "node"}, opts, func(plan *backup.Plan) error {
		buf.Reset()
		written, err := plan.Write(&buf, "kraftctl test", backupTime)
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

	a, err := archive.Read(&buf, "x.tar.zst", inputfs.Options{TempDir: t.TempDir()})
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

	img, _, err := image.LoadSkippingDamage(log, end)
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// listCorpora returns the paths of the archives that contain log directories of real
// clusters.
func listCorpora(t *testing.T) []string {
	t.Helper()
	names, err := filepath.Glob("../../testdata/corpus/*.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	if len(names) == 0 {
		t.Fatal("found no corpora in testdata/corpus")
	}
	return names
}

// TestBackupOfRealLogs backs up every metadata log in the corpora, with and without
// Options.Whole.
func TestBackupOfRealLogs(t *testing.T) {
	logs := 0
	for _, name := range listCorpora(t) {
		logs += checkBackupsOfCorpus(t, name)
	}

	const minLogs = 20 // guards against a search that finds almost nothing
	if logs < minLogs {
		t.Errorf("found %d logs, want at least %d", logs, minLogs)
	}
}

// checkBackupsOfCorpus checks the backups of each metadata log in the named archive, and
// returns the number of logs.
func checkBackupsOfCorpus(t *testing.T, name string) (logs int) {
	t.Helper()
	src, err := inputfs.Open(name, inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}()

	dirs, err := metalog.Find(src.FS, ".", ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		logDir := dir.Log.Dir
		if path.Base(logDir) != metalog.PartitionDir {
			continue
		}

		logs++
		t.Run(logDir+"/default", func(t *testing.T) {
			checkBackupOfLog(t, src.FS, logDir, backup.Options{})
		})
		t.Run(logDir+"/whole", func(t *testing.T) {
			checkBackupOfLog(t, src.FS, logDir, backup.Options{Whole: true})
		})
	}
	return logs
}

// checkBackupOfLog checks that a backup of the log in dir has the same state as the log,
// that its manifest describes that state, and that it has no files that Kafka rebuilds.
func checkBackupOfLog(t *testing.T, fsys fs.FS, dir string, opts backup.Options) {
	t.Helper()
	got, err := takeBackup(t, fsys, dir, opts)
	if err != nil {
		if strings.Contains(err.Error(), "has never started") {
			return // the node was only formatted, so there is nothing to back up
		}
		t.Fatalf("backup failed: %v", err)
	}

	if len(got.details.Problems) > 0 || got.details.LacksLog {
		t.Fatalf("problems = %q, want none", got.details.Problems)
	}

	state := loadImage(t, got.FS, metalog.PartitionDir, image.End)
	checkDetails(t, got.details, state)

	original := loadImage(t, fsys, dir, image.End)
	if changes := tree.Diff(original, state); len(changes) > 0 {
		t.Errorf("the backup ends at offset %d and differs from the log: %v", got.details.EndOffset, changes)
	}

	for _, file := range got.Manifest.Files {
		name := metalog.ParseName(path.Base(file.Name))
		isRebuilt := name.Kind == metalog.OffsetIndex || name.Kind == metalog.ProducerState
		if isRebuilt || name.Deleted {
			t.Errorf("the backup contains the unnecessary file %s", file.Name)
		}
	}
}

// checkDetails checks that details is complete and describes state.
func checkDetails(t *testing.T, details *backup.Details, state *image.Image) {
	t.Helper()
	if details.ClusterID == "" {
		t.Error("cluster ID is empty, want an ID")
	}
	if details.EndOffset > 0 && details.MetadataVersion == "" {
		t.Errorf("metadata.version is empty, want one for a log with end offset %d", details.EndOffset)
	}
	if details.KRaftVersion != state.KRaftVersion {
		t.Errorf("kraft.version = %d, want %d", details.KRaftVersion, state.KRaftVersion)
	}
	if got := details.Objects.Topics; got != state.Topics.Len() {
		t.Errorf("number of topics = %d, want %d", got, state.Topics.Len())
	}

	// Only the log of a dynamic quorum lists the voters and their endpoints.
	if len(state.Voters) > 0 && len(details.Voters) != len(state.Voters) {
		t.Errorf("voters = %v, want %d voters", details.Voters, len(state.Voters))
	}
	isDynamic := details.KRaftVersion == 1
	hasEndpoints := len(details.Voters) > 0 && len(details.Voters[0].Endpoints) > 0
	if hasEndpoints != isDynamic {
		t.Errorf("voters %v have endpoints = %t, want %t", details.Voters, hasEndpoints, isDynamic)
	}
}
