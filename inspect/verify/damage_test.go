package verify_test

import (
	"bytes"
	"encoding/binary"
	"io/fs"
	"maps"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Positions of bytes in the first entry of an index. Its numbers are big-endian.
const (
	indexOffsetByte   = 2 // in the relative offset of an offset index
	indexPositionByte = 7 // lowest byte of the file position in an offset index
	timestampByte     = 7 // lowest byte of the timestamp in a time index
)

// A damageTest makes one change to a valid log and names the problem that it causes.
type damageTest struct {
	name     string
	damage   func(fstest.MapFS)
	wantFile string
	wantKind metalog.DamageKind // of the first problem in wantFile
}

// check verifies that only the expected file is damaged, and that each problem has a
// consequence.
func (test damageTest) check(t *testing.T, report *verify.Report) {
	t.Helper()

	// A deleted segment can also make other files inconsistent.
	mayAffectOtherFiles := test.wantKind == "gap" || test.wantKind == "log-start"

	var gotKind metalog.DamageKind
	for _, f := range report.Files {
		for _, p := range f.Problems {
			if f.Path == test.wantFile && gotKind == "" {
				gotKind = p.Kind
			}
			if f.Path != test.wantFile && !mayAffectOtherFiles {
				t.Errorf("unexpected problem in %s: %s", f.Path, p.Message)
			}
			if p.Kafka == "" {
				t.Errorf("problem %s in a %s has no consequence", p.Kind, f.Kind)
			}
		}
	}
	if gotKind != test.wantKind {
		t.Errorf("%s: got problem %q, want %q", test.wantFile, gotKind, test.wantKind)
	}
}

func TestDamageIsReportedForTheRightFile(t *testing.T) {
	const (
		index              = middleStem + ".index"
		timeIndex          = middleStem + ".timeindex"
		otherEpochSnapshot = logDir + "/00000000000000002110-0000000002.checkpoint"
		futureSnapshot     = logDir + "/00000000000000009110-0000000001.checkpoint"
		producerState      = logDir + "/00000000000000001781.snapshot"
		quorumState        = logDir + "/quorum-state"
		epochCheckpoint    = logDir + "/leader-epoch-checkpoint"
		partitionMetadata  = logDir + "/partition.metadata"
		metaProperties     = nodeDir + "/meta.properties"

		footerBatchSize      = 75 // in bytes
		partialBatchSize     = 25 // fewer bytes than any batch has
		partialEntrySize     = 5  // fewer bytes than an entry of a time index has
		producerStateCRCByte = 3  // position of a byte of the checksum

		staleQuorumState = `{"leaderId":1,"leaderEpoch":0,"votedId":-1,` +
			`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
		reservedDirectory = "version=1\nnode.id=1\ncluster.id=x\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAA\n"
	)

	// The log has only epoch 1, its newest snapshot ends at offset 2110, and the log ends at
	// offset 2114. leader-epoch-checkpoint has a version, a count and one "EPOCH OFFSET" line
	// per entry.
	tests := []damageTest{
		{
			name:     "segment deleted",
			damage:   func(files fstest.MapFS) { delete(files, middleStem+".log") },
			wantFile: lastSegment,
			wantKind: "gap",
		},
		{
			name:     "first segments and snapshots deleted",
			damage:   deleteLogStart,
			wantFile: lastSegment,
			wantKind: "log-start",
		},
		{
			name:     "wrong position in index",
			damage:   flipBits(index, indexPositionByte, 1),
			wantFile: index,
			wantKind: "index-entry",
		},
		{
			name:     "wrong offset in index",
			damage:   flipBits(index, indexOffsetByte, 0x10),
			wantFile: index,
			wantKind: "index-entry",
		},
		{
			name:     "wrong timestamp in time index",
			damage:   flipBits(timeIndex, timestampByte, 1),
			wantFile: timeIndex,
			wantKind: "index-entry",
		},
		{
			name:     "truncated time index",
			damage:   truncateBy(timeIndex, partialEntrySize),
			wantFile: timeIndex,
			wantKind: "unreadable",
		},
		{
			name:     "snapshot without footer",
			damage:   truncateBy(newestSnapshot, footerBatchSize),
			wantFile: newestSnapshot,
			wantKind: "snapshot-footer",
		},
		{
			name:     "snapshot truncated inside a batch",
			damage:   truncateBy(newestSnapshot, footerBatchSize+partialBatchSize),
			wantFile: newestSnapshot,
			wantKind: "truncated",
		},
		{
			name:     "snapshot of another epoch",
			damage:   rename(newestSnapshot, otherEpochSnapshot),
			wantFile: otherEpochSnapshot,
			wantKind: "snapshot-id",
		},
		{
			name:     "snapshot ahead of the log",
			damage:   rename(newestSnapshot, futureSnapshot),
			wantFile: futureSnapshot,
			wantKind: "snapshot-id",
		},
		{
			name:     "quorum-state behind the log",
			damage:   overwrite(quorumState, staleQuorumState),
			wantFile: quorumState,
			wantKind: "quorum-epoch",
		},
		{
			name:     "empty quorum-state",
			damage:   overwrite(quorumState, ""),
			wantFile: quorumState,
			wantKind: "unreadable",
		},
		{
			// No snapshot covers offset 2112, so it cannot be the log start offset.
			name:     "epoch at another offset",
			damage:   overwrite(epochCheckpoint, "0\n1\n1 2112\n"),
			wantFile: epochCheckpoint,
			wantKind: "leader-epochs",
		},
		{
			name:     "epoch missing",
			damage:   overwrite(epochCheckpoint, "0\n1\n7 1422\n"),
			wantFile: epochCheckpoint,
			wantKind: "leader-epochs",
		},
		{
			name:     "epochs out of order",
			damage:   overwrite(epochCheckpoint, "0\n2\n1 1422\n1 1400\n"),
			wantFile: epochCheckpoint,
			wantKind: "leader-epochs",
		},
		{
			name:     "wrong topic ID",
			damage:   overwrite(partitionMetadata, "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg"),
			wantFile: partitionMetadata,
			wantKind: "topic-id",
		},
		{
			name:     "corrupt producer state",
			damage:   flipBits(producerState, producerStateCRCByte, 1),
			wantFile: producerState,
			wantKind: "unreadable",
		},
		{
			name:     "incomplete meta.properties",
			damage:   overwrite(metaProperties, "version=1\n"),
			wantFile: metaProperties,
			wantKind: "unreadable",
		},
		{
			name:     "reserved directory ID",
			damage:   overwrite(metaProperties, reservedDirectory),
			wantFile: metaProperties,
			wantKind: "identity",
		},
	}

	original := corpus.Load(t, corpusDir, "snapshots")
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := maps.Clone(original)
			test.damage(files)
			test.check(t, verifyDir(t, files, logDir))
		})
	}
}

// rsync reads a segment before its indexes, and a running node appends to both in the meantime.
func TestOnlyTheLastIndexMayBeAheadOfItsSegment(t *testing.T) {
	const lengthField, lengthEnd = 8, 12
	original := corpus.Load(t, corpusDir, "snapshots")

	for _, segment := range []string{lastSegment, middleStem + ".log"} {
		files := maps.Clone(original)

		// Kafka writes these files when it stops.
		delete(files, logDir+"/00000000000000002114.snapshot")
		delete(files, nodeDir+"/.kafka_cleanshutdown")

		data := files[segment].Data
		files[segment] = &fstest.MapFile{Data: data[:lengthEnd+binary.BigEndian.Uint32(data[lengthField:])]}

		isLast := segment == lastSegment
		report := verifyDir(t, files, logDir)
		hasNote := strings.Contains(report.Text(true), "may lack its end")
		if report.Valid != isLast || hasNote != isLast {
			t.Errorf("%s has only its first batch: got valid=%t and note=%t, want both %t:\n%s",
				segment, report.Valid, hasNote, isLast, report.Text(true))
		}

		files[nodeDir+"/.kafka_cleanshutdown"] = &fstest.MapFile{}
		if verifyDir(t, files, logDir).Valid {
			t.Errorf("%s has only its first batch after a clean shutdown: got a valid log, want damage", segment)
		}
	}
}

// failingStat is a file system on which one file cannot be examined.
type failingStat struct {
	fstest.MapFS
	name string
}

func (f failingStat) Stat(name string) (fs.FileInfo, error) {
	if name == f.name {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: syscall.EIO}
	}
	return f.MapFS.Stat(name)
}

func TestUnreadableShutdownMarkerIsNotAbsent(t *testing.T) {
	files := failingStat{MapFS: corpus.Load(t, corpusDir, "snapshots"), name: nodeDir + "/.kafka_cleanshutdown"}
	report := verifyDir(t, files, logDir)
	if output := report.Text(true); report.Valid || !strings.Contains(output, ".kafka_cleanshutdown") {
		t.Errorf("got valid=%t, want a problem with the marker:\n%s", report.Valid, output)
	}
}

// Kafka can move the log start offset to any offset that a snapshot covers, and the first
// entry of leader-epoch-checkpoint moves with it.
func TestFirstEpochMayStartAtOffsetCoveredBySnapshot(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	overwrite(logDir+"/leader-epoch-checkpoint", "0\n1\n1 1500\n")(files)

	if got := problemKinds(verifyDir(t, files, logDir)); len(got) > 0 {
		t.Errorf("epoch 1 at offset 1500: got problems %v, want none", got)
	}
}

// deleteLogStart deletes all snapshots and all segments except the last.
func deleteLogStart(files fstest.MapFS) {
	const firstSegment = logDir + "/00000000000000001295.log"
	delete(files, firstSegment)
	delete(files, middleStem+".log")
	for name := range files {
		if strings.HasPrefix(name, logDir) && strings.HasSuffix(name, ".checkpoint") {
			delete(files, name)
		}
	}
}

// The following functions return changes for damageTest.damage. The changes replace a file
// instead of modifying it, because its data is shared between tests.

// flipBits inverts the bits of mask in the byte at position.
func flipBits(name string, position int, mask byte) func(fstest.MapFS) {
	return func(files fstest.MapFS) {
		data := bytes.Clone(files[name].Data)
		data[position] ^= mask
		files[name] = &fstest.MapFile{Data: data}
	}
}

// truncateBy removes byteCount bytes from the end of a file.
func truncateBy(name string, byteCount int) func(fstest.MapFS) {
	return func(files fstest.MapFS) {
		data := files[name].Data
		files[name] = &fstest.MapFile{Data: data[:len(data)-byteCount]}
	}
}

func overwrite(name, content string) func(fstest.MapFS) {
	return func(files fstest.MapFS) {
		files[name] = &fstest.MapFile{Data: []byte(content)}
	}
}

func rename(from, to string) func(fstest.MapFS) {
	return func(files fstest.MapFS) {
		files[to] = files[from]
		delete(files, from)
	}
}
