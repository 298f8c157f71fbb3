package metalog_test

import (
	"maps"
	"path"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestSnapshotTime verifies that the times of real snapshots increase with their offsets.
func TestSnapshotTime(t *testing.T) {
	log := openLog(t, corpus.Load(t, corpusDir, "snapshots"), snapshotsLogDir)
	if len(log.Snapshots) == 0 {
		t.Fatalf("%s has no snapshots, want at least one", snapshotsLogDir)
	}

	var timestamps []int64
	for _, snapshot := range log.Snapshots {
		timestamp, err := log.SnapshotTime(snapshot)
		if err != nil {
			t.Fatalf("SnapshotTime(%s): %v", snapshot, err)
		}
		if timestamp <= 0 {
			t.Errorf("SnapshotTime(%s) = %d, want a positive time", snapshot, timestamp)
		}
		timestamps = append(timestamps, timestamp)
	}
	if !slices.IsSorted(timestamps) {
		t.Errorf("snapshot times = %v, want an increasing list", timestamps)
	}
}

func TestSnapshotTimeWithCorruptHeader(t *testing.T) {
	files := maps.Clone(corpus.Load(t, corpusDir, "snapshots"))
	snapshot := openLog(t, files, snapshotsLogDir).Snapshots[0]
	snapshotPath := path.Join(snapshotsLogDir, snapshot.Base)

	// The SnapshotHeader record directly follows the header of the first batch.
	const byteInHeaderRecord = record.HeaderSize + 9
	data := slices.Clone(files[snapshotPath].Data)
	data[byteInHeaderRecord] ^= 0xff
	files[snapshotPath] = &fstest.MapFile{Data: data}

	timestamp, err := openLog(t, files, snapshotsLogDir).SnapshotTime(snapshot)
	if err != nil {
		t.Fatalf("SnapshotTime(%s): %v", snapshot, err)
	}
	if timestamp != -1 {
		t.Errorf("SnapshotTime(%s) = %d, want -1", snapshot, timestamp)
	}
}
