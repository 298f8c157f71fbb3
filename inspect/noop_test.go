package inspect_test

// This file checks that handling a run of no-op batches as a whole hides no damage. The reference is
// the same log with disguised no-op batches, in which the reader examines one batch at a time.

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

const (
	runLength     = 150 // in batches; the reader's first two buffers end within the run
	noOpBatchSize = 72
	startTime     = 1_700_000_000_000
	indexInterval = 10 // in batches

	offsetEntrySize = 8
	timeEntrySize   = 12
)

// Byte positions of the fields in a batch header.
const (
	lengthPos        = 8
	epochPos         = 12
	magicPos         = 16
	crcPos           = 17
	baseTimestampPos = 27
	maxTimestampPos  = 35
)

// An idleLog has a run of no-op batches from offset 1 to offset runLength, between two other batches.
type idleLog struct {
	segment, offsetIndex, timeIndex []byte
	runStart                        int // byte position
}

// newIdleLog returns a valid log whose indexes have an entry for every few batches, and for the batch
// at the offset victim.
func newIdleLog(victim int) (log *idleLog, victimEntry int) {
	feature := metadata.AppendFramed(nil, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}, 0)
	noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)

	builder := metalog.BatchBuilder{Epoch: 2}
	builder.Values(startTime, feature)
	log = &idleLog{runStart: len(builder.Data)}
	for offset := 1; offset <= runLength; offset++ {
		now := startTime + 500*int64(offset)
		if offset == victim {
			victimEntry = len(log.offsetIndex) / offsetEntrySize
		}
		if offset == victim || offset%indexInterval == 0 {
			log.offsetIndex = binary.BigEndian.AppendUint32(log.offsetIndex, uint32(offset))
			log.offsetIndex = binary.BigEndian.AppendUint32(log.offsetIndex, uint32(len(builder.Data)))
			log.timeIndex = binary.BigEndian.AppendUint64(log.timeIndex, uint64(now))
			log.timeIndex = binary.BigEndian.AppendUint32(log.timeIndex, uint32(offset))
		}
		builder.Values(now, noOp)
	}
	builder.Values(startTime+500*(runLength+1), feature)
	log.segment = builder.Data
	return log, victimEntry
}

// A target holds the bytes of one batch and of its index entries.
type target struct {
	batch, offsetEntry, timeEntry []byte
}

// openIdleLog applies corrupt to the batch at the offset victim and to its index entries, and opens the log.
func openIdleLog(t *testing.T, victim int, isDisguised bool, corrupt func(target)) *metalog.Log {
	t.Helper()
	files, entry := newIdleLog(victim)
	if isDisguised {
		files.segment = corpus.DisguiseNoOps(files.segment)
	}
	corrupt(target{
		batch:       files.segment[files.runStart+(victim-1)*noOpBatchSize:][:noOpBatchSize],
		offsetEntry: files.offsetIndex[entry*offsetEntrySize:][:offsetEntrySize],
		timeEntry:   files.timeIndex[entry*timeEntrySize:][:timeEntrySize],
	})

	log, err := metalog.OpenLog(fstest.MapFS{
		"00000000000000000000.log":       {Data: files.segment},
		"00000000000000000000.index":     {Data: files.offsetIndex},
		"00000000000000000000.timeindex": {Data: files.timeIndex},
	}, ".", "log")
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// add32 adds delta to the big-endian integer at the start of field.
func add32(field []byte, delta int32) {
	binary.BigEndian.PutUint32(field, binary.BigEndian.Uint32(field)+uint32(delta))
}

// shiftTime changes the timestamps of a batch, and corrects its CRC.
func shiftTime(batch []byte, baseDelta, maxDelta int32) {
	add32(batch[baseTimestampPos+4:], baseDelta)
	add32(batch[maxTimestampPos+4:], maxDelta)
	binary.BigEndian.PutUint32(batch[crcPos:], record.Checksum(batch))
}

var corruptions = map[string]func(target){
	"CRC":           func(v target) { v.batch[crcPos] ^= 1 },
	"record":        func(v target) { v.batch[noOpBatchSize-2] ^= 1 },
	"magic":         func(v target) { v.batch[magicPos] = 1 },
	"higher offset": func(v target) { add32(v.batch[4:], 1) },
	"lower offset":  func(v target) { add32(v.batch[4:], -1) },
	"higher epoch":  func(v target) { add32(v.batch[epochPos:], 1) },
	"lower epoch":   func(v target) { add32(v.batch[epochPos:], -1) },
	"timestamp":     func(v target) { v.batch[baseTimestampPos+7] ^= 1 },
	"both timestamps": func(v target) {
		add32(v.batch[baseTimestampPos+4:], 1)
		add32(v.batch[maxTimestampPos+4:], 1)
	},
	"clock set back":        func(v target) { shiftTime(v.batch, -1e6, -1e6) },
	"clock set ahead":       func(v target) { shiftTime(v.batch, 1e6, 1e6) },
	"later max timestamp":   func(v target) { shiftTime(v.batch, 0, 1e6) },
	"shorter length":        func(v target) { add32(v.batch[lengthPos:], -1) },
	"longer length":         func(v target) { add32(v.batch[lengthPos:], 1) },
	"length of two batches": func(v target) { add32(v.batch[lengthPos:], noOpBatchSize) },
	"zeros":                 func(v target) { clear(v.batch) },
	"offset index offset":   func(v target) { add32(v.offsetEntry, -1) },
	"offset index position": func(v target) { add32(v.offsetEntry[4:], 1) },
	"offset index next":     func(v target) { add32(v.offsetEntry[4:], noOpBatchSize) },
	"time index timestamp":  func(v target) { add32(v.timeEntry[4:], 1) },
	"time index offset":     func(v target) { add32(v.timeEntry[8:], -1) },
	"entries in both indexes": func(v target) {
		add32(v.offsetEntry, -1)
		add32(v.timeEntry[4:], 1)
	},
}

// encodeReport returns the JSON of a result. It fails the test if err is not nil.
func encodeReport(t *testing.T, result any, err error) string {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := json.Marshal(result)
	if err != nil {
		t.Fatal(err)
	}
	return string(encoded)
}

// dumpLog returns the compact dump of the log's segment, and its damage.
func dumpLog(t *testing.T, log *metalog.Log, opts dump.Options) string {
	t.Helper()
	file, err := log.Open(log.Segments[0])
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	var out strings.Builder
	opts.Compact = true
	files := func(yield func(*metalog.File, error) bool) { yield(file, nil) }
	if err := dump.Run(files, opts, &out, func(d *metalog.Damage) { out.WriteString(d.Describe()) }); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// readReports returns the result of each package that handles runs, by the name of the report.
func readReports(t *testing.T, log *metalog.Log) map[string]string {
	t.Helper()
	reports := map[string]string{"verify": encodeReport(t, load.Verify(log), nil)}

	summaries, err := listing.List(log, listing.Options{Decode: true})
	reports["listing"] = encodeReport(t, summaries, err)

	read, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		t.Fatal(err)
	}
	c := read[0]
	reports["copies"] = encodeReport(t, []any{c.Run, c.Prefix, c.Tail, c.Loss, c.Damages, c.Notes}, nil)

	p, err := load.Predict(log, load.Options{Release: release.Newest()})
	if err != nil {
		t.Fatal(err)
	}
	reports["load"] = encodeReport(t, []any{p.EndOffset, p.IsCutShort, p.Failure, p.Loss, p.State.Provenance}, nil)

	middle := metalog.Whole()
	middle.From = runLength / 3
	middle.ToTime = startTime + 500*(runLength-20)
	types, err := dump.ParseTypes([]string{"no-op", "feature-level"})
	if err != nil {
		t.Fatal(err)
	}
	all := dump.Filter{Types: types}
	reports["dump"] = dumpLog(t, log, dump.Options{Filter: all})
	reports["reverse dump"] = dumpLog(t, log, dump.Options{Filter: all, Reverse: true})
	reports["dump of a range"] = dumpLog(t, log, dump.Options{Filter: dump.Filter{Types: types, Range: &middle}})
	reports["dump without no-ops"] = dumpLog(t, log, dump.Options{})

	for name, report := range reports {
		reports[name] = corpus.MaskCRCs(report)
	}
	return reports
}

// countBatchesInRuns returns how many batches of the log the reader presents in runs.
func countBatchesInRuns(t *testing.T, log *metalog.Log) (count int64) {
	t.Helper()
	for item, err := range log.Items(0) {
		if err == nil && item.IsRun() {
			count += item.Len()
		}
	}
	return count
}

func TestDamageInRunOfNoOps(t *testing.T) {
	victims := []int{1, 2, 3, 5, 6, 7, runLength / 2, runLength - 1, runLength}
	for _, victim := range victims {
		intact := readReports(t, openIdleLog(t, victim, false, func(target) {}))
		for _, name := range slices.Sorted(maps.Keys(corruptions)) {
			t.Run(fmt.Sprintf("%s at offset %d", name, victim), func(t *testing.T) {
				log := openIdleLog(t, victim, false, corruptions[name])
				plain := openIdleLog(t, victim, true, corruptions[name])
				if count := countBatchesInRuns(t, log); count < runLength*9/10 {
					t.Fatalf("only %d of %d no-op batches are in runs", count, runLength)
				}
				if count := countBatchesInRuns(t, plain); count > 0 {
					t.Fatalf("the reference has %d batches in runs, want none", count)
				}

				got := readReports(t, log)
				for report, want := range readReports(t, plain) {
					if got[report] != want {
						t.Errorf("%s:\ngot  %s\nwant %s", report, got[report], want)
					}
				}
				if got["verify"] == intact["verify"] {
					t.Errorf("verify has not noticed the damage: %s", got["verify"])
				}
			})
		}
	}
}
