package dump_test

import (
	"fmt"
	"io"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Properties of logFile, a segment that Kafka 4.3.1 wrote.
const (
	logFileRecords      = 1144
	secondBatchPosition = 91 // in bytes
)

// TestTextMatchesKafka compares the text format with the output that kafka-dump-log 4.3.1
// produced for the files of the corpus.
func TestTextMatchesKafka(t *testing.T) {
	const minComparisons = 20 // guards against a corpus whose files were renamed
	files := corpus.Load(t, corpusDir)

	compared := 0
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if !isReferenceDump(path) {
			continue
		}

		// The first line of a dump names the file that was dumped.
		want := string(files[path].Data)
		heading, _, _ := strings.Cut(want, "\n")
		source, ok := strings.CutPrefix(heading, "Dumping ")
		if !ok || files[source] == nil {
			continue
		}

		compared++
		t.Run(path, func(t *testing.T) {
			for _, workers := range []int{1, 4} {
				got := dumpText(t, files, dump.Options{ShowSecrets: true, Workers: workers}, source)
				checkSameText(t, fmt.Sprintf("output with %d workers", workers), got, want)
			}
		})
	}
	if compared < minComparisons {
		t.Errorf("compared %d files, want at least %d", compared, minComparisons)
	}
}

// checkSameText reports the first line in which two long texts differ.
func checkSameText(t *testing.T, label, got, want string) {
	t.Helper()
	gotLines := strings.Split(got, "\n")
	wantLines := strings.Split(want, "\n")
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			t.Errorf("%s, line %d:\ngot:  %s\nwant: %s", label, i+1, gotLines[i], wantLines[i])
			return
		}
	}
	if len(gotLines) != len(wantLines) {
		t.Errorf("%s has %d lines, want %d", label, len(gotLines), len(wantLines))
	}
}

// usesOtherFlags matches the names of dumps that were made with flags that change the
// format, such as "node1.log.shallow.dump.txt".
var usesOtherFlags = regexp.MustCompile(`\.(skipmeta|shallow|deep|printdata)\.dump`)

// isReferenceDump reports whether a file of the corpus is the output of kafka-dump-log 4.3.1
// in the format that dump.Run prints by default.
func isReferenceDump(path string) bool {
	if strings.HasSuffix(path, ".by-4.3.1.dump.txt") {
		return true // a dump of a file that an older version wrote
	}
	return strings.HasSuffix(path, ".dump.txt") && strings.Contains(path, "/4.3.1/") &&
		!usesOtherFlags.MatchString(path)
}

func TestJSONDescribesEveryRecord(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	records := dumpObjects(t, files, dump.Options{Workers: 3, Filter: dump.Filter{Types: allTypes(t)}}, logFile)
	if len(records) != logFileRecords {
		t.Fatalf("got %d records, want %d", len(records), logFileRecords)
	}
	for i, got := range records {
		if got.Offset != int64(i) {
			t.Fatalf("record %d has offset %d, want %d", i, got.Offset, i)
		}
		if got.File != logFile {
			t.Fatalf("record %d has file %q, want %q", i, got.File, logFile)
		}
		if got.Type == "" {
			t.Fatalf("record %d has no type: %+v", i, got)
		}
		if got.Data == nil {
			t.Fatalf("record %d has no data: %+v", i, got)
		}
	}
}

func TestJSONMembersOfFirstRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	records := dumpObjects(t, files, dump.Options{Workers: 3}, logFile)

	if !records[0].Control {
		t.Errorf("record 0 = %+v, want a control record", records[0])
	}
	if want := "LEADER_CHANGE"; records[0].Type != want {
		t.Errorf("record 0 has type %s, want %s", records[0].Type, want)
	}
	want := object{
		File:     logFile,
		Position: secondBatchPosition,
		Offset:   2,
		Epoch:    1,
		Time:     time.UnixMilli(1795241914568).UTC(),
		Type:     "FEATURE_LEVEL_RECORD",
		Data:     map[string]any{"name": "metadata.version", "featureLevel": 30.0},
	}
	if got := records[2]; !reflect.DeepEqual(got, want) {
		t.Errorf("record 2 = %+v, want %+v", got, want)
	}
}

func TestReverseListsNewestRecordFirst(t *testing.T) {
	const dir = "snapshots/4.3.1/node1/" + metalog.PartitionDir + "/"
	files := corpus.Load(t, corpusDir, "snapshots")
	paths := []string{
		dir + "00000000000000001295.log",
		dir + "00000000000000001552.log",
		dir + "00000000000000001781.log",
	}

	t.Run("all records", func(t *testing.T) {
		const (
			startOffset = 1295
			endOffset   = 2114
		)
		all := dump.Filter{Types: allTypes(t)}
		records := dumpObjects(t, files, dump.Options{Filter: all}, paths...)
		if want := endOffset - startOffset; len(records) != want {
			t.Errorf("got %d records, want %d", len(records), want)
		}

		slices.Reverse(records)
		got := joinOffsets(dumpObjects(t, files, dump.Options{Filter: all, Reverse: true, Workers: 3}, paths...))
		if want := joinOffsets(records); got != want {
			t.Errorf("got offsets %s, want %s", got, want)
		}
	})

	t.Run("limit spans two segments", func(t *testing.T) {
		filter := dump.Filter{Range: offsetRange(0, 1553), Types: allTypes(t)}
		opts := dump.Options{Reverse: true, Limit: 4, Filter: filter}
		got := joinOffsets(dumpObjects(t, files, opts, paths...))
		if want := "1553 1552 1551 1550"; got != want {
			t.Errorf("got offsets %s, want %s", got, want)
		}
	})
}

func TestHeadersOnlyListsBatches(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")

	// The oracle is the output of kafka-dump-log without flags.
	const oracle = scenario + "oracle/node1__00000000000000000000.log.shallow.dump.txt"
	got := dumpText(t, files, dump.Options{HeadersOnly: true}, logFile)
	checkSameText(t, "output", got, string(files[oracle].Data))
}

func TestHeadersOnlyLimitCountsBatches(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")

	batches := dumpObjects(t, files, dump.Options{HeadersOnly: true, Limit: 3}, logFile)
	if len(batches) != 3 {
		t.Fatalf("got %d batches, want the limit of 3", len(batches))
	}
	if got := batches[1].Position; got != secondBatchPosition {
		t.Errorf("the second batch is at position %d, want %d", got, secondBatchPosition)
	}
}

func TestNoDataOmitsRecordContents(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")

	// The oracle is the output of kafka-dump-log --deep-iteration. Unlike NoData, that still
	// prints the contents of control records, as in "headerKeys: [] LeaderChange: {...}".
	const oracle = scenario + "oracle/node1__00000000000000000000.log.deep.dump.txt"
	controlContents := regexp.MustCompile(`\] (LeaderChange: .*|endTxnMarker.*)`)
	want := controlContents.ReplaceAllString(string(files[oracle].Data), "]")
	got := dumpText(t, files, dump.Options{NoData: true}, logFile)
	checkSameText(t, "output", got, want)
}

func TestNoDataKeepsTypeInJSON(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")

	for _, got := range dumpObjects(t, files, dump.Options{NoData: true, Limit: 5}, logFile) {
		if got.Data != nil {
			t.Errorf("offset %d: got data %v, want none", got.Offset, got.Data)
		}
		if got.Type == "" {
			t.Errorf("offset %d: the record has no type", got.Offset)
		}
	}
}

// TestDamage verifies that a dump reports damage, continues after it, and marks the
// records of damaged batches.
func TestDamage(t *testing.T) {
	// Each segment is a damaged version of one with 178 records and 8 no-op records. The
	// affected batch has 3 records and a no-op record, which is printed only if the CRC is wrong.
	type result struct {
		records int
		damaged int // the number of records that are marked
		kind    string
	}
	tests := []struct {
		dir  string
		want result
	}{
		{dir: "23-bitflip-crc", want: result{records: 179, damaged: 4, kind: "bad-crc"}},
		{dir: "10-length-negative", want: result{records: 175, kind: "bad-length"}},
		{dir: "32-bad-frame-version-recrc", want: result{records: 178, kind: "undecodable"}},
		{dir: "33-record-length-garbage-recrc", want: result{records: 175, kind: "undecodable"}},
		{dir: "13-zero-tail-4096", want: result{records: 178, kind: "zero-tail"}},
	}

	files := corpus.Load(t, corpusDir, "damage")
	for _, test := range tests {
		t.Run(test.dir, func(t *testing.T) {
			var got result
			path := "damage/4.3.1/" + test.dir + "/00000000000000000000.log"
			for _, o := range dumpObjects(t, files, dump.Options{}, path) {
				if o.DamageKind != "" {
					got.kind = o.DamageKind
					continue
				}
				got.records++
				if o.Damaged {
					got.damaged++
				}
			}
			if got != test.want {
				t.Errorf("got %+v, want %+v", got, test.want)
			}
		})
	}
}

func TestFileWithoutRecordsIsUsageError(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node")
	f := openFile(t, files, scenario+"node1/"+metalog.PartitionDir+"/quorum-state")

	err := dump.Run(sequenceOf(f), dump.Options{}, io.Discard, nil)
	if err == nil {
		t.Fatal("Run(quorum-state) succeeded, want a usage error")
	}
	if got := fault.KindOf(err); got != fault.Usage {
		t.Errorf("error %q has kind %v, want %v", err, got, fault.Usage)
	}
	if want := "quorum state"; !strings.Contains(err.Error(), want) {
		t.Errorf("got error %q, want it to contain %q", err, want)
	}
}
