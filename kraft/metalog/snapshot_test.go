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
		if err != nil || at <= 0 {
			t.Fatalf("SnapshotTime(%s) = %d, %v; want a positive time", n, at, err)
		}

		times = append(times, at)
	}
	if len(times) == 0 || !slices.IsSorted(times) {
		t.Errorf("snapshot times = %v, want a non-empty increasing list", times)
	}

	broken := maps.Clone(files)
	first := log.Snapshots[0]
	file := *files[path.Join(dir, first.Base)]
	file.Data = slices.Clone(file.Data)
	file.Data[70] ^= 0xff // Corrupt the header record.
	broken[path.Join(dir, first.Base)] = &file
	if at, err := openLog(t, broken, dir).SnapshotTime(first); at != -1 || err != nil {
		t.Errorf("SnapshotTime with a corrupt header = %d, %v; want -1, nil", at, err)
	}
}
