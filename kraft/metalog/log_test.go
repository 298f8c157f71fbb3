package metalog_test

import (
	"errors"
	"math"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	// snapshotsNode is a node of the corpus with several segments and snapshots.
	snapshotsNode = "snapshots/4.3.1/node1"

	// snapshotsLogEnd is the log end offset of snapshotsNode.
	snapshotsLogEnd = 2114
)

func openLog(tb testing.TB, files fstest.MapFS, dir string) *metalog.Log {
	tb.Helper()
	log, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		tb.Fatal(err)
	}
	return log
}

func TestFind(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots", "damage")
	tests := map[string][]string{
		snapshotsNode: {snapshotsNode},
		snapshotsNode + "/" + metalog.PartitionDir: {snapshotsNode},
		"damage/4.3.1/00-original":                 {"damage/4.3.1/00-original"},
		"damage":                                   nil,
	}

	for dir, want := range tests {
		got, err := metalog.Find(files, dir, dir)
		if err != nil {
			t.Fatalf("Find(%q): %v", dir, err)
		}
		if !slices.Equal(paths(got), want) {
			t.Errorf("Find(%q) = %q, want %q", dir, paths(got), want)
		}
	}

	all, err := metalog.Find(files, ".", ".")
	if err != nil {
		t.Fatalf("Find in the root: %v", err)
	}
	if len(all) < 2 {
		t.Errorf("Find in the root = %q, want at least 2 directories", paths(all))
	}

	if _, err := metalog.Find(files, "missing", "missing"); err == nil {
		t.Error("Find in a missing directory succeeded, want an error")
	}
}

// TestLogBatchesSpansSegments verifies that Log.Batches reads consecutive segments as one
// stream from any offset.
func TestLogBatchesSpansSegments(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	log := openLog(t, files, path.Join(snapshotsNode, metalog.PartitionDir))
	if len(log.Segments) < 2 {
		t.Fatalf("Segments = %v, want several", log.Segments)
	}
	if len(log.Snapshots) < 2 {
		t.Errorf("Snapshots = %v, want several", log.Snapshots)
	}
	if got := log.Bootstrap.Kind; got != metalog.Bootstrap {
		t.Errorf("Bootstrap.Kind = %v, want metalog.Bootstrap", got)
	}

	// The first segment starts at offset 1295.
	startOffsets := []int64{0, 1295, 1296, 1551, 1552, 1700, snapshotsLogEnd - 1}
	for _, from := range startOffsets {
		next := max(from, log.Segments[0].Offset)
		for b, err := range log.Batches(from) {
			if err != nil {
				t.Fatal(err)
			}
			if b.LastOffset() < from || b.BaseOffset > next {
				t.Fatalf("Batches(%d) yielded offsets %d to %d, want offset %d",
					from, b.BaseOffset, b.LastOffset(), next)
			}
			next = b.NextOffset()
		}
		if next != snapshotsLogEnd {
			t.Errorf("Batches(%d) ended at offset %d, want %d", from, next, snapshotsLogEnd)
		}
	}
}

// TestRecordsStartAtNewestSnapshot verifies that reading starts with the newest
// snapshot at or before the requested offset.
func TestRecordsStartAtNewestSnapshot(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	log := openLog(t, files, path.Join(snapshotsNode, metalog.PartitionDir))

	snapshotByEnd := map[int64]int64{1422: 1422, 1500: 1422, 1578: 1578, 2000: 1767, math.MaxInt64: 2110}
	for end, snapshot := range snapshotByEnd {
		first := int64(-1)
		last := int64(-1)
		topics := 0
		for r, err := range log.Records(metalog.Until(end)) {
			if err != nil {
				t.Fatalf("Records(Until(%d)): %v", end, err)
			}
			if first < 0 {
				first = r.Offset
			}

			if _, ok := r.Record.(*metadata.TopicRecord); ok {
				topics++
			}
			last = r.Offset
			if r.InSnapshot() != (r.Offset == snapshot-1) {
				t.Fatalf("Until(%d): InSnapshot() = %t at offset %d, want the opposite", end, r.InSnapshot(), r.Offset)
			}
		}

		wantLast := min(end, snapshotsLogEnd) - 1
		if first != snapshot-1 {
			t.Errorf("Until(%d): first offset = %d, want %d", end, first, snapshot-1)
		}
		if last != wantLast {
			t.Errorf("Until(%d): last offset = %d, want %d", end, last, wantLast)
		}
		if topics < 100 {
			t.Errorf("Until(%d): got %d topics, want at least 100", end, topics)
		}
	}
}

// TestRecordsWithoutSnapshot verifies that a gap is reported if no snapshot covers the
// offsets before the log.
func TestRecordsWithoutSnapshot(t *testing.T) {
	log := openLog(t, fstest.MapFS{"d/00000000000000000010.log": {Data: encodeBatch(10, 1, 2)}}, "d")
	count := 0
	for r, err := range log.Records(metalog.Until(metalog.End)) {
		var d *metalog.Damage
		switch {
		case errors.As(err, &d):
			if d.Kind != metalog.Gap || d.LastOffset != 9 {
				t.Errorf("damage = %v, want a gap up to offset 9", d)
			}
		case err != nil:
			t.Error(err)
		default:
			count++
			if r.Record == nil {
				t.Errorf("offset %d has no metadata record", r.Offset)
			}
		}
	}
	if count != 2 {
		t.Errorf("read %d records, want 2", count)
	}
}

// TestDamageBetweenSegments verifies that offsets and epochs are checked between segments.
func TestDamageBetweenSegments(t *testing.T) {
	tests := map[string]struct {
		second string // name of the segment that follows offsets 0 to 9
		data   []byte
		want   metalog.DamageKind
	}{
		"gap": {
			second: "00000000000000000020.log",
			data:   encodeBatch(20, 1, 2),
			want:   metalog.Gap,
		},
		"overlap": {
			second: "00000000000000000008.log",
			data:   encodeBatch(8, 1, 2),
			want:   metalog.Overlap,
		},
		"epoch": {
			second: "00000000000000000010.log",
			data:   encodeBatch(10, 0, 2),
			want:   metalog.EpochBack,
		},
		"none": {
			second: "00000000000000000010.log",
			data:   encodeBatch(10, 1, 2),
			want:   "",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			log := openLog(t, fstest.MapFS{
				"d/" + segmentName: {Data: encodeBatches(5, 2)},
				"d/" + test.second: {Data: test.data},
			}, "d")
			var got metalog.DamageKind
			for _, err := range log.Batches(0) {
				if err != nil {
					got = asDamage(t, err).Kind
				}
			}
			if got != test.want {
				t.Errorf("damage kind = %q, want %q", got, test.want)
			}
		})
	}
}

// TestDamagedRecords verifies that corrupt records are omitted and that reading continues
// after them.
func TestDamagedRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "damage")
	wantRecords := map[string]int64{
		"23-bitflip-crc":                 182,
		"32-bad-frame-version-recrc":     186,
		"33-record-length-garbage-recrc": 182,
	}
	for dir, want := range wantRecords {
		f := openFile(t, files, "damage/4.3.1/"+dir+"/"+segmentName)
		count := int64(0)
		errorCount := 0
		for r, err := range f.Records(0) {
			if err != nil {
				errorCount++
			}
			hasBadFrame := err != nil && strings.Contains(err.Error(), "frame")
			if r.Record != nil || r.Control != nil || hasBadFrame {
				count++
			}
		}
		if count != want {
			t.Errorf("%s: got %d records, want %d", dir, count, want)
		}
		if errorCount != 1 {
			t.Errorf("%s: got %d errors, want 1", dir, errorCount)
		}
	}
}
