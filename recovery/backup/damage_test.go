package backup_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// onlySnapshotWarning begins the warning of a backup that omits all segments.
const onlySnapshotWarning = "only the snapshot is included, "

func TestCorruptSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	corruptByte(fsys, path.Join(dir, newestSnapshot), snapshotByte)

	got := checkArchivedAsIs(t, fsys, dir, newestSnapshot)
	if got.details.Snapshot != previousSnapshot {
		t.Errorf("snapshot = %q, want %q", got.details.Snapshot, previousSnapshot)
	}
	checkEndOffset(t, got, logEndOffset)
	if got.details.Objects.Topics != topicCount {
		t.Errorf("topics = %d, want %d", got.details.Objects.Topics, topicCount)
	}
}

// TestSnapshotWithoutFooter checks that a snapshot that lacks its footer counts as damage,
// although all of its batches are valid.
func TestSnapshotWithoutFooter(t *testing.T) {
	fsys, dir := loadNode(t)
	snapshot := fsys[path.Join(dir, newestSnapshot)]
	snapshot.Data = snapshot.Data[:lastBatchPosition(t, snapshot.Data)]

	checkArchivedAsIs(t, fsys, dir, newestSnapshot)
}

func TestNoValidSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	for _, name := range openLog(t, fsys, dir).Snapshots {
		corruptByte(fsys, path.Join(dir, name.Base), snapshotByte)
	}

	checkArchivedAsIs(t, fsys, dir, "snapshot")
}

// TestGapAfterSnapshot checks that only the snapshot counts as valid if the log starts after
// the end of the newest valid snapshot.
func TestGapAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	log := openLog(t, fsys, dir)

	corruptByte(fsys, path.Join(dir, newestSnapshot), snapshotByte)
	for _, name := range log.Segments[:len(log.Segments)-1] {
		delete(fsys, path.Join(dir, name.Base))
	}

	got := checkArchivedAsIs(t, fsys, dir, "snapshot")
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

// TestDamageCoveredBySnapshot checks that the log after the snapshot counts as valid if
// only earlier records are corrupt.
func TestDamageCoveredBySnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	const earlyBatch = 2 // before the end of the newest snapshot
	corruptByte(fsys, name, batchPositions(t, fsys[name].Data)[earlyBatch]+recordByte)

	checkEndOffset(t, checkArchivedAsIs(t, fsys, dir, "CRC mismatch"), logEndOffset)
}

// TestLogStartingAfterSnapshot checks that a segment is not valid if there is a gap
// between the newest snapshot and that segment.
func TestLogStartingAfterSnapshot(t *testing.T) {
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

	checkEndOffset(t, checkArchivedAsIs(t, fsys, dir, "no valid snapshot covers"), olderSnapshotEnd)
}

func TestIncompleteLastBatchIsOmitted(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	lastBatch := lastBatchPosition(t, data)

	// A node that dies during a write leaves no producer snapshot of its last batch.
	delete(fsys, path.Join(dir, "00000000000000001780.snapshot"))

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

func TestDamageAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	position := batchAfterSnapshot(t, data)
	validEnd := parseBatch(t, data[position:]).BaseOffset
	corruptByte(fsys, name, position+recordByte)

	got := checkArchivedAsIs(t, fsys, dir, fmt.Sprintf("damaged at byte %d", position))
	checkEndOffset(t, got, validEnd)
}

// TestUndecodableRecord checks that a malformed record in a valid batch counts as damage.
func TestUndecodableRecord(t *testing.T) {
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

	checkArchivedAsIs(t, fsys, dir, lastSegment)
}

// TestCorruptSmallFiles checks the files that keep Kafka from starting although they hold no records.
func TestCorruptSmallFiles(t *testing.T) {
	for _, name := range []string{"../bootstrap.checkpoint", "quorum-state", "partition.metadata"} {
		t.Run(path.Base(name), func(t *testing.T) {
			fsys, dir := loadNode(t)
			fsys[path.Join(dir, name)] = &fstest.MapFile{Data: []byte("garbage"), Mode: 0o644}
			checkArchivedAsIs(t, fsys, dir, path.Base(name))
		})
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
