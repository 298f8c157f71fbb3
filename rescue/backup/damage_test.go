package backup_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// The tests use the log directory of a real broker. Its two snapshots end at offsets 1422
// and 1767, and its last segment holds offsets 1625 to 1779.
const (
	snapshotsNode  = "snapshots/4.3.1/broker2"
	newestSnapshot = "00000000000000001767-0000000001.checkpoint"
	lastSegment    = "00000000000000001625.log"
)

// recordByte is a position in a batch that is past the header and covered by the CRC.
const recordByte = 70

// loadNode returns the files of the test node and the directory of its metadata log.
func loadNode(t *testing.T) (fstest.MapFS, string) {
	t.Helper()
	return corpus.Load(t, "../../testdata/corpus", "snapshots"), path.Join(snapshotsNode, metalog.PartitionDir)
}

// batchPositions returns the position of each batch in data, followed by the size of
// data.
func batchPositions(data []byte) []int {
	var at []int
	for pos := 0; pos < len(data); {
		at = append(at, pos)
		b, _, err := record.Parse(data[pos:])
		if err != nil {
			return at
		}

		pos += b.Size()
	}
	return append(at, len(data))
}

// corruptByte replaces the named file with a copy in which one byte is changed.
func corruptByte(fsys fstest.MapFS, name string, at int) {
	data := bytes.Clone(fsys[name].Data)
	data[at] ^= 0x55
	fsys[name] = &fstest.MapFile{Data: data, Mode: 0o644}
}

func TestFallsBackFromCorruptSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	corruptByte(fsys, path.Join(dir, newestSnapshot), 1000)
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := log.Snapshots[len(log.Snapshots)-2].Base
	if got.details.Snapshot != want || len(got.details.Warnings) != 1 ||
		!strings.Contains(got.details.Warnings[0], "skipped snapshot "+newestSnapshot) {
		t.Errorf("snapshot = %q, warnings = %q; want %q and a warning about the skipped snapshot",
			got.details.Snapshot, got.details.Warnings, want)
	}
	if got.details.EndOffset != 1780 || got.details.Objects.Topics != 131 {
		t.Errorf("details = %+v, want end offset 1780 and 131 topics", got.details)
	}

	// A snapshot without a footer is also invalid, although all of its batches are valid.
	fsys, dir = loadNode(t)
	at := batchPositions(fsys[path.Join(dir, newestSnapshot)].Data)
	fsys[path.Join(dir, newestSnapshot)].Data = fsys[path.Join(dir, newestSnapshot)].Data[:at[len(at)-2]]
	if got, err := takeBackup(t, fsys, dir, backup.Options{Whole: true}); err != nil || got.details.Snapshot != want {
		t.Errorf("without a footer: backup = %+v, %v; want snapshot %q", got, err, want)
	}
}

func TestFailsWithoutValidSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, n := range log.Snapshots {
		corruptByte(fsys, path.Join(dir, n.Base), 1000)
	}
	var damage *metalog.Damage
	for _, untilDamage := range []bool{false, true} {
		_, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: untilDamage})
		if !errors.As(err, &damage) || !strings.HasPrefix(err.Error(), "cannot create a backup") {
			t.Errorf("UntilDamage=%t: error = %v, want \"cannot create a backup\"", untilDamage, err)
		}
	}
}

// TestGapAfterSnapshot checks that only the snapshot can be backed up if the log starts
// after the end of the newest valid snapshot.
func TestGapAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	corruptByte(fsys, path.Join(dir, newestSnapshot), 1000)
	older := log.Snapshots[len(log.Snapshots)-2]
	for _, n := range log.Segments[:len(log.Segments)-1] {
		delete(fsys, path.Join(dir, n.Base))
	}
	if older.Offset >= log.Segments[len(log.Segments)-1].Offset {
		t.Skip("the older snapshot reaches the last segment, so there is no gap")
	}

	var damage *metalog.Damage
	want := fmt.Sprintf("is corrupt after offset %d", older.Offset-1)
	_, err = takeBackup(t, fsys, dir, backup.Options{})
	if !errors.As(err, &damage) || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("error = %v, want suffix %q", err, want)
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil || got.details.EndOffset != older.Offset || got.details.LastTime != "" {
		t.Fatalf("with UntilDamage: backup = %+v, %v; want only the snapshot at offset %d", got, err, older.Offset)
	}
}

// TestSnapshotAheadOfLog checks that only the snapshot is backed up if the log ends
// before it.
func TestSnapshotAheadOfLog(t *testing.T) {
	fsys, dir := loadNode(t)
	log, err := metalog.OpenLog(fsys, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	// A log that never got this far has no indexes or producer snapshots there either.
	for _, n := range log.Files {
		if n.Offset > 1500 && n.Kind != metalog.Snapshot {
			delete(fsys, path.Join(dir, n.Base))
		}
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got.details.EndOffset != 1767 || got.details.LastEpoch != 1 || got.details.FirstOffset != 1767 ||
		len(got.details.Warnings) != 1 {
		t.Errorf("details = %+v, want an empty log at offset 1767 in epoch 1, and one warning", got.details)
	}
}

// TestDamageCoveredBySnapshot checks that the log after the snapshot can be backed up if
// only earlier records are corrupt.
func TestDamageCoveredBySnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	corruptByte(fsys, name, batchPositions(fsys[name].Data)[2]+recordByte)
	var damage *metalog.Damage
	_, err := takeBackup(t, fsys, dir, backup.Options{})
	if !errors.As(err, &damage) || !strings.HasSuffix(err.Error(), "is corrupt after offset 1779") {
		t.Fatalf("error = %v, want corruption after offset 1779", err)
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if d := got.details; d.Snapshot != newestSnapshot || d.EndOffset != 1780 || d.Cut == nil ||
		!strings.Contains(d.Cut.Message, "CRC mismatch") {
		t.Errorf("details = %+v, want the newest snapshot, end offset 1780 and a cut for a CRC mismatch", d)
	}
}

func TestLogStartsAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)

	for base := range fsys {
		name := metalog.ParseName(path.Base(base))
		isOldSegment := name.Kind == metalog.Segment && name.Offset < 1700
		isNewSnapshot := name.Kind == metalog.Snapshot && name.Offset > 1500
		if isOldSegment || isNewSnapshot {
			delete(fsys, base)
		}
	}

	fsys[path.Join(dir, "00000000000000001700.log")] = &fstest.MapFile{Mode: 0o644}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if d := got.details; d.EndOffset != 1422 || len(d.Warnings) != 1 ||
		!strings.Contains(d.Warnings[0], "only the snapshot is included, ") {
		t.Errorf("details = %+v, want end offset 1422 and a warning that only the snapshot is included", d)
	}
}

func TestEmptyLogWarns(t *testing.T) {
	fsys, dir := loadNode(t)
	for base := range fsys {
		if strings.HasPrefix(base, dir+"/0") {
			delete(fsys, base)
		}
	}

	fsys[path.Join(dir, "00000000000000000000.log")] = &fstest.MapFile{Mode: 0o644}
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if w := got.details.Warnings; len(w) != 1 || !strings.Contains(w[0], "the backup contains no metadata") {
		t.Errorf("warnings = %q, want one about missing metadata", w)
	}

	// Even an empty log is backed up only if meta.properties identifies the node.
	fsys[path.Join(snapshotsNode, "meta.properties")] = &fstest.MapFile{Data: []byte("garbage"), Mode: 0o644}
	_, err = takeBackup(t, fsys, dir, backup.Options{})
	if want := "the file has no node ID or no cluster ID"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}

func TestIncompleteLastBatchIsOmitted(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	at := batchPositions(data)
	n := len(at) - 2 // the last batch
	for size := at[n] + 1; size < len(data); size += 7 {
		fsys[name] = &fstest.MapFile{Data: data[:size], Mode: 0o644}
		got, err := takeBackup(t, fsys, dir, backup.Options{})
		if err != nil {
			t.Fatalf("cut at %d: %v", size, err)
		}
		if c := got.details.Cut; c == nil || c.Reason != backup.Unfinished || c.Bytes != int64(size-at[n]) {
			t.Fatalf("segment of %d bytes: cut = %+v, want %d unfinished bytes", size, c, size-at[n])
		}
	}
}

// TestDamageAfterSnapshot checks that corruption in the middle of the log fails the
// backup, unless Options.UntilDamage is set.
func TestDamageAfterSnapshot(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	data := fsys[name].Data
	at := batchPositions(data)
	middle := len(at) - 6 // after the snapshot's end
	corruptByte(fsys, name, at[middle]+recordByte)

	var damage *metalog.Damage
	_, corruptErr := takeBackup(t, fsys, dir, backup.Options{})
	if !errors.As(corruptErr, &damage) || damage.Position != int64(at[middle]) || damage.Kind != metalog.BadCRC {
		t.Fatalf("error = %v, want a CRC mismatch at byte %d", corruptErr, at[middle])
	}

	b, _, err := record.Parse(data[at[middle]:])
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(corruptErr.Error(), fmt.Sprintf("is corrupt after offset %d", b.BaseOffset-1)) {
		t.Errorf("%v: want the end offset %d", corruptErr, b.BaseOffset)
	}

	got, err := takeBackup(t, fsys, dir, backup.Options{UntilDamage: true})
	if err != nil {
		t.Fatal(err)
	}
	if c := got.details.Cut; c == nil || c.Reason != backup.Damaged || got.details.EndOffset != b.BaseOffset ||
		c.Bytes != int64(len(data)-at[middle]) {
		t.Errorf("details = %+v with cut %+v, want end offset %d and %d damaged bytes", got.details, c,
			b.BaseOffset, len(data)-at[middle])
	}
}

// TestUndecodableRecordFails checks that a log cannot be backed up if a valid batch
// contains a malformed record.
func TestUndecodableRecordFails(t *testing.T) {
	fsys, dir := loadNode(t)
	name := path.Join(dir, lastSegment)
	at := batchPositions(fsys[name].Data)
	middle := len(at) - 6
	head, _, err := record.Parse(fsys[name].Data[at[middle]:])
	if err != nil {
		t.Fatal(err)
	}

	// A TopicRecord of version 0 that ends within its name.
	malformed := record.Record{Value: []byte{1, 2, 0, 50, 'x'}, OffsetDelta: int64(head.LastOffsetDelta)}
	data := record.AppendBatch(bytes.Clone(fsys[name].Data[:at[middle]]), head, []record.Record{malformed})
	fsys[name] = &fstest.MapFile{Data: append(data, fsys[name].Data[at[middle+1]:]...), Mode: 0o644}

	var damage *metalog.Damage
	_, err = takeBackup(t, fsys, dir, backup.Options{})
	if !errors.As(err, &damage) || damage.Kind != metalog.Undecodable {
		t.Fatalf("error = %v, want an undecodable record", err)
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
	if len(got.Manifest.Files) != 4 || len(got.details.Warnings) != 3 {
		t.Errorf("files = %+v, warnings = %q; want 4 files and 3 warnings", got.Manifest.Files, got.details.Warnings)
	}
}

// TestSnapshotWithLaterEpochReplacesLog checks that the backup discards such a log, as
// Kafka does.
func TestSnapshotWithLaterEpochReplacesLog(t *testing.T) {
	fsys, dir := loadNode(t)

	file := fsys[path.Join(dir, newestSnapshot)]
	delete(fsys, path.Join(dir, newestSnapshot))
	fsys[path.Join(dir, metalog.SnapshotName(1767, 7))] = file

	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil || got.details.EndOffset != 1767 || got.details.LastEpoch != 7 || len(got.details.Warnings) != 1 {
		t.Errorf("backup = %+v, %v; want end offset 1767, epoch 7 and one warning", got, err)
	}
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
				f[root+"/meta.properties"] = &fstest.MapFile{Data: make([]byte, 5<<20)}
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
					if strings.HasPrefix(name, dir+"/") && (kind == metalog.Segment || kind == metalog.Snapshot) {
						delete(f, name)
					}
				}
			},
			want: "segment is missing",
		},
	}

	for name, test := range tests {
		changed := maps.Clone(fsys)
		test.change(changed)
		if _, err := takeBackup(t, changed, dir, backup.Options{}); !strings.Contains(withDetails(err), test.want) {
			t.Errorf("%s: error = %s, want %q", name, withDetails(err), test.want)
		}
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
