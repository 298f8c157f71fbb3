package image_test

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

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
	img, err := image.Load(log, end, func(d *metalog.Damage) { t.Error(d) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// corpusNodes returns the node directories in files, except those with deliberate damage.
func corpusNodes(files fs.FS) []string {
	var found []string
	_ = fs.WalkDir(files, ".", func(p string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == metalog.PartitionDir && !strings.HasPrefix(p, "damage") {
			found = append(found, path.Dir(p))
		}
		return err
	})
	return found
}

// orphanedConfig remains in the snapshots of one broker of the corpus although its topic
// was deleted. This is a Kafka bug: ConfigurationsDelta.replay(RemoveTopicRecord) misses
// configurations that were loaded together with the removal.
const orphanedConfig = "/configs/topic/topic-0107/retention.ms"

// TestRealLogsAreValid checks that logs of real clusters replay without
// problems, and that their snapshots match the log except for orphanedConfig.
func TestRealLogsAreValid(t *testing.T) {
	files := corpus.Load(t, corpusDir)
	compared := 0
	orphans := 0
	for _, node := range corpusNodes(files) {
		log := openLog(t, files, node)
		opts := image.Options{Release: release.Newest()}
		opts.OnProblem = func(p image.Problem) {
			if p.Kind == image.SnapshotDiffers && p.Path == orphanedConfig && strings.HasSuffix(node, "/broker2") {
				orphans++
				return
			}
			t.Errorf("%s: unexpected problem %v at %s", node, &p, p.Path)
		}

		_, checked, err := image.CheckSnapshots(log, opts)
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
		if _, err := (&image.States{Log: log, Options: opts}).Before(image.End); err != nil {
			t.Fatal(err)
		}
	}
	if compared < 3 || orphans != 4 {
		t.Errorf("compared %d snapshots and found %d orphans, want at least 3 and exactly 4", compared, orphans)
	}
}

// TestStateAtAnOffset checks that a state does not depend on the snapshot that the replay
// starts from.
func TestStateAtAnOffset(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	log := openLog(t, files, "snapshots/4.3.1/node1")
	first := log.Snapshots[0].Offset
	for _, snapshot := range log.Snapshots[1:] {
		end := snapshot.Offset + 3
		got := load(t, log, end)
		firstSnapshotOnly := *log
		firstSnapshotOnly.Snapshots = slices.DeleteFunc(slices.Clone(log.Snapshots), func(n metalog.Name) bool {
			return n.Offset > first
		})
		changes := image.Diff(load(t, &firstSnapshotOnly, end), got)
		if len(changes) > 0 && changes[0].Path != "/quorum" {
			t.Errorf("at %d: got %d changes starting at %s, want none", end, len(changes), changes[0].Path)
		}
		if got.Provenance.Offset != end-1 {
			t.Errorf("at %d: got provenance %+v, want the preceding offset", end, got.Provenance)
		}
	}
}

// TestStatesMatchIndependentLoads checks that continuing from an earlier state gives the
// same result as a new load, and does not modify the earlier state.
func TestStatesMatchIndependentLoads(t *testing.T) {
	files := corpus.Load(t, corpusDir)
	for _, node := range corpusNodes(files) {
		t.Run(node, func(t *testing.T) {
			log := openLog(t, files, node)
			logEnd, err := log.End()
			if err != nil {
				t.Fatal(err)
			}

			states := image.States{Log: log}
			var ends []int64
			var images []*image.Image
			for end := logEnd.Offset % 7; end <= logEnd.Offset; end += 1 + logEnd.Offset/7 {
				img, err := states.Before(end)
				if errors.As(err, new(*metalog.UnknownError)) {
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				ends = append(ends, end)
				images = append(images, img)
			}

			for i, end := range ends {
				independent, err := image.Load(log, end, nil)
				if err != nil {
					t.Fatal(err)
				}
				independent.Leader = images[i].Leader // a snapshot does not have it
				changes := image.Diff(independent, images[i])
				if len(changes) > 0 || independent.Provenance != images[i].Provenance {
					t.Errorf("%s before %d: %d changes; got %+v, want %+v",
						node, end, len(changes), images[i].Provenance, independent.Provenance)
				}
			}
		})
	}
}

// TestEndAt checks that Log.EndAt converts the timestamp of a state back to an end offset
// that includes the state.
func TestEndAt(t *testing.T) {
	files := corpus.Load(t, corpusDir, "quorum-3c2b")
	log := openLog(t, files, "quorum-3c2b/4.3.1/controller1")
	for _, want := range []int64{40, 200, 333} {
		img := load(t, log, want)
		end, err := log.EndAt(img.Provenance.Timestamp)
		if err != nil || end < want {
			t.Errorf("EndAt(%d) = %d, %v; want at least %d", img.Provenance.Timestamp, end, err, want)
		}
		if later := load(t, log, end); later.Provenance.Timestamp != img.Provenance.Timestamp {
			t.Errorf("offset %d: time %d, want %d", want, later.Provenance.Timestamp, img.Provenance.Timestamp)
		}
	}
	if _, err := log.EndAt(0); err == nil {
		t.Error("EndAt(0) succeeded, want an error for a time before the log")
	}
	if end, err := log.EndAt(1 << 50); err != nil || end != image.End {
		t.Errorf("EndAt(far future) = %d, %v; want End", end, err)
	}
}

// TestTouches checks that a path that a record touches exists before or after the record.
func TestTouches(t *testing.T) {
	files := corpus.Load(t, corpusDir, "combined-1node", "quorum-3c2b")
	for _, node := range []string{"combined-1node/4.3.1/node1", "quorum-3c2b/4.3.1/controller1"} {
		log := openLog(t, files, node)
		b := image.NewBuilder(image.Options{})
		seen := 0
		for r, err := range log.Replay(metalog.Since(0)) {
			if err != nil {
				t.Fatal(err)
			}
			if r.Control != nil || isTransactionMarker(r.Record.Record) {
				b.Step(r)
				continue
			}

			paths := slices.Clone(b.Image().AffectedPaths(r.Record.Record))
			for i := range paths {
				paths[i] = strings.Clone(paths[i])
			}
			_, isNoOp := r.Record.Record.(*metadata.NoOpRecord)
			if len(paths) == 0 && !isNoOp {
				t.Errorf("%s: offset %d: %T has no path", node, r.Offset, r.Record.Record)
			}

			existedBefore := anyPathExists(b.Image(), paths)
			b.Step(r)
			seen++
			if len(paths) > 0 && !existedBefore && !anyPathExists(b.Image(), paths) && !isDeletion(r.Record.Record) {
				t.Errorf("%s: offset %d: %v does not exist", node, r.Offset, paths)
			}
		}
		if changes := image.Diff(b.Image(), load(t, log, image.End)); seen < 100 || len(changes) > 0 {
			t.Errorf("%s: got %d records and %d changes, want at least 100 and none", node, seen, len(changes))
		}
	}
}

// isTransactionMarker reports whether a record begins or ends a transaction.
func isTransactionMarker(rec metadata.Record) bool {
	switch rec.(type) {
	case *metadata.BeginTransactionRecord, *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		return true
	}
	return false
}

// isDeletion reports whether rec is a deletion, which may refer to a missing entry.
func isDeletion(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		return !r.Value.Valid
	case *metadata.ClientQuotaRecord:
		return r.Remove
	}
	return false
}

func anyPathExists(img *image.Image, paths []string) bool {
	root := img.Root()
	return slices.ContainsFunc(paths, func(p string) bool { return root.Find(p) != nil })
}

// TestTree checks that every leaf in the tree of a real cluster can be found by its path.
func TestTree(t *testing.T) {
	files := corpus.Load(t, corpusDir)
	for _, node := range corpusNodes(files) {
		t.Run(node, func(t *testing.T) {
			root := load(t, openLog(t, files, node), image.End).Root()
			leaves := 0
			for p, leaf := range leavesOf("/", root) {
				if again := root.Find(p); again == nil || len(again.Fields()) != len(leaf.Fields()) {
					t.Errorf("%s: Find(%q) = %v, want %v", node, p, again, leaf)
				}
				leaves++
			}
			if leaves < 5 {
				t.Errorf("%s: got %d leaves, want at least 5", node, leaves)
			}
		})
	}
}

func TestDiff(t *testing.T) {
	before := replay(foo, partition(1, 0, 1, 2), broker(1, 5))
	after := replay(foo, partition(1, 0, 1, 2), partition(1, 1, 2, 1),
		change(1, 0, func(r *metadata.PartitionChangeRecord) { r.Isr = []int32{1} }), broker(2, 6))
	var got []string
	for _, c := range image.Diff(before.Image(), after.Image()) {
		got = append(got, string(c.Operation)+" "+c.Path)
	}

	want := []string{
		"removed /brokers/1", "added /brokers/2", "changed /topics/byName/foo/0", "added /topics/byName/foo/1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got changes %q, want %q", got, want)
	}
	if changes := image.Diff(before.Image(), before.Image()); len(changes) != 0 {
		t.Errorf("Diff of an image with itself = %+v, want no changes", changes)
	}

	recreated := replay(&metadata.TopicRecord{Name: "foo", TopicId: uuid(2)}, partition(2, 0, 1, 2), broker(1, 5))
	changes := image.Diff(before.Image(), recreated.Image())
	if len(changes) != 1 || changes[0].Path != "/topics/byName/foo/id" {
		t.Errorf("recreated topic: got changes %+v, want only a changed ID", changes)
	}
}

// leavesOf returns the leaves at or below a node by their paths.
func leavesOf(path string, n *image.Node) map[string]*image.Node {
	if !n.IsDir() {
		return map[string]*image.Node{path: n}
	}

	all := map[string]*image.Node{}
	for _, name := range n.Names() {
		maps.Copy(all, leavesOf(image.Join(path, name), n.Child(name)))
	}
	return all
}
