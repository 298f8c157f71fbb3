package backup_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// onlySnapshotWarning begins the warning of a backup that omits all segments.
const onlySnapshotWarning = "only the snapshot is included, "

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

// TestFallsBackFromSnapshotWithoutFooter checks that a snapshot that lacks its footer is
// skipped, although all of its batches are valid.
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
			_ = requireDamage(t, err)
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

	t.Run("default", func(t *testing.T) {
		_, err := takeBackup(t, fsys, dir, backup.Options{})
		checkCorruptAfter(t, err, previousSnapshotEnd)
	})

	t.Run("UntilDamage", func(t *testing.T) {
		got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
		if err != nil {
			t.Fatal(err)
		}
		checkEndOffset(t, got, previousSnapshotEnd)
		if got.details.LastTime != "" {
			t.Errorf("time of the last record = %q, want none", got.details.LastTime)
		}
	})
}

// TestSnapshotAheadOfLog checks that only the snapshot is backed up if the log ends
// before it.
func TestSnapshotAheadOfLog(t *testing.T) {
	fsys, dir := loadNode(t)
	log := openLog(t, fsys, dir)

	// Delete the indexes and producer snapshots along with the later segments. Otherwise,
	// those files would show that segments are missing.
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
	if got.details.LastEpoch != logEpoch {
		t.Errorf("last epoch = %d, want %d", got.details.LastEpoch, logEpoch)
	}
	checkWarning(t, got, onlySnapshotWarning)
}

// TestDamageCoveredBySnapshot checks that the log after the snapshot can be backed up if
// only earlier records are corrupt.
func TestDamageCoveredBySnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	const earlyBatch = 2 // before the end of the newest snapshot
	corruptByte(fsys, name, batchPositions(t, fsys[name].Data)[earlyBatch]+recordByte)

	t.Run("default", func(t *testing.T) {
		_, err := takeBackup(t, fsys, dir, backup.Options{})
		checkCorruptAfter(t, err, logEndOffset)
	})

	t.Run("UntilDamage", func(t *testing.T) {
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
	})
}

// TestLogStartingAfterSnapshotIsOmitted checks that a segment is left out if there is a gap
// between the newest snapshot and that segment.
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
	checkWarning(t, got, onlySnapshotWarning)
}

func TestIncompleteLastBatchIsOmitted(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	lastBatch := lastBatchPosition(t, data)

	const step = 7 // sampling the sizes keeps the test fast
	for size := lastBatch + 1; size < len(data); size += step {
		t.Run(fmt.Sprintf("segment of %d bytes", size), func(t *testing.T) {
			truncated := maps.Clone(fsys)
			truncated[name] = &fstest.MapFile{Data: data[:size], Mode: 0o644}
			got, err := takeBackup(t, truncated, dir, backup.Options{})
			if err != nil {
				t.Fatal(err)
			}

			cut := requireCut(t, got)
			if cut.Reason != backup.Unfinished {
				t.Errorf("cut reason = %v, want %v", cut.Reason, backup.Unfinished)
			}
			if want := int64(size - lastBatch); cut.Bytes != want {
				t.Errorf("omitted %d bytes, want %d", cut.Bytes, want)
			}
		})
	}
}

// TestDamageAfterSnapshot checks that corruption in the middle of the log fails the
// backup, unless Options.UntilDamage is set.
func TestDamageAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	position := batchAfterSnapshot(t, data)
	validEnd := parseBatch(t, data[position:]).BaseOffset
	corruptByte(fsys, name, position+recordByte)

	t.Run("default", func(t *testing.T) {
		_, err := takeBackup(t, fsys, dir, backup.Options{})
		damage := requireDamage(t, err)
		if damage.Kind != metalog.BadCRC {
			t.Errorf("kind of damage = %v, want %v", damage.Kind, metalog.BadCRC)
		}
		if damage.Position != int64(position) {
			t.Errorf("position of the damage = %d, want %d", damage.Position, position)
		}

		checkCorruptAfter(t, err, validEnd)
	})

	t.Run("UntilDamage", func(t *testing.T) {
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
	})
}

// TestUndecodableRecordFails checks that a log cannot be backed up if a valid batch
// contains a malformed record.
func TestUndecodableRecordFails(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	position := batchAfterSnapshot(t, data)
	header := parseBatch(t, data[position:])

	truncatedTopicRecord := []byte{
		1,   // frame version
		2,   // record type: TopicRecord
		0,   // record version
		50,  // encoded length of the topic name
		'x', // the only byte of the name that is present
	}
	malformed := record.Record{Value: truncatedTopicRecord, OffsetDelta: int64(header.LastOffsetDelta)}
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
	checkWarning(t, got, onlySnapshotWarning)
}
