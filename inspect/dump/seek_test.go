package dump_test

import (
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func TestFilesSelectsSegmentsByOffset(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 40 << 10, SegmentSize: 10 << 10, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}
	segments := log.Segments
	if len(segments) < 4 {
		t.Fatalf("the simulated log has %d segments, want at least 4", len(segments))
	}

	tests := []struct {
		name     string
		selected *metalog.Range
		want     []metalog.Name
	}{
		{name: "no range", want: segments},
		{name: "offsets", selected: offsetRange(segments[1].Offset+1, segments[2].Offset), want: segments[1:3]},
		{name: "times", selected: timeRange(0, 0), want: segments},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := dump.Files(log, &dump.Filter{Range: test.selected}); !slices.Equal(got, test.want) {
				t.Errorf("Files(%+v) = %v, want %v", test.selected, got, test.want)
			}
		})
	}
}

func TestFilesHasOneSnapshot(t *testing.T) {
	older := metalog.Name{Kind: metalog.Snapshot, Offset: 100}
	newer := metalog.Name{Kind: metalog.Snapshot, Offset: 200}
	segmentAt := func(offset int64) []metalog.Name { return []metalog.Name{{Kind: metalog.Segment, Offset: offset}} }

	tests := []struct {
		name     string
		segments []metalog.Name
		want     metalog.Name
	}{
		{name: "the log starts before the oldest snapshot", segments: segmentAt(50), want: older},
		{name: "the log starts at the oldest snapshot", segments: segmentAt(100), want: older},
		{name: "records are missing after the oldest snapshot", segments: segmentAt(150), want: newer},
		{name: "no segments", want: newer},
	}
	for _, test := range tests {
		log := &metalog.Log{Snapshots: []metalog.Name{older, newer}, Segments: test.segments}
		want := append([]metalog.Name{test.want}, test.segments...)
		if got := dump.Files(log, &dump.Filter{}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", test.name, got, want)
		}
	}
}

// countingFS counts the bytes that are read from its files with ReadAt.
type countingFS struct {
	fs.FS
	bytesRead int64
}

func (c *countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return &countingFile{File: f, fsys: c}, nil
}

type countingFile struct {
	fs.File
	fsys *countingFS
}

func (f *countingFile) ReadAt(p []byte, pos int64) (int, error) {
	n, err := f.File.(io.ReaderAt).ReadAt(p, pos)
	f.fsys.bytesRead += int64(n)
	return n, err
}

// dumpLines returns one line of JSON, without data, for each selected record of f.
func dumpLines(t *testing.T, f *metalog.File, opts dump.Options) []string {
	t.Helper()
	opts.JSON = true
	opts.NoData = true
	opts.Workers = 2

	var out strings.Builder
	onDamage := func(d *metalog.Damage) { t.Errorf("unexpected damage: %v", d) }
	if err := dump.Run(sequenceOf(f), opts, &out, onDamage); err != nil {
		t.Fatal(err)
	}
	return slices.Collect(strings.Lines(out.String()))
}

// seekSegmentSize is the size of the segment that TestSeeking reads, in bytes.
const seekSegmentSize = 12 << 20

// A seekFixture is a simulated segment together with its unfiltered dump.
type seekFixture struct {
	fsys    *countingFS
	file    *metalog.File
	lines   []string // one line of JSON for each record
	records []object // the parsed lines
}

// newSeekFixture simulates a log in which each controller's clock is behind that of its
// predecessor by clockSkew.
func newSeekFixture(t *testing.T, clockSkew time.Duration) *seekFixture {
	t.Helper()
	const name = "00000000000000000000.log"
	dir := t.TempDir()
	opts := simulate.Options{
		Size:        seekSegmentSize,
		SegmentSize: unlimited, // never start a second segment
		Seed:        5,
		ClockSkew:   clockSkew.Milliseconds(),
	}
	if err := simulate.Write(filepath.Join(dir, name), opts); err != nil {
		t.Fatal(err)
	}

	fsys := &countingFS{FS: os.DirFS(dir)}
	file := openFile(t, fsys, name)
	lines := dumpLines(t, file, dump.Options{})
	records := sliceutil.Map(lines, func(line string) object { return parseObject(t, line) })
	if last := records[len(records)-1]; last.Epoch < 3 {
		t.Fatalf("the simulated log ends in epoch %d, want at least 3; choose another seed", last.Epoch)
	}
	return &seekFixture{fsys: fsys, file: file, lines: lines, records: records}
}

// dump returns the lines that opts selects, and the number of bytes that were read for them.
func (f *seekFixture) dump(t *testing.T, opts dump.Options) (lines []string, bytesRead int64) {
	t.Helper()
	f.fsys.bytesRead = 0
	lines = dumpLines(t, f.file, opts)
	return lines, f.fsys.bytesRead
}

// filters returns filters that select different parts of the segment, by name.
func (f *seekFixture) filters() map[string]dump.Filter {
	const (
		earlyIndex = 3000 // a record near the start of the segment
		margin     = 50   // a few offsets, compared with the size of the segment
	)
	early := f.records[earlyIndex]
	middle := f.records[len(f.records)/2]
	last := f.records[len(f.records)-1]
	return map[string]dump.Filter{
		"from an offset": {Range: offsetRange(last.Offset-margin, math.MaxInt64)},
		"offsets":        {Range: offsetRange(middle.Offset-margin, middle.Offset+margin)},
		"until a time":   {Range: timeRange(math.MinInt64, early.Time.UnixMilli())},
		"times":          {Range: timeRange(middle.Time.UnixMilli(), middle.Time.Add(5*time.Second).UnixMilli())},
		"first epoch":    {Epoch: &f.records[0].Epoch},
		"second epoch":   {Epoch: new(int32(2))},
		"absent epoch":   {Epoch: new(int32(99))},
	}
}

// linesMatching applies the epoch and the range of filter to the unfiltered dump.
func (f *seekFixture) linesMatching(filter dump.Filter) []string {
	var lines []string
	for i, rec := range f.records {
		matchesEpoch := filter.Epoch == nil || rec.Epoch == *filter.Epoch
		isInRange := filter.Range == nil || filter.Range.Contains(rec.Offset, rec.Time.UnixMilli())
		if matchesEpoch && isInRange {
			lines = append(lines, f.lines[i])
		}
	}
	return lines
}

// TestSeeking verifies, in both directions, that seeking finds the same records as
// filtering the complete output, and that it skips most of the file.
func TestSeeking(t *testing.T) {
	t.Run("monotonic clocks", func(t *testing.T) { testSeeking(t, 0) })
	t.Run("clocks set back", func(t *testing.T) { testSeeking(t, 5*time.Hour) })
}

// testSeeking runs each filter on a log that is simulated with the given clock skew.
func testSeeking(t *testing.T, clockSkew time.Duration) {
	const maxOverhead = 5 << 20 // bytes that may be read in addition to the selected records
	fixture := newSeekFixture(t, clockSkew)
	total := len(fixture.lines)

	for name, filter := range fixture.filters() {
		t.Run(name, func(t *testing.T) {
			want := fixture.linesMatching(filter)
			selectedBytes := int64(seekSegmentSize * len(want) / total) // an estimate
			maxBytes := selectedBytes + maxOverhead

			for _, reverse := range []bool{false, true} {
				got, bytesRead := fixture.dump(t, dump.Options{Filter: filter, Reverse: reverse})
				if reverse {
					slices.Reverse(got)
				}
				if !slices.Equal(got, want) {
					t.Errorf("reverse = %t: got %d records that differ from the expected %d",
						reverse, len(got), len(want))
				}
				// Nothing but the records shows that no later one is before an end time.
				hasEndTime := filter.Range != nil && filter.Range.ToTime < math.MaxInt64
				if !hasEndTime && bytesRead > maxBytes {
					t.Errorf("reverse = %t: read %d bytes, want at most %d", reverse, bytesRead, maxBytes)
				}
			}
		})
	}

	t.Run("last two records", func(t *testing.T) {
		got, bytesRead := fixture.dump(t, dump.Options{Reverse: true, Limit: 2})
		if want := []string{fixture.lines[total-1], fixture.lines[total-2]}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if bytesRead > seekSegmentSize/2 {
			t.Errorf("read %d bytes, want at most %d", bytesRead, seekSegmentSize/2)
		}
	})
}

func TestTimeRangeSelectsRecordsAfterAClockCorrection(t *testing.T) {
	const (
		name      = "00000000000000000000.log"
		runLength = 10_000 // more than a chunk
		selected  = 1767225600000
		future    = selected + 1000
	)
	noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
	builder := metalog.BatchBuilder{Epoch: 1}
	appendRun := func(length int, timestamp int64) {
		for range length {
			builder.Values(timestamp, noOp)
		}
	}
	appendRun(1, selected)
	appendRun(runLength, future)
	appendRun(4, selected)
	appendRun(runLength, future)

	// Only the second record of the last batch is selected.
	data := record.AppendBatch(builder.Data, record.NewBatch(builder.Next, builder.Epoch, future), []record.Record{
		{Value: noOp},
		{Value: noOp, OffsetDelta: 1, TimestampDelta: selected - future},
	})

	for _, reverse := range []bool{false, true} {
		filter := dump.Filter{Range: timeRange(selected, selected), Types: allTypes(t)}
		opts := dump.Options{Filter: filter, Reverse: reverse}
		objects := dumpObjects(t, fstest.MapFS{name: {Data: data}}, opts, name)
		if reverse {
			slices.Reverse(objects)
		}
		if got, want := joinOffsets(objects), "0 10001 10002 10003 10004 20006"; got != want {
			t.Errorf("reverse = %t: got offsets %q, want %q", reverse, got, want)
		}
	}
}
