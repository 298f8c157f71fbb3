package backup_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/rescue/backup"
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

// requireDamage returns the damage that err must wrap.
func requireDamage(t *testing.T, err error) *metalog.Damage {
	t.Helper()
	damage, ok := errors.AsType[*metalog.Damage](err)
	if !ok {
		t.Fatalf("error = %v, want a *metalog.Damage", err)
	}
	return damage
}

// checkCorruptAfter checks that err reports damage in a log that is valid below end.
func checkCorruptAfter(t *testing.T, err error, end int64) {
	t.Helper()
	requireDamage(t, err)
	want := fmt.Sprintf("is corrupt after offset %d", end-1)
	if !strings.HasSuffix(err.Error(), want) {
		t.Errorf("error = %q, want suffix %q", err, want)
	}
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

func TestFallsBackFromCorruptSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	corruptByte(fsys, path.Join(dir, newestSnapshot), snapshotByte)

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got.details.Snapshot != previousSnapshot {
		t.Errorf("snapshot = %q, want %q", got.details.Snapshot, previousSnapshot)
	}
	checkWarning(t, got, "skipped snapshot "+newestSnapshot)
	checkEndOffset(t, got, logEndOffset)
	if got.details.Objects.Topics != topicCount {
		t.Errorf("topics = %d, want %d", got.details.Objects.Topics, topicCount)
	}
}

// TestFallsBackFromSnapshotWithoutFooter checks that such a snapshot is skipped, although
// all of its batches are valid.
func TestFallsBackFromSnapshotWithoutFooter(t *testing.T) {
	fsys, dir := loadNode(t)
	snapshot := fsys[path.Join(dir, newestSnapshot)]
	footerPosition := lastBatchPosition(t, snapshot.Data)
	snapshot.Data = snapshot.Data[:footerPosition]

	got, err := takeBackup(t, fsys, dir, backup.Options{Whole: true})
	if err != nil {
		t.Fatal(err)
	}
	if got.details.Snapshot != previousSnapshot {
		t.Errorf("snapshot = %q, want %q", got.details.Snapshot, previousSnapshot)
	}
}

func TestFailsWithoutValidSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	log := openLog(t, fsys, dir)

	for _, name := range log.Snapshots {
		corruptByte(fsys, path.Join(dir, name.Base), snapshotByte)
	}
	for _, untilDamage := range []bool{false, true} {
		t.Run(fmt.Sprintf("UntilDamage=%t", untilDamage), func(t *testing.T) {
			_, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: untilDamage})
			requireDamage(t, err)
			if want := "cannot create a backup"; !strings.HasPrefix(err.Error(), want) {
				t.Errorf("error = %q, want prefix %q", err, want)
			}
		})
	}
}

// TestGapAfterSnapshotKeepsOnlySnapshot checks that only the snapshot can be backed up
// if the log starts after the end of the newest valid snapshot.
func TestGapAfterSnapshotKeepsOnlySnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	log := openLog(t, fsys, dir)

	corruptByte(fsys, path.Join(dir, newestSnapshot), snapshotByte)
	for _, name := range log.Segments[:len(log.Segments)-1] {
		delete(fsys, path.Join(dir, name.Base))
	}

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	checkCorruptAfter(t, err, previousSnapshotEnd)

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	checkEndOffset(t, got, previousSnapshotEnd)
	if got.details.LastTime != "" {
		t.Errorf("time of the last record = %q, want none", got.details.LastTime)
	}
}

// TestSnapshotAheadOfLog checks that only the snapshot is backed up if the log ends
// before it.
func TestSnapshotAheadOfLog(t *testing.T) {
	fsys, dir := loadNode(t)
	log := openLog(t, fsys, dir)

	// A log that never got this far has no indexes or producer snapshots there either.
	for _, name := range log.Files {
		if name.Offset > betweenSnapshots && name.Kind != metalog.Snapshot {
			delete(fsys, path.Join(dir, name.Base))
		}
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	checkEndOffset(t, got, newestSnapshotEnd)
	if got.details.FirstOffset != newestSnapshotEnd {
		t.Errorf("first offset = %d, want %d", got.details.FirstOffset, newestSnapshotEnd)
	}
	if got.details.LastEpoch != 1 {
		t.Errorf("last epoch = %d, want 1", got.details.LastEpoch)
	}
	onlyWarning(t, got)
}

// TestDamageCoveredBySnapshot checks that the log after the snapshot can be backed up if
// only earlier records are corrupt.
func TestDamageCoveredBySnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	const earlyBatch = 2 // before the end of the newest snapshot
	corruptByte(fsys, name, batchPositions(t, fsys[name].Data)[earlyBatch]+recordByte)

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	checkCorruptAfter(t, err, logEndOffset)

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if got.details.Snapshot != newestSnapshot {
		t.Errorf("snapshot = %q, want %q", got.details.Snapshot, newestSnapshot)
	}
	checkEndOffset(t, got, logEndOffset)
	if cut := requireCut(t, got); !strings.Contains(cut.Message, "CRC mismatch") {
		t.Errorf("cut message = %q, want a CRC mismatch", cut.Message)
	}
}

func TestLogStartingAfterSnapshotIsOmitted(t *testing.T) {
	fsys, dir := loadNode(t)

	// Keep only the older snapshots, and an empty segment that starts well after them.
	const segmentStart = 1700
	for file := range fsys {
		name := metalog.ParseName(path.Base(file))
		isOldSegment := name.Kind == metalog.Segment && name.Offset < segmentStart
		isNewSnapshot := name.Kind == metalog.Snapshot && name.Offset > betweenSnapshots
		if isOldSegment || isNewSnapshot {
			delete(fsys, file)
		}
	}
	fsys[path.Join(dir, metalog.SegmentName(segmentStart))] = &fstest.MapFile{Mode: 0o644}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	checkEndOffset(t, got, olderSnapshotEnd)
	checkWarning(t, got, "only the snapshot is included, ")
}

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

func TestEmptyLogWarns(t *testing.T) {
	fsys, dir := loadEmptyNode(t)
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	checkWarning(t, got, "the backup contains no metadata")
}

func TestEmptyLogRequiresIdentity(t *testing.T) {
	fsys, dir := loadEmptyNode(t)
	fsys[path.Join(snapshotsNode, "meta.properties")] = &fstest.MapFile{Data: []byte("garbage"), Mode: 0o644}

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	if want := "the file has no node ID or no cluster ID"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}

func TestIncompleteLastBatchIsOmitted(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	lastBatch := lastBatchPosition(t, data)

	const step = 7 // sampling the sizes keeps the test fast
	for size := lastBatch + 1; size < len(data); size += step {
		fsys[name] = &fstest.MapFile{Data: data[:size], Mode: 0o644}
		got, err := takeBackup(t, fsys, dir, backup.Options{})
		if err != nil {
			t.Fatalf("cut at %d: %v", size, err)
		}

		cut := requireCut(t, got)
		if cut.Reason != backup.Unfinished {
			t.Fatalf("cut at %d: reason = %v, want %v", size, cut.Reason, backup.Unfinished)
		}
		if want := int64(size - lastBatch); cut.Bytes != want {
			t.Fatalf("cut at %d: omitted %d bytes, want %d", size, cut.Bytes, want)
		}
	}
}

// TestDamageAfterSnapshot checks that corruption in the middle of the log fails the
// backup, unless Options.UntilDamage is set.
func TestDamageAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	position := batchAfterSnapshot(t, data)
	corruptByte(fsys, name, position+recordByte)

	_, corruptErr := takeBackup(t, fsys, dir, backup.Options{})
	damage := requireDamage(t, corruptErr)
	if damage.Kind != metalog.BadCRC {
		t.Errorf("kind of damage = %v, want %v", damage.Kind, metalog.BadCRC)
	}
	if damage.Position != int64(position) {
		t.Errorf("position of the damage = %d, want %d", damage.Position, position)
	}

	validEnd := parseBatch(t, data[position:]).BaseOffset
	checkCorruptAfter(t, corruptErr, validEnd)

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	checkEndOffset(t, got, validEnd)
	cut := requireCut(t, got)
	if cut.Reason != backup.Damaged {
		t.Errorf("cut reason = %v, want %v", cut.Reason, backup.Damaged)
	}
	if want := int64(len(data) - position); cut.Bytes != want {
		t.Errorf("omitted %d bytes, want %d", cut.Bytes, want)
	}
}

// TestUndecodableRecordFails checks that a log cannot be backed up if a valid batch
// contains a malformed record.
func TestUndecodableRecordFails(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	position := batchAfterSnapshot(t, data)
	header := parseBatch(t, data[position:])

	// The value has frame version 1, type 2 (TopicRecord) and version 0. It ends within
	// the topic name, whose encoded length is 50.
	malformed := record.Record{Value: []byte{1, 2, 0, 50, 'x'}, OffsetDelta: int64(header.LastOffsetDelta)}
	replacement := record.AppendBatch(nil, *header, []record.Record{malformed})
	modified := slices.Concat(data[:position], replacement, data[position+header.Size():])
	fsys[name] = &fstest.MapFile{Data: modified, Mode: 0o644}

	_, err := takeBackup(t, fsys, dir, backup.Options{})
	damage := requireDamage(t, err)
	if damage.Kind != metalog.Undecodable {
		t.Errorf("kind of damage = %v, want %v", damage.Kind, metalog.Undecodable)
	}
}

// TestCorruptSmallFilesAreSkipped checks that the backup omits corrupt files that would
// prevent Kafka from starting and that Kafka can do without.
func TestCorruptSmallFilesAreSkipped(t *testing.T) {
	fsys, dir := loadNode(t)
	names := []string{path.Dir(dir) + "/bootstrap.checkpoint", dir + "/quorum-state", dir + "/partition.metadata"}
	for _, name := range names {
		fsys[name] = &fstest.MapFile{Data: []byte("garbage"), Mode: 0o644}
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const wantFiles = 4 // meta.properties, leader-epoch-checkpoint, a snapshot and a segment
	if len(got.Manifest.Files) != wantFiles {
		t.Errorf("files = %+v, want %d", got.Manifest.Files, wantFiles)
	}
	if len(got.details.Warnings) != len(names) {
		t.Errorf("warnings = %q, want one for each of %q", got.details.Warnings, names)
	}
}

// TestSnapshotWithLaterEpochReplacesLog checks that the backup discards the log, as Kafka
// does, if the snapshot is from a later epoch than the log.
func TestSnapshotWithLaterEpochReplacesLog(t *testing.T) {
	fsys, dir := loadNode(t)

	const laterEpoch = 7
	file := fsys[path.Join(dir, newestSnapshot)]
	delete(fsys, path.Join(dir, newestSnapshot))
	fsys[path.Join(dir, metalog.SnapshotName(newestSnapshotEnd, laterEpoch))] = file

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	checkEndOffset(t, got, newestSnapshotEnd)
	if got.details.LastEpoch != laterEpoch {
		t.Errorf("last epoch = %d, want %d", got.details.LastEpoch, laterEpoch)
	}
	onlyWarning(t, got)
}

func TestUnusableDirectoryFails(t *testing.T) {
	fsys, dir := loadNode(t)
	root := path.Dir(dir)
	tests := map[string]struct {
		change func(fstest.MapFS)
		want   string
	}{
		"no meta.properties": {
			change: func(f fstest.MapFS) { delete(f, root+"/meta.properties") },
			want:   "meta.properties is missing",
		},
		"bad meta.properties": {
			change: func(f fstest.MapFS) { f[root+"/meta.properties"] = &fstest.MapFile{Data: []byte("version=7\n")} },
			want:   "version",
		},
		"huge meta.properties": {
			change: func(f fstest.MapFS) {
				f[root+"/meta.properties"] = &fstest.MapFile{Data: make([]byte, 5<<20)} // the limit is 4 MiB
			},
			want: "too large",
		},
		"named pipe": {
			change: func(f fstest.MapFS) { f[dir+"/quorum-state"] = &fstest.MapFile{Mode: fs.ModeNamedPipe} },
			want:   "not a regular file",
		},
		"only formatted": {
			change: func(f fstest.MapFS) {
				for name := range f {
					if strings.HasPrefix(name, dir+"/") || strings.HasSuffix(name, "-offset-checkpoint") {
						delete(f, name)
					}
				}

				f[dir] = &fstest.MapFile{Mode: fs.ModeDir}
			},
			want: "has never started",
		},
		"segments deleted": {
			change: func(f fstest.MapFS) {
				for name := range f {
					kind := metalog.ParseName(path.Base(name)).Kind
					hasRecords := kind == metalog.Segment || kind == metalog.Snapshot
					if hasRecords && strings.HasPrefix(name, dir+"/") {
						delete(f, name)
					}
				}
			},
			want: "segment is missing",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			changed := maps.Clone(fsys)
			test.change(changed)
			_, err := takeBackup(t, changed, dir, backup.Options{})
			if !strings.Contains(withDetails(err), test.want) {
				t.Errorf("error = %s, want %q", withDetails(err), test.want)
			}
		})
	}
}

// withDetails returns the message of err and the lines that are printed below it.
func withDetails(err error) string {
	message := fmt.Sprint(err)
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		message += "\n" + strings.Join(explained.Details, "\n")
	}
	return message
}
