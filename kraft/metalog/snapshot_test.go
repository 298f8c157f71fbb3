package metalog_test

import (
	"maps"
	"path"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
)

// TestSnapshotTime verifies that the times of real snapshots increase with their offsets,
// and that a corrupt header yields -1.
func TestSnapshotTime(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	dir := snapshotsNode + "/__cluster_metadata-0"
	log := openLog(t, files, dir)
	var times []int64
	for _, n := range log.Snapshots {
		at, err := log.SnapshotTime(n)
		if err != nil {
			t.Fatalf("SnapshotTime(%s): %v", n, err)
		}
		if at <= 0 {
			t.Errorf("SnapshotTime(%s) = %d, want a positive time", n, at)
		}

		times = append(times, at)
	}
	if len(times) == 0 {
		t.Fatalf("%s has no snapshots, want at least one", dir)
	}
	if !slices.IsSorted(times) {
		t.Errorf("snapshot times = %v, want an increasing list", times)
	}

	broken := maps.Clone(files)
	first := log.Snapshots[0]
	file := *files[path.Join(dir, first.Base)]
	file.Data = slices.Clone(file.Data)
	const byteInHeaderRecord = 70 // The first record follows the 61-byte batch header.
	file.Data[byteInHeaderRecord] ^= 0xff
	broken[path.Join(dir, first.Base)] = &file

	at, err := openLog(t, broken, dir).SnapshotTime(first)
	if err != nil {
		t.Fatalf("SnapshotTime with a corrupt header: %v", err)
	}
	if at != -1 {
		t.Errorf("SnapshotTime with a corrupt header = %d, want -1", at)
	}
}
