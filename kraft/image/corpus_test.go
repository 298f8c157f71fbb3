package image_test

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// corpusDir holds the corpus: the data directories of real Kafka clusters.
const corpusDir = "../../testdata/corpus"

// openLog opens the log of a node of the corpus.
func openLog(t testing.TB, files fs.FS, node string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(files, path.Join(node, metalog.PartitionDir), node)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// load returns the state before the offset end. Any damage in the log fails the test.
func load(t testing.TB, log *metalog.Log, end int64) *image.Image {
	t.Helper()
	img, damage, err := image.LoadSkippingDamage(log, end)
	if len(damage) > 0 {
		t.Errorf("damaged log: %v", damage)
	}
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// checkSameState checks that got and want have the same contents and provenance.
func checkSameState(t *testing.T, label string, got, want *image.Image) {
	t.Helper()
	if changes := tree.Diff(want, got); len(changes) > 0 {
		t.Errorf("%s: got %d differences, want none; first: %+v", label, len(changes), changes[0])
	}
	if got.Provenance != want.Provenance {
		t.Errorf("%s: Provenance = %+v, want %+v", label, got.Provenance, want.Provenance)
	}
}

// corpusNodes returns the node directories in files, except those with deliberate damage.
func corpusNodes(t testing.TB, files fs.FS) []string {
	t.Helper()
	var nodes []string
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isMetadataLog := entry.IsDir() && entry.Name() == metalog.PartitionDir
		if isMetadataLog && !strings.HasPrefix(name, "damage") {
			nodes = append(nodes, path.Dir(name))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}

// TestRealLogsAreValid checks that logs of real clusters replay without problems, and that their
// snapshots match the log. One broker's snapshots keep the configuration of a deleted topic, because
// ConfigurationsDelta.replay(RemoveTopicRecord) misses what was loaded together with the removal.
func TestRealLogsAreValid(t *testing.T) {
	const minCompared = 3

	files := corpus.Load(t, corpusDir)
	compared := 0
	for _, node := range corpusNodes(t, files) {
		log := openLog(t, files, node)
		opts := image.Options{Release: release.Newest()}
		opts.OnProblem = func(p image.Problem) {
			t.Errorf("%s: unexpected problem %v at %s", node, &p, p.Path)
		}

		_, checked, err := verify.CheckSnapshots(log, opts)
		if err != nil {
			t.Fatal(err)
		}
		if len(checked) != len(log.Snapshots) {
			t.Errorf("%s: got %d checked snapshots, want %d", node, len(checked), len(log.Snapshots))
		}

		for _, c := range checked {
			if c.Compared {
				compared++
			}
		}

		// A replay from the newest snapshot must not report problems either.
		states := image.States{Log: log, Options: opts}
		if _, err := states.Before(image.End); err != nil {
			t.Fatal(err)
		}
	}

	if compared < minCompared {
		t.Errorf("compared %d snapshots, want at least %d", compared, minCompared)
	}
}

// TestStateAtAnOffset checks that a state does not depend on the snapshot that the replay
// starts from.
func TestStateAtAnOffset(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	log := openLog(t, files, "snapshots/4.3.1/node1")
	firstSnapshotOnly := *log
	firstSnapshotOnly.Snapshots = slices.DeleteFunc(slices.Clone(log.Snapshots), func(n metalog.Name) bool {
		return n.Offset > log.Snapshots[0].Offset
	})

	for _, snapshot := range log.Snapshots[1:] {
		end := snapshot.Offset + 3 // a few records after the snapshot
		got := load(t, log, end)
		want := load(t, &firstSnapshotOnly, end)

		// The quorum may differ, because a snapshot does not record the leader.
		for _, change := range tree.Diff(want, got) {
			if change.Path != "/quorum" {
				t.Errorf("at %d: got a change of %s, want none", end, change.Path)
			}
		}
		if got.Provenance.Offset != end-1 {
			t.Errorf("at %d: got provenance %+v, want the preceding offset", end, got.Provenance)
		}
	}
}

// TestStatesMatchIndependentLoads checks that continuing from an earlier state gives the
// same result as a new load, and does not modify the earlier state.
func TestStatesMatchIndependentLoads(t *testing.T) {
	const samples = 7 // the approximate number of states to load from each log

	files := corpus.Load(t, corpusDir)
	for _, node := range corpusNodes(t, files) {
		t.Run(node, func(t *testing.T) {
			log := openLog(t, files, node)
			logEnd, err := log.End()
			if err != nil {
				t.Fatal(err)
			}

			states := image.States{Log: log}
			var ends []int64
			var images []*image.Image
			step := 1 + logEnd.Offset/samples
			for end := logEnd.Offset % samples; end <= logEnd.Offset; end += step {
				img, err := states.Before(end)
				if errors.As(err, new(*metalog.UnknownError)) {
					continue // the log no longer reaches back to this offset
				}
				if err != nil {
					t.Fatal(err)
				}
				ends = append(ends, end)
				images = append(images, img)
			}

			for i, end := range ends {
				got := images[i]
				want, err := image.Load(log, end)
				if err != nil {
					t.Fatal(err)
				}
				want.Leader = got.Leader // a snapshot does not record the leader
				checkSameState(t, fmt.Sprintf("before offset %d", end), got, want)
			}
		})
	}
}

// TestEndAt checks that Log.EndAt converts the timestamp of a state back to an end offset
// that includes the state.
func TestEndAt(t *testing.T) {
	files := corpus.Load(t, corpusDir, "quorum-3c2b")
	log := openLog(t, files, "quorum-3c2b/4.3.1/controller1")
	offsets := []int64{40, 200, 333} // arbitrary offsets within the log
	for _, offset := range offsets {
		timestamp := load(t, log, offset).Provenance.Timestamp
		end, err := log.EndAt(timestamp)
		if err != nil {
			t.Fatalf("EndAt(%d): %v", timestamp, err)
		}
		if end < offset {
			t.Errorf("EndAt(%d) = %d, want at least %d", timestamp, end, offset)
		}
		if got := load(t, log, end).Provenance.Timestamp; got != timestamp {
			t.Errorf("the state before offset %d has timestamp %d, want %d", end, got, timestamp)
		}
	}

	if _, err := log.EndAt(0); err == nil {
		t.Error("EndAt(0) succeeded, want an error for a time before the log")
	}
	const farFuture = 1 << 50
	if end, err := log.EndAt(farFuture); err != nil || end != image.End {
		t.Errorf("EndAt(far future) = %d, %v; want End", end, err)
	}
}
