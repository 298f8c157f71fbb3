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
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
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

// countingFS counts the bytes that are read from its files with ReadAt.
type countingFS struct {
	fs.FS
	bytesRead int64
}

func (c *countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	return &countingFile{File: f, fsys: c}, err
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

// TestSeeking verifies, in both directions, that seeking finds the same records as
// filtering the complete output, and that it skips most of the file.
func TestSeeking(t *testing.T) {
	t.Run("monotonic clocks", func(t *testing.T) { testSeeking(t, 0) })
	t.Run("clocks set back", func(t *testing.T) { testSeeking(t, 5*time.Hour) })
}

// testSeeking uses a log in which each controller's clock is behind that of its
// predecessor by clockSkew.
func testSeeking(t *testing.T, clockSkew time.Duration) {
	const (
		name        = "00000000000000000000.log"
		size        = 12 << 20
		maxOverhead = 5 << 20 // bytes that may be read in addition to the selected records
	)
	dir := t.TempDir()
	simulation := simulate.Options{Size: size, SegmentSize: 1 << 40, Seed: 5, ClockSkew: clockSkew.Milliseconds()}
	if err := simulate.Write(filepath.Join(dir, name), simulation); err != nil {
		t.Fatal(err)
	}
	fsys := &countingFS{FS: os.DirFS(dir)}
	f := openFile(t, fsys, name)

	all := dumpLines(t, f, dump.Options{})
	records := sliceutil.Map(all, func(line string) object { return parseObject(t, line) })
	middle := records[len(records)/2]
	last := records[len(records)-1]
	if last.Epoch < 3 {
		t.Fatalf("the simulated log ends in epoch %d, want at least 3; choose another seed", last.Epoch)
	}

	filters := map[string]dump.Filter{
		"from an offset": {Range: offsetRange(last.Offset-50, math.MaxInt64)},
		"offsets":        {Range: offsetRange(middle.Offset-50, middle.Offset+50)},
		"until a time":   {Range: timeRange(math.MinInt64, records[3000].Time.UnixMilli())},
		"times":          {Range: timeRange(middle.Time.UnixMilli(), middle.Time.UnixMilli()+5000)},
		"first epoch":    {Epoch: &records[0].Epoch},
		"second epoch":   {Epoch: new(int32(2))},
		"absent epoch":   {Epoch: new(int32(99))},
	}
	for filterName, filter := range filters {
		var want []string
		for i, r := range records {
			matchesEpoch := filter.Epoch == nil || r.Epoch == *filter.Epoch
			if matchesEpoch && filter.Range.Contains(r.Offset, r.Time.UnixMilli()) {
				want = append(want, all[i])
			}
		}
		maxBytes := int64(size*len(want)/len(all)) + maxOverhead

		for _, reverse := range []bool{false, true} {
			fsys.bytesRead = 0
			got := dumpLines(t, f, dump.Options{Filter: filter, Reverse: reverse})
			if reverse {
				slices.Reverse(got)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, reverse = %t: got %d records that differ from the expected %d",
					filterName, reverse, len(got), len(want))
			}
			if clockSkew == 0 && fsys.bytesRead > maxBytes {
				t.Errorf("%s, reverse = %t: read %d bytes, want at most %d",
					filterName, reverse, fsys.bytesRead, maxBytes)
			}
		}
	}

	fsys.bytesRead = 0
	got := dumpLines(t, f, dump.Options{Reverse: true, Limit: 2})
	if want := []string{all[len(all)-1], all[len(all)-2]}; !slices.Equal(got, want) {
		t.Errorf("last two records: got %q, want %q", got, want)
	}
	if fsys.bytesRead > size/2 {
		t.Errorf("last two records: read %d bytes, want at most %d", fsys.bytesRead, size/2)
	}
}
