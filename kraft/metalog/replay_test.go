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

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// describeReplay replays a span and describes its topics (as "NAME OFFSET@COMMITTED"),
// aborted transactions, misplaced markers and damage.
func describeReplay(t *testing.T, log *metalog.Log, span metalog.Span) []string {
	t.Helper()
	var list []string
	for s, err := range log.Replay(span) {
		var damage *metalog.Damage
		switch r := s.Record.Record.(type) {
		case nil:
			if errors.As(err, &damage) {
				list = append(list, fmt.Sprintf("%s %d-%d", damage.Kind, damage.FirstOffset, damage.LastOffset))
			} else if err != nil {
				t.Fatal(err)
			}
		case *metadata.TopicRecord:
			list = append(list, fmt.Sprintf("%s %d@%d", r.Name, s.Offset, s.Committed))
		case *metadata.AbortTransactionRecord:
			list = append(list, fmt.Sprintf("abort %d", s.Dropped))
		}
		if s.Misplaced != nil {
			list = append(list, "misplaced")
		}
	}
	return list
}

// encodeRecords returns a segment with one batch per record, starting at the offset from.
func encodeRecords(from int64, records ...metadata.Record) []byte {
	var data []byte
	for i, r := range records {
		header := record.NewBatch(from+int64(i), 1, 1)
		data = record.AppendBatch(data, header, []record.Record{{Value: metadata.AppendFramed(nil, r, 0)}})
	}
	return data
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

const snapshotsLogDir = snapshotsNode + "/" + metalog.PartitionDir

// openModifiedLog applies change to a copy of a real log and opens it. The segments start
// at offset 1295, and the snapshots end at 1422, 1578, 1767 and 2110.
func openModifiedLog(t *testing.T, change func(files fstest.MapFS)) *metalog.Log {
	t.Helper()
	files := maps.Clone(corpus.Load(t, corpusDir, "snapshots"))
	change(files)
	return openLog(t, files, snapshotsLogDir)
}

// flipBit corrupts the middle of the named file.
func flipBit(files fstest.MapFS, name string) {
	data := slices.Clone(files[snapshotsLogDir+"/"+name].Data)
	data[len(data)/2] ^= 1
	files[snapshotsLogDir+"/"+name] = &fstest.MapFile{Data: data}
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
			skipped := len(got.Skipped)
			if err != nil {
				t.Fatalf("Start(Since(%d)): %v", test.from, err)
			}
			if skipped != test.wantSkipped {
				t.Errorf("Start(Since(%d)) skipped %d snapshots, want %d", test.from, skipped, test.wantSkipped)
			}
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
	f := openFile(t, files, snapshotsLogDir+"/"+name)
	last := int64(0)
	for b, err := range f.Batches(0) {
		if err != nil {
			t.Fatal(err)
		}

		last = b.Position
	}

	files[snapshotsLogDir+"/"+name] = &fstest.MapFile{Data: files[snapshotsLogDir+"/"+name].Data[:last]}
}

// TestStateBeforeOldestSnapshotIsUnknown verifies that a state before the oldest snapshot is reported as
// unknown, even if segments reach back further.
func TestStateBeforeOldestSnapshotIsUnknown(t *testing.T) {
	log := openModifiedLog(t, func(fstest.MapFS) {})

	// A value of 0 means that the state is known.
	wantBefore := map[int64]int64{0: 1422, 1300: 1422, 1421: 1422, 1422: 0, 1500: 0}
	for end, want := range wantBefore {
		before := int64(0)
		for _, err := range log.Records(metalog.Until(end)) {
			var unknown *metalog.UnknownError
			if errors.As(err, &unknown) {
				before = unknown.Before
			} else if err != nil {
				t.Fatal(err)
			}
		}
		if before != want {
			t.Errorf("Until(%d): UnknownError.Before = %d, want %d", end, before, want)
		}
	}
}

// removingFS deletes a file when it is first accessed, as a running node might.
type removingFS struct {
	fstest.MapFS
	name    string
	removed *bool
}

func (r removingFS) Open(name string) (fs.File, error) {
	if name == r.name && !*r.removed {
		*r.removed = true
		delete(r.MapFS, name)
	}
	return r.MapFS.Open(name)
}

func (r removingFS) Stat(name string) (fs.FileInfo, error) {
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
	for _, name := range []string{metalog.SnapshotName(1422, 1), "00000000000000001295.log"} {
		removed := false
		files := removingFS{
			MapFS:   maps.Clone(corpus.Load(t, corpusDir, "snapshots")),
			name:    snapshotsLogDir + "/" + name,
			removed: &removed,
		}
		log, err := metalog.OpenLog(files, snapshotsLogDir, snapshotsLogDir)
		if err != nil {
			t.Fatal(err)
		}

		next := int64(0)
		for r, err := range log.Records(metalog.Since(0)) {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			next = r.Offset + 1
		}
		if !removed {
			t.Errorf("%s was never opened, so it was not removed", name)
		}
		if next != snapshotsLogEnd {
			t.Errorf("after removing %s: end offset = %d, want %d", name, next, snapshotsLogEnd)
		}
	}
}

// TestReplayReportsMissingData verifies that an incomplete snapshot is reported even if
// there is no alternative, and so are missing records before the requested offset.
func TestReplayReportsMissingData(t *testing.T) {
	header := &metalog.BatchBuilder{}
	header.Control(1, &metadata.SnapshotHeaderRecord{})
	unfinished := &fstest.MapFile{Data: header.Data}
	complete := &metalog.BatchBuilder{Data: slices.Clone(header.Data), Next: header.Next}
	complete.Control(1, &metadata.SnapshotFooterRecord{})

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
				dir + "00000000000000000008-0000000001.checkpoint": {Data: complete.Data},
				dir + "00000000000000000008.log":                   later,
			},
			until: metalog.End,
			want:  []string{"i 8@8", "j 9@9"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			log, err := metalog.OpenLog(test.files, metalog.PartitionDir, metalog.PartitionDir)
			if err != nil {
				t.Fatal(err)
			}
			if got := describeReplay(t, log, metalog.Until(test.until)); !slices.Equal(got, test.want) {
				t.Errorf("replay = %q, want %q", got, test.want)
			}
		})
	}
}
