package image_test

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const mib = 1 << 20

// TestReplayWhileTheLogGrows checks that a replay yields the state at a single
// offset while a node appends to the log.
func TestReplayWhileTheLogGrows(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 4 * mib, SegmentSize: 1024 * mib, Seed: 3}); err != nil {
		t.Fatal(err)
	}

	name := filepath.Join(dir, metalog.PartitionDir, metalog.SegmentName(0))
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	// Cut off the end of the segment, and append it again during the replay.
	const initialSize = 2 * mib
	if err := os.Truncate(name, initialSize); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error)
	go func() { done <- appendInPages(name, data[initialSize:]) }()

	got, loadErr := image.Load(log, image.End)
	appendErr := <-done
	if err := errors.Join(loadErr, appendErr); err != nil {
		t.Fatal(err)
	}

	// Replay the complete file up to the offset that the first replay reached.
	want, err := image.Load(log, got.Provenance.Offset+1)
	if err != nil {
		t.Fatal(err)
	}
	checkSameState(t, "growing log", got, want)
}

// TestLoadAndDamage checks which damage makes Load fail, and that LoadSkippingDamage returns it.
func TestLoadAndDamage(t *testing.T) {
	const epoch = 1
	topic := func(name string) *metadata.TopicRecord {
		return &metadata.TopicRecord{Name: name, TopicId: metadata.UUID{name[0]}}
	}
	intact := lab.NewNode(1).Append(epoch, topic("a")).Append(epoch, topic("b"))
	corrupt := intact.Clone(1).FlipBit(1).Append(epoch, topic("c"))

	files := intact.Clone(1).SetQuorumState(epoch, 1, 1).Files()
	dir := path.Join(intact.Dir(), metalog.PartitionDir)
	segment := files[path.Join(dir, metalog.SegmentName(0))]
	segment.Data = segment.Data[:len(segment.Data)-1]
	unfinished, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		t.Fatal(err)
	}

	tests := []struct {
		name       string
		log        *metalog.Log
		end        int64
		wantTopics []string
		wantDamage int
		loadFails  bool
	}{
		{name: "intact", log: intact.Log(t), end: image.End, wantTopics: []string{"a", "b"}},
		{name: "unfinished write", log: unfinished, end: image.End, wantTopics: []string{"a"}, wantDamage: 1},
		{
			name: "corrupt batch", log: corrupt.Log(t), end: image.End,
			wantTopics: []string{"a", "c"}, wantDamage: 1, loadFails: true,
		},
		{name: "corrupt batch after the end", log: corrupt.Log(t), end: 1, wantTopics: []string{"a"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			skipped, damage, err := image.LoadSkippingDamage(test.log, test.end)
			if err != nil {
				t.Fatal(err)
			}
			if got := skipped.Topics.Names(); !slices.Equal(got, test.wantTopics) || len(damage) != test.wantDamage {
				t.Errorf("LoadSkippingDamage() has topics %q and damage %v, want %q and %d damaged parts",
					got, damage, test.wantTopics, test.wantDamage)
			}

			img, err := image.Load(test.log, test.end)
			if test.loadFails {
				if _, isDamage := errors.AsType[*metalog.Damage](err); !isDamage || img != nil {
					t.Errorf("Load() = %v, %v; want nil and a *metalog.Damage", img, err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			checkSameState(t, "Load", img, skipped)
		})
	}
}

// appendInPages appends data to the named file in writes of 4 KiB.
func appendInPages(name string, data []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}

	for page := range slices.Chunk(data, 4096) {
		if _, err := f.Write(page); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return f.Close()
}
