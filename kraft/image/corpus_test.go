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

const archives = "../../testdata/corpus"

// openLog opens the log of a node of the corpus.
func openLog(t testing.TB, files fs.FS, node string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(files, path.Join(node, metalog.PartitionDir), node)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func load(t testing.TB, log *metalog.Log, end int64) *image.Image {
	t.Helper()
	img, err := image.Load(log, end, func(d *metalog.Damage) { t.Error(d) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// nodes are the directories with metadata logs, without those of damaged files.
func nodes(files fs.FS) []string {
	var found []string
	_ = fs.WalkDir(files, ".", func(p string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == metalog.PartitionDir && !strings.HasPrefix(p, "damage") {
			found = append(found, path.Dir(p))
		}
		return err
	})
	return found
}

// orphan is a setting that the snapshots of one broker of the corpus keep though its topic is gone: a broker that loads creation,
// setting and removal of a topic at once forgets to remove the setting (ConfigurationsDelta.replay(RemoveTopicRecord) looks only
// at what was there before). A node that replays the log slowly has another state.
const orphan = "/configs/topic/topic-0107/retention.ms"

// Logs of real clusters fit together: no record of theirs is out of place, and every snapshot is what the log leads to, but for
// that bug of Kafka.
func TestRealLogsAreValid(t *testing.T) {
	files := corpus.Load(t, archives)
	compared, orphans := 0, 0
	for _, node := range nodes(files) {
		log := openLog(t, files, node)
		opts := image.Options{Release: release.Newest()}
		opts.OnProblem = func(p image.Problem) {
			if p.Kind == image.SnapshotDiffers && p.Path == orphan && strings.HasSuffix(node, "/broker2") {
				orphans++
				return
			}
			t.Errorf("%s: %v %s", node, &p, p.Path)
		}
		_, checked, err := image.CheckSnapshots(log, opts)
		if err != nil {
			t.Fatal(err)
		}
		if len(checked) != len(log.Snapshots) {
			t.Errorf("%s: %d of %d snapshots", node, len(checked), len(log.Snapshots))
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
		t.Errorf("%d snapshots were compared, %d have the orphan", compared, orphans)
	}
}

// The state at an offset is that of a replay that stops there, wherever it begins.
func TestStateAtAnOffset(t *testing.T) {
	files := corpus.Load(t, archives, "snapshots")
	log := openLog(t, files, "snapshots/4.3.1/node1")
	first := log.Snapshots[0].Offset
	for _, snapshot := range log.Snapshots[1:] {
		end := snapshot.Offset + 3
		with := load(t, log, end)
		without := *log
		without.Snapshots = slices.DeleteFunc(slices.Clone(log.Snapshots), func(n metalog.Name) bool { return n.Offset > first })
		if changes := image.Diff(load(t, &without, end), with); len(changes) > 0 && changes[0].Path != "/quorum" {
			t.Errorf("at %d: %d changes, %s first", end, len(changes), changes[0].Path)
		}
		if with.Provenance.Offset != end-1 {
			t.Errorf("at %d: provenance %+v", end, with.Provenance)
		}
	}
}

// A state that goes on from one before is that of a replay of its own, and the one before stays as it was.
func TestStatesGoOn(t *testing.T) {
	files := corpus.Load(t, archives)
	for _, node := range nodes(files) {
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
			ends, images = append(ends, end), append(images, img)
		}
		for i, end := range ends {
			alone, err := image.Load(log, end, nil)
			if err != nil {
				t.Fatal(err)
			}
			alone.Leader = images[i].Leader // a snapshot does not have it
			if changes := image.Diff(alone, images[i]); len(changes) > 0 || alone.Provenance != images[i].Provenance {
				t.Errorf("%s before %d: %d changes, %+v and %+v", node, end, len(changes), alone.Provenance, images[i].Provenance)
			}
		}
	}
}

func TestEndAt(t *testing.T) {
	files := corpus.Load(t, archives, "quorum-3c2b")
	log := openLog(t, files, "quorum-3c2b/4.3.1/controller1")
	for _, want := range []int64{40, 200, 333} {
		img := load(t, log, want)
		end, err := log.EndAt(img.Provenance.Timestamp)
		if err != nil || end < want {
			t.Errorf("offset %d: end at its time is %d, %v", want, end, err)
		}
		if later := load(t, log, end); later.Provenance.Timestamp != img.Provenance.Timestamp {
			t.Errorf("offset %d: time %d, want %d", want, later.Provenance.Timestamp, img.Provenance.Timestamp)
		}
	}
	if _, err := log.EndAt(0); err == nil {
		t.Error("1970 is before the log")
	}
	if end, err := log.EndAt(1 << 50); err != nil || end != image.End {
		t.Errorf("the far future: %d, %v", end, err)
	}
}

// Every path that a record is about exists before it or after it.
func TestTouches(t *testing.T) {
	files := corpus.Load(t, archives, "combined-1node", "quorum-3c2b")
	for _, node := range []string{"combined-1node/4.3.1/node1", "quorum-3c2b/4.3.1/controller1"} {
		log := openLog(t, files, node)
		b := image.NewBuilder(image.Options{})
		seen := 0
		for r, err := range log.Replay(metalog.Since(0)) {
			if err != nil {
				t.Fatal(err)
			}
			if r.Control != nil || transactional(r.Record.Record) {
				b.Step(r)
				continue
			}
			paths := slices.Clone(b.Image().Touches(r.Record.Record))
			for i := range paths {
				paths[i] = strings.Clone(paths[i])
			}
			_, none := r.Record.Record.(*metadata.NoOpRecord)
			if len(paths) == 0 && !none {
				t.Errorf("%s: offset %d: %T has no path", node, r.Offset, r.Record.Record)
			}
			there := exists(b.Image(), paths)
			b.Step(r)
			seen++
			if len(paths) > 0 && !there && !exists(b.Image(), paths) && !deletes(r.Record.Record) {
				t.Errorf("%s: offset %d: %v does not exist", node, r.Offset, paths)
			}
		}
		if changes := image.Diff(b.Image(), load(t, log, image.End)); seen < 100 || len(changes) > 0 {
			t.Errorf("%s: %d records, %d changes", node, seen, len(changes))
		}
	}
}

// transactional reports whether a record begins or ends a transaction.
func transactional(rec metadata.Record) bool {
	switch rec.(type) {
	case *metadata.BeginTransactionRecord, *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
		return true
	}
	return false
}

// deletes reports whether a record may remove what is not there, without a fault.
func deletes(rec metadata.Record) bool {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		return !r.Value.Valid
	case *metadata.ClientQuotaRecord:
		return r.Remove
	}
	return false
}

func exists(img *image.Image, paths []string) bool {
	root := img.Root()
	return slices.ContainsFunc(paths, func(p string) bool { return root.Find(p) != nil })
}

// The tree of a real cluster can be walked through, and every name in it leads somewhere.
func TestTree(t *testing.T) {
	files := corpus.Load(t, archives)
	for _, node := range nodes(files) {
		root := load(t, openLog(t, files, node), image.End).Root()
		leaves := 0
		for p, leaf := range leavesOf("/", root) {
			if again := root.Find(p); again == nil || len(again.Fields()) != len(leaf.Fields()) {
				t.Errorf("%s: %s is not found again", node, p)
			}
			leaves++
		}
		if leaves < 5 {
			t.Errorf("%s: %d leaves", node, leaves)
		}
	}
}

func TestDiff(t *testing.T) {
	p := newPlayer(image.Options{Release: release.Newest()}).play(foo, partition(1, 0, 1, 2), broker(1, 5))
	q := newPlayer(image.Options{Release: release.Newest()}).play(foo, partition(1, 0, 1, 2), partition(1, 1, 2, 1),
		change(1, 0, func(r *metadata.PartitionChangeRecord) { r.Isr = []int32{1} }), broker(2, 6))
	var got []string
	for _, c := range image.Diff(p.Image(), q.Image()) {
		got = append(got, string(c.Operation)+" "+c.Path)
	}
	want := []string{"removed /brokers/1", "added /brokers/2", "changed /topics/byName/foo/0", "added /topics/byName/foo/1"}
	if !slices.Equal(got, want) {
		t.Error(got)
	}
	if len(image.Diff(p.Image(), p.Image())) != 0 {
		t.Error("an image differs from itself")
	}
	again := newPlayer(image.Options{Release: release.Newest()}).play(&metadata.TopicRecord{Name: "foo", TopicId: uuid(2)}, partition(2, 0, 1, 2), broker(1, 5))
	if changes := image.Diff(p.Image(), again.Image()); len(changes) != 1 || changes[0].Path != "/topics/byName/foo/id" {
		t.Errorf("%+v", changes)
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
