package backup_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/recovery/backup"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// The tests use the log directory of a real broker. Its three newest snapshots end at
// offsets 1422, 1578 and 1767, and its last segment holds offsets 1625 to 1779.
const (
	snapshotsNode    = "snapshots/4.3.1/broker2"
	newestSnapshot   = "00000000000000001767-0000000001.checkpoint"
	previousSnapshot = "00000000000000001578-0000000001.checkpoint"
	lastSegment      = "00000000000000001625.log"
)

// Offsets and counts in the log of that broker.
const (
	olderSnapshotEnd    = 1422
	betweenSnapshots    = 1500 // an arbitrary offset between two snapshots
	previousSnapshotEnd = 1578
	newestSnapshotEnd   = 1767
	logEndOffset        = 1780
	logEpoch            = 1 // the leader epoch of the last record
	topicCount          = 131
)

const (
	// recordByte is a position in a batch that is past the header and covered by the CRC.
	recordByte = 70

	// snapshotByte is an arbitrary position within the batches of each snapshot.
	snapshotByte = 1000
)

// checkEndOffset checks the log end offset that a backup reports.
func checkEndOffset(t *testing.T, got *openBackup, want int64) {
	t.Helper()
	if got.details.EndOffset != want {
		t.Errorf("end offset = %d, want %d", got.details.EndOffset, want)
	}
}

// onlyWarning returns the warning of a backup that must have exactly one.
func onlyWarning(t *testing.T, got *openBackup) string {
	t.Helper()
	if len(got.details.Warnings) != 1 {
		t.Fatalf("warnings = %q, want exactly one", got.details.Warnings)
	}
	return got.details.Warnings[0]
}

// checkWarning checks that a backup has exactly one warning, and that it contains want.
func checkWarning(t *testing.T, got *openBackup, want string) {
	t.Helper()
	if warning := onlyWarning(t, got); !strings.Contains(warning, want) {
		t.Errorf("warning = %q, want it to contain %q", warning, want)
	}
}

// requireCut returns the cut of a backup that must have one.
func requireCut(t *testing.T, got *openBackup) *backup.Cut {
	t.Helper()
	if got.details.Cut == nil {
		t.Fatalf("details = %+v, want a cut", got.details)
	}
	return got.details.Cut
}

// checkArchivedAsIs backs up the damaged log in dir. It checks that the archive has every file of the
// log unchanged, and that both the manifest and a later verification report a problem.
func checkArchivedAsIs(t *testing.T, fsys fstest.MapFS, dir, wantProblem string) *openBackup {
	t.Helper()
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if problems := strings.Join(got.details.Problems, "\n"); !strings.Contains(problems, wantProblem) {
		t.Errorf("problems = %q, want them to contain %q", problems, wantProblem)
	}
	if got.details.HasIntactLog() {
		t.Error("HasIntactLog() = true, want false")
	}
	if findings, err := backup.Check(got.Archive); err != nil || len(findings.Problems) == 0 {
		t.Errorf("Check() = %+v, %v; want a problem", findings, err)
	}

	for _, name := range openLog(t, fsys, dir).Files {
		archived, err := fs.ReadFile(got.FS, path.Join(metalog.PartitionDir, name.Base))
		if err != nil || !bytes.Equal(archived, fsys[path.Join(dir, name.Base)].Data) {
			t.Errorf("the archive does not have %s as it is (error: %v)", name.Base, err)
		}
	}
	return got
}

// loadNode returns the files of the test node and the directory of its metadata log.
func loadNode(t *testing.T) (fstest.MapFS, string) {
	t.Helper()
	return corpus.Load(t, "../../testdata/corpus", "snapshots"), path.Join(snapshotsNode, metalog.PartitionDir)
}

// batchPositions returns the byte position of each batch in data.
func batchPositions(t *testing.T, data []byte) []int {
	t.Helper()
	var positions []int
	for position := 0; position < len(data); {
		positions = append(positions, position)
		position += parseBatch(t, data[position:]).Size()
	}
	return positions
}

// parseBatch returns the header of the batch at the start of data.
func parseBatch(t *testing.T, data []byte) *record.Batch {
	t.Helper()
	batch, _, err := record.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	return &batch
}

// lastBatchPosition returns the byte position of the last batch in data.
func lastBatchPosition(t *testing.T, data []byte) int {
	t.Helper()
	positions := batchPositions(t, data)
	return positions[len(positions)-1]
}

// batchAfterSnapshot returns the byte position of a batch in lastSegment, whose content is
// data. The batch is after the newest snapshot, and other batches follow it.
func batchAfterSnapshot(t *testing.T, data []byte) int {
	t.Helper()
	const batchesFromEnd = 5
	positions := batchPositions(t, data)
	return positions[len(positions)-batchesFromEnd]
}

// openLog lists the metadata log in dir.
func openLog(t *testing.T, fsys fs.FS, dir string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// corruptByte replaces the named file with a copy in which one byte is changed.
func corruptByte(fsys fstest.MapFS, name string, position int) {
	data := bytes.Clone(fsys[name].Data)
	data[position] ^= 0x55 // any nonzero mask changes the byte
	fsys[name] = &fstest.MapFile{Data: data, Mode: 0o644}
}

// withDetails returns the message of err and the lines that are printed below it.
func withDetails(err error) string {
	message := fmt.Sprint(err)
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		message += "\n" + strings.Join(explained.Details, "\n")
	}
	return message
}
