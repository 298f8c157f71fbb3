package metalog_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// describeReplay replays a span and returns a line for each of these steps:
//
//	NAME OFFSET@COMMITTED  a topic, and the offset at which it takes effect
//	abort DROPPED          an aborted transaction, and its number of records
//	misplaced              a transaction marker that is invalid at this point
//	KIND FIRST-LAST        damage, and its offsets
func describeReplay(t *testing.T, log *metalog.Log, span metalog.Span) []string {
	t.Helper()
	var lines []string
	for step, err := range log.Replay(span, metalog.AllNoOps()) {
		if err != nil {
			damage := asDamage(t, err)
			lines = append(lines, fmt.Sprintf("%s %d-%d", damage.Kind, damage.FirstOffset, damage.LastOffset))
			continue
		}

		switch r := step.Record.Record.(type) {
		case *metadata.TopicRecord:
			lines = append(lines, fmt.Sprintf("%s %d@%d", r.Name, step.Offset, step.Committed))
		case *metadata.AbortTransactionRecord:
			lines = append(lines, fmt.Sprintf("abort %d", step.Dropped))
		}
		if step.Misplaced != nil {
			lines = append(lines, "misplaced")
		}
	}
	return lines
}

// encodeRecords returns a segment with one batch per record, starting at the offset from.
func encodeRecords(from int64, records ...metadata.Record) []byte {
	const (
		timestamp     = 1
		recordVersion = 0
	)
	segment := metalog.BatchBuilder{Next: from, Epoch: 1}
	for _, r := range records {
		segment.Values(timestamp, metadata.AppendFramed(nil, r, recordVersion))
	}
	return segment.Data
}

func topic(name string) metadata.Record { return &metadata.TopicRecord{Name: name} }

func TestReplayTransactions(t *testing.T) {
	begin := &metadata.BeginTransactionRecord{}
	end := &metadata.EndTransactionRecord{}
	abort := &metadata.AbortTransactionRecord{}

	tests := map[string]struct {
		records []metadata.Record
		want    []string
	}{
		"committed": {
			records: []metadata.Record{begin, topic("a"), topic("b"), end, topic("c")},
			want:    []string{"a 1@3", "b 2@3", "c 4@4"},
		},
		"aborted": {
			records: []metadata.Record{topic("a"), begin, topic("b"), abort, topic("c")},
			want:    []string{"a 0@0", "abort 1", "c 4@4"},
		},
		"never ends": {
			records: []metadata.Record{begin, topic("a")},
			want:    nil,
		},
		"misplaced": {
			records: []metadata.Record{end, topic("a"), begin, begin, topic("b"), end, abort},
			want:    []string{"misplaced", "a 1@1", "misplaced", "b 4@5", "abort 0", "misplaced"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			log := openLog(t, fstest.MapFS{segmentName: {Data: encodeRecords(0, test.records...)}}, ".")
			if got := describeReplay(t, log, metalog.Since(0)); !slices.Equal(got, test.want) {
				t.Errorf("replay = %q, want %q", got, test.want)
			}
		})
	}
}

// TestMissingSegment verifies that a gap between segments is reported.
func TestMissingSegment(t *testing.T) {
	log := openLog(t, fstest.MapFS{
		segmentName:                {Data: encodeRecords(0, topic("a"))},
		"00000000000000000005.log": {Data: encodeRecords(5, topic("b"))},
	}, ".")
	want := []string{"a 0@0", "gap 1-4", "b 5@5"}
	for _, from := range []int64{0, 3} {
		if got := describeReplay(t, log, metalog.Since(from)); !slices.Equal(got, want) {
			t.Errorf("replay from offset %d = %q, want %q", from, got, want)
		}
	}
}

// openModifiedLog applies change to a copy of a real log and opens it. The segments start
// at offset 1295, and the snapshots end at 1422, 1578, 1767 and 2110.
func openModifiedLog(t *testing.T, change func(files fstest.MapFS)) *metalog.Log {
	t.Helper()
	files := maps.Clone(corpus.Load(t, corpusDir, "snapshots"))
	change(files)
	return openLog(t, files, snapshotsLogDir)
}

// flipBit corrupts the middle of the named file in snapshotsLogDir.
func flipBit(files fstest.MapFS, name string) {
	path := snapshotsLogDir + "/" + name
	data := slices.Clone(files[path].Data)
	data[len(data)/2] ^= 1
	files[path] = &fstest.MapFile{Data: data}
}

func TestStartChoosesUsableSnapshot(t *testing.T) {
	newest := metalog.SnapshotName(2110, 1)
	older := metalog.SnapshotName(1767, 1)

	tests := map[string]struct {
		change      func(fstest.MapFS)
		from        int64
		want        metalog.Base
		wantSkipped int // number of unusable snapshots
	}{
		"the newest": {
			change: func(fstest.MapFS) {},
			from:   metalog.End,
			want:   metalog.Base{Offset: 2110, HasSnapshot: true},
		},
		"in the middle": {
			change: func(fstest.MapFS) {},
			from:   1600,
			want:   metalog.Base{Offset: 1578, HasSnapshot: true},
		},
		"before the first": {
			change: func(fstest.MapFS) {},
			from:   0,
			want:   metalog.Base{Offset: 1422, HasSnapshot: true},
		},

		"the newest is damaged": {
			change:      func(f fstest.MapFS) { flipBit(f, newest) },
			from:        metalog.End,
			want:        metalog.Base{Offset: 1767, HasSnapshot: true},
			wantSkipped: 1,
		},
		"the two newest are damaged": {
			change: func(f fstest.MapFS) {
				flipBit(f, newest)
				flipBit(f, older)
			},
			from:        metalog.End,
			want:        metalog.Base{Offset: 1578, HasSnapshot: true},
			wantSkipped: 2,
		},
		"the newest has no footer": {
			change:      func(f fstest.MapFS) { removeFooter(t, f, newest) },
			from:        metalog.End,
			want:        metalog.Base{Offset: 1767, HasSnapshot: true},
			wantSkipped: 1,
		},
		"there is no snapshot": {
			change: func(f fstest.MapFS) {
				maps.DeleteFunc(f, func(name string, _ *fstest.MapFile) bool {
					return strings.HasSuffix(name, ".checkpoint")
				})
			},
			from: metalog.End,
			want: metalog.Base{Offset: 1295, Unknown: true},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got, err := openModifiedLog(t, test.change).Start(metalog.Since(test.from))
			if err != nil {
				t.Fatalf("Start(Since(%d)): %v", test.from, err)
			}
			if skipped := len(got.Skipped); skipped != test.wantSkipped {
				t.Errorf("Start(Since(%d)) skipped %d snapshots, want %d", test.from, skipped, test.wantSkipped)
			}

			// The offset identifies the snapshot, so the name is not compared.
			got.Skipped = nil
			got.Snapshot = metalog.Name{}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("Start(Since(%d)) = %#v, want %#v", test.from, got, test.want)
			}
		})
	}
}

// removeFooter removes the last batch of a snapshot.
func removeFooter(t *testing.T, files fstest.MapFS, name string) {
	t.Helper()
	path := snapshotsLogDir + "/" + name
	var lastBatchPos int64
	for b, err := range openFile(t, files, path).Batches(0) {
		if err != nil {
			t.Fatal(err)
		}
		lastBatchPos = b.Position
	}
	files[path] = &fstest.MapFile{Data: files[path].Data[:lastBatchPos]}
}

// TestStateBeforeOldestSnapshotIsUnknown verifies that a state before the oldest
// snapshot is reported as unknown, even if segments reach back further.
func TestStateBeforeOldestSnapshotIsUnknown(t *testing.T) {
	log := openModifiedLog(t, func(fstest.MapFS) {})

	const oldestSnapshotEnd = 1422

	tests := []struct {
		until      int64
		wantBefore int64 // UnknownError.Before, or 0 for no error
	}{
		{until: 0, wantBefore: oldestSnapshotEnd},
		{until: 1300, wantBefore: oldestSnapshotEnd},
		{until: oldestSnapshotEnd - 1, wantBefore: oldestSnapshotEnd},
		{until: oldestSnapshotEnd},
		{until: 1500},
	}

	for _, test := range tests {
		var before int64
		for _, err := range log.Records(metalog.Until(test.until), metalog.AllNoOps()) {
			if unknown, ok := errors.AsType[*metalog.UnknownError](err); ok {
				before = unknown.Before
			} else if err != nil {
				t.Fatalf("Until(%d): %v", test.until, err)
			}
		}
		if before != test.wantBefore {
			t.Errorf("Until(%d): UnknownError.Before = %d, want %d", test.until, before, test.wantBefore)
		}
	}
}

// removingFS deletes a file when it is first accessed, as a running node might.
type removingFS struct {
	fstest.MapFS
	name    string
	removed bool
}

func (r *removingFS) Open(name string) (fs.File, error) {
	if name == r.name && !r.removed {
		r.removed = true
		delete(r.MapFS, name)
	}
	return r.MapFS.Open(name)
}

func (r *removingFS) Stat(name string) (fs.FileInfo, error) {
	f, err := r.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// TestFileDeletedAfterListing verifies that the reader lists the directory again if a file
// has disappeared.
func TestFileDeletedAfterListing(t *testing.T) {
	oldestFiles := []string{metalog.SnapshotName(1422, 1), metalog.SegmentName(1295)}
	for _, name := range oldestFiles {
		t.Run(name, func(t *testing.T) {
			files := &removingFS{
				MapFS: maps.Clone(corpus.Load(t, corpusDir, "snapshots")),
				name:  snapshotsLogDir + "/" + name,
			}
			log, err := metalog.OpenLog(files, snapshotsLogDir, snapshotsLogDir)
			if err != nil {
				t.Fatal(err)
			}

			var end int64
			for r, err := range log.Records(metalog.Since(0), metalog.AllNoOps()) {
				if err != nil {
					t.Fatalf("Records: %v", err)
				}
				end = r.Offset + 1
			}
			if !files.removed {
				t.Error("the file was never opened, so it was not removed")
			}
			if end != snapshotsLogEnd {
				t.Errorf("end offset = %d, want %d", end, snapshotsLogEnd)
			}
		})
	}
}

// TestReplayReportsMissingData verifies that an incomplete snapshot is reported even if
// there is no alternative, and so are missing records before the requested offset.
func TestReplayReportsMissingData(t *testing.T) {
	const timestamp = 1
	var snapshot metalog.BatchBuilder
	snapshot.Control(timestamp, &metadata.SnapshotHeaderRecord{})
	unfinished := &fstest.MapFile{Data: slices.Clone(snapshot.Data)}
	snapshot.Control(timestamp, &metadata.SnapshotFooterRecord{})
	complete := &fstest.MapFile{Data: snapshot.Data}

	const dir = metalog.PartitionDir + "/"
	const truncatedSnapshot = "truncated -1--1" // The first and last offset are both -1.
	later := &fstest.MapFile{Data: encodeRecords(8, topic("i"), topic("j"))}

	tests := map[string]struct {
		files fstest.MapFS
		until int64
		want  []string
	}{
		"unfinished snapshot": {
			files: fstest.MapFS{
				dir + "00000000000000000008-0000000001.checkpoint": unfinished,
				dir + "00000000000000000008.log":                   later,
			},
			until: metalog.End,
			want:  []string{truncatedSnapshot, "i 8@8", "j 9@9"},
		},
		"missing segment": {
			files: fstest.MapFS{
				dir + "00000000000000000000.log": {Data: encodeRecords(0, topic("a"), topic("b"))},
				dir + "00000000000000000008.log": later,
			},
			until: 5,
			want:  []string{"a 0@0", "b 1@1", "gap 2-4"},
		},
		"log behind a damaged snapshot": {
			files: fstest.MapFS{
				dir + "00000000000000000000.log":                   {Data: encodeRecords(0, topic("a"), topic("b"))},
				dir + "00000000000000000008-0000000001.checkpoint": unfinished,
			},
			until: metalog.End,
			want:  []string{truncatedSnapshot, "a 0@0", "b 1@1", "gap 2-7"},
		},
		"nothing is missing": {
			files: fstest.MapFS{
				dir + "00000000000000000008-0000000001.checkpoint": complete,
				dir + "00000000000000000008.log":                   later,
			},
			until: metalog.End,
			want:  []string{"i 8@8", "j 9@9"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			log := openLog(t, test.files, metalog.PartitionDir)
			if got := describeReplay(t, log, metalog.Until(test.until)); !slices.Equal(got, test.want) {
				t.Errorf("replay = %q, want %q", got, test.want)
			}
		})
	}
}
