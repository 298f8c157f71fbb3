package load_test

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

const partitionDir = "node/" + metalog.PartitionDir

// loadNode returns the intact directory that corpus.Corruptions apply to.
func loadNode(t *testing.T) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, filepath.Join("..", "verify", "testdata"), "startup-damage")
}

func openLog(t *testing.T, fsys fs.FS) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(fsys, partitionDir, partitionDir)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func predict(t *testing.T, log *metalog.Log, opts load.Options) *load.Prediction {
	t.Helper()
	prediction, err := load.Predict(log, opts)
	if err != nil {
		t.Fatal(err)
	}
	return prediction
}

// TestPredict compares the prediction for damaged directories with what a real Kafka
// controller did when it was started on them. It must not depend on whether the caller has
// verified the log.
func TestPredict(t *testing.T) {
	files := loadNode(t)
	for _, observed := range corpus.Corruptions {
		log := openLog(t, observed.Apply(files))
		t.Run(observed.Name+", not verified", func(t *testing.T) {
			assertOutcome(t, predict(t, log, load.Options{Release: release.V4_3}), observed)
		})
		t.Run(observed.Name+", verified", func(t *testing.T) {
			report := load.Verify(log)
			for _, startUp := range report.StartUps {
				if startUp.Starts != observed.Starts {
					t.Errorf("Verify predicts %+v, want starts = %t", startUp, observed.Starts)
				}
			}
			assertOutcome(t, predict(t, log, load.Options{Release: release.V4_3, Verified: report}), observed)
		})
	}
}

func assertOutcome(t *testing.T, got *load.Prediction, observed corpus.Corruption) {
	t.Helper()
	starts := got.Failure == nil
	if starts != observed.Starts {
		t.Fatalf("got failure %v, want starts = %t", got.Failure, observed.Starts)
	}
	if !starts {
		return
	}
	if got.EndOffset != observed.EndOffset {
		t.Errorf("got end offset %d, want %d", got.EndOffset, observed.EndOffset)
	}
	if topics := got.State.Topics.Len(); topics != observed.Topics {
		t.Errorf("got %d topics, want %d", topics, observed.Topics)
	}
}

// The logs of real clusters, including those of killed nodes, must cause no false alarms, whether
// the release loads the newest snapshot or replays the log from offset 0.
func TestRealLogsAreConsistent(t *testing.T) {
	files := corpus.Load(t, "../../testdata/corpus", "combined-1node", "dynamic-initial-controllers",
		"dynamic-standalone", "jbod", "quorum-3c2b", "snapshots", "upgrade", "zk-migration")
	dirs, err := metalog.Find(files, ".", ".")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("Find = %v, %v; want some directories", dirs, err)
	}

	for _, dir := range dirs {
		for _, rel := range []release.Release{release.V3_5, release.Newest()} {
			failure := predict(t, dir.Log, load.Options{Release: rel}).Failure
			if failure != nil && failure.Cause != load.Unsupported {
				t.Errorf("%s on Kafka %s: got failure %v, want none", dir.Path, rel, failure)
			}
		}
	}
}

// openCounter counts how often each file is opened, by its base name.
type openCounter struct {
	fstest.MapFS
	opened map[string]int
}

func (c *openCounter) Open(name string) (fs.File, error) {
	c.opened[path.Base(name)]++
	return c.MapFS.Open(name)
}

func TestHealthyLogIsNotVerified(t *testing.T) {
	fsys := &openCounter{MapFS: loadNode(t), opened: map[string]int{}}
	log := openLog(t, fsys)
	clear(fsys.opened)
	predict(t, log, load.Options{Release: release.V4_3})

	// Each segment is opened once for its CRCs, and once more for each snapshot that ends in it, to
	// find the snapshot's last batch. Each snapshot is opened for its time.
	want := map[string]int{}
	for _, segment := range log.Segments {
		want[segment.Base] = 1
	}
	for _, snapshot := range log.Snapshots {
		want[snapshot.Base] = 1
		next := slices.IndexFunc(log.Segments, func(s metalog.Name) bool { return s.Offset >= snapshot.Offset })
		if next < 0 {
			next = len(log.Segments)
		}
		want[log.Segments[next-1].Base]++
	}

	// Only the newest snapshot and the active segment are replayed. That segment also has the end of
	// the log, which is looked up twice.
	want[log.Snapshots[len(log.Snapshots)-1].Base]++
	want[log.Segments[len(log.Segments)-1].Base] += 3

	for name, count := range want {
		if got := fsys.opened[name]; got != count {
			t.Errorf("%s was opened %d times, want %d", name, got, count)
		}
	}
}

// Partition changes are applied in groups. The failure of one must not be hidden by a later
// record that kraftctl does not support.
func TestInconsistencyPrecedesUnsupportedRecord(t *testing.T) {
	unknownPartition := metadata.AppendFramed(nil, &metadata.PartitionChangeRecord{TopicId: metadata.UUID{1}}, 0)
	unknownLevel := &metadata.FeatureLevelRecord{Name: release.MetadataVersionFeature, FeatureLevel: 999}
	laterRecords := map[string][]byte{
		"feature level": metadata.AppendFramed(nil, unknownLevel, 0),
		"record type":   {1, 120, 0, 0}, // frame version, API key, version, no tagged fields
	}

	for name, later := range laterRecords {
		t.Run(name, func(t *testing.T) {
			failureOf := func(values ...[]byte) *load.Failure {
				batches := metalog.BatchBuilder{Epoch: 1}
				batches.Values(1, values...)
				files := fstest.MapFS{partitionDir + "/00000000000000000000.log": {Data: batches.Data}}
				return predict(t, openLog(t, files), load.Options{Release: release.Newest()}).Failure
			}

			if got := failureOf(later); got == nil || got.Cause != load.Unsupported {
				t.Fatalf("alone: got failure %v, want an unsupported record", got)
			}
			if got := failureOf(unknownPartition, later); got == nil || got.Cause != load.Inconsistent {
				t.Errorf("got failure %v, want the change to an unknown partition", got)
			}
		})
	}
}
