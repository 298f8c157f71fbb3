package dump_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The corpus holds files that real Kafka nodes wrote. Most tests read logFile, the first
// segment of a single-node cluster. scenario and logFile are relative to corpusDir.
const (
	corpusDir = "../../testdata/corpus"
	scenario  = "combined-1node/4.3.1/"
	logFile   = scenario + "node1/" + metalog.PartitionDir + "/00000000000000000000.log"
)

// sequenceOf returns files in the form that dump.Run accepts.
func sequenceOf(files ...*metalog.File) iter.Seq2[*metalog.File, error] {
	return func(yield func(*metalog.File, error) bool) {
		for _, f := range files {
			if !yield(f, nil) {
				return
			}
		}
	}
}

// openFile opens a file that is closed when the test ends.
func openFile(tb testing.TB, fsys fs.FS, path string) *metalog.File {
	tb.Helper()
	f, err := metalog.OpenFile(fsys, path, path)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = f.Close() })
	return f
}

// dumpText returns the output for the files at paths, which are given oldest first.
func dumpText(tb testing.TB, fsys fs.FS, opts dump.Options, paths ...string) string {
	tb.Helper()
	var files []*metalog.File
	for _, path := range paths {
		files = append(files, openFile(tb, fsys, path))
	}
	if opts.Reverse {
		slices.Reverse(files)
	}

	var out strings.Builder
	if err := dump.Run(sequenceOf(files...), opts, &out, nil); err != nil {
		tb.Fatal(err)
	}
	return out.String()
}

// An object is one line of JSON output: a record, a batch, an index entry or damage.
type object struct {
	File       string
	Position   int64
	Offset     int64
	Epoch      int32
	Time       time.Time
	Type       string
	Version    int16
	Control    bool
	Damaged    bool
	DamageKind string
	Data       map[string]any
	Error      string
}

// dumpObjects is like dumpText, but returns the parsed JSON output.
func dumpObjects(t *testing.T, fsys fs.FS, opts dump.Options, paths ...string) []object {
	t.Helper()
	opts.JSON = true

	var objects []object
	for line := range strings.Lines(dumpText(t, fsys, opts, paths...)) {
		objects = append(objects, parseObject(t, line))
	}
	return objects
}

func parseObject(t *testing.T, line string) object {
	t.Helper()
	var parsed object
	if err := json.Unmarshal([]byte(line), &parsed); err != nil {
		t.Fatalf("cannot parse %q: %v", line, err)
	}
	return parsed
}

// offsetRange selects the offsets from first to last, inclusive.
func offsetRange(first, last int64) *metalog.Range {
	return &metalog.Range{From: first, To: last, FromTime: math.MinInt64, ToTime: math.MaxInt64}
}

// timeRange selects the timestamps from first to last, in milliseconds since the Unix epoch.
func timeRange(first, last int64) *metalog.Range {
	return &metalog.Range{To: metalog.End, FromTime: first, ToTime: last}
}

// joinOffsets returns the offsets of objects, separated by spaces.
func joinOffsets(objects []object) string {
	return strings.Join(sliceutil.Map(objects, func(o object) string { return fmt.Sprint(o.Offset) }), " ")
}
