package load_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// A recorder is an observer that describes each record in a line.
type recorder struct {
	lines  []string
	resets int
}

func (o *recorder) Record(r *metalog.Record) {
	// Where a run of no-op records is divided depends on the reader's buffer.
	if _, isNoOp := r.Record.(*metadata.NoOpRecord); isNoOp {
		for offset := r.Offset - r.SkippedNoOps; offset <= r.Offset; offset++ {
			o.lines = append(o.lines, fmt.Sprint("no-op at offset ", offset))
		}
		return
	}
	o.lines = append(o.lines, fmt.Sprintf("%s@%d: offset %d, epoch %d, time %d, %T %T",
		r.File.Path, r.Position, r.Offset, r.Epoch, r.Timestamp, r.Record, r.Control))
}

func (o *recorder) IsPlainPartition([]byte) bool { return true }
func (o *recorder) Partition(r *metalog.Record)  { o.Record(r) }

func (o *recorder) Reset() {
	o.lines = nil
	o.resets++
}

// assertSharedPassAgrees checks that sharing the pass with the verification changes neither the records nor
// the prediction. It reports whether the log was replayed only once.
func assertSharedPassAgrees(t *testing.T, name string, log *metalog.Log, rel release.Release) bool {
	t.Helper()
	describe := func(observer *recorder, opts load.Options) []string {
		opts.Release = rel
		opts.Observer = observer
		p := predict(t, log, opts)
		encoded, err := json.Marshal([]any{
			p.EndOffset, p.HasTornTail, p.Incomplete, p.Failure, p.Loss, p.State.Provenance, p.Verified,
		})
		if err != nil {
			t.Fatal(err)
		}
		return append(observer.lines, string(encoded))
	}

	var shared recorder
	got := describe(&shared, load.Options{AlwaysVerify: true})
	want := describe(&recorder{}, load.Options{Verified: verify.Log(log)})
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("%s on Kafka %s: line %d is %s, want %s", name, rel, i, got[i], want[i])
		}
	}
	return shared.resets == 0
}

func TestSharedPassOnRealLogs(t *testing.T) {
	files := corpus.Load(t, "../../testdata/corpus", "combined-1node", "dynamic-initial-controllers",
		"dynamic-standalone", "snapshots", "upgrade")
	dirs, err := metalog.Find(files, ".", ".")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("Find = %v, %v; want some directories", dirs, err)
	}

	isUnfinished := func(f *verify.File) bool { return f.Verdict == verify.Unfinished }
	for _, dir := range dirs {
		report := verify.Log(dir.Log)
		isIntact := report.Valid && !slices.ContainsFunc(report.Files, isUnfinished)
		for _, rel := range []release.Release{release.V3_5, release.V4_1, release.Newest()} {
			if once := assertSharedPassAgrees(t, dir.Path, dir.Log, rel); once != isIntact {
				t.Errorf("%s on Kafka %s: replayed once = %t, want %t", dir.Path, rel, once, isIntact)
			}
		}
	}
}

func TestSharedPassOnDamagedLogs(t *testing.T) {
	files := loadNode(t)
	for _, observed := range corpus.Corruptions {
		assertSharedPassAgrees(t, observed.Name, openLog(t, observed.Apply(files)), release.V4_3)
	}
}

// A snapshot can end anywhere in a run of no-op batches, or within a batch.
func TestSharedPassAfterEachSnapshotOffset(t *testing.T) {
	const runLength = 5
	feature := metadata.AppendFramed(nil, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}, 0)
	segment := metalog.BatchBuilder{Epoch: 1}
	segment.Control(1, &metadata.LeaderChangeMessage{})
	segment.Values(1, feature, feature)
	for range runLength {
		segment.Values(1, metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0))
	}
	segment.Values(1, feature)

	snapshot := metalog.BatchBuilder{Epoch: 1}
	snapshot.Control(1, &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: 1})
	snapshot.Values(1, feature)
	snapshot.Control(1, &metadata.SnapshotFooterRecord{})

	for offset := 1; offset <= runLength+4; offset++ {
		name := fmt.Sprintf("%020d-0000000001.checkpoint", offset)
		log, err := metalog.OpenLog(fstest.MapFS{
			"00000000000000000000.log": {Data: segment.Data},
			name:                       {Data: snapshot.Data},
		}, ".", "log")
		if err != nil {
			t.Fatal(err)
		}
		if once := assertSharedPassAgrees(t, name, log, release.Newest()); !once {
			t.Errorf("%s: the intact log was replayed twice", name)
		}
	}
}
