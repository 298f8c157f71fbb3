package collect

import (
	"errors"
	"io/fs"
	"math"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// newSpillExample returns a directory whose first replica has no zero fields.
func newSpillExample(path string) *Directory {
	return &Directory{Path: path, Contents: Observe(&Contents{
		Replicas: []*Replica{
			{
				Name: path + "-7", Topic: path, Partition: 7, TopicID: clusterid.ID{0: 1, 15: 2},
				EndOffset: math.MaxInt64, FirstSegmentOffset: 40, LacksEpochFile: true, HasEmptyEpochFile: true,
				TrailingGap: 3, HasRecords: true, HasNoSegment: true, HasNoIndex: true,
				LastBatchEpoch: -1, LatestEpoch: math.MaxInt32, UntrimmedSegment: "00000000000000000005",
				Bytes: 1 << 40, OldestTime: 1795000000000,
				Epochs: []metalog.EpochStart{{Epoch: 1, Offset: 5}, {Epoch: 4, Offset: 9}},
			},
			{Name: "t-0", Topic: "t"},
			{Name: "t-1", Topic: "t", Partition: 1, HasNoIndex: true},
		},
		Checkpoints:        map[string]Checkpoint{"t-0": {RecoveryPoint: 1, HighWatermark: 2}, "gone-0": {}},
		ForeignDirectories: []string{"backup"},
	})}
}

// A field that is added later must be set in the example, so that the round trip covers it.
func TestSpillExampleSetsEveryField(t *testing.T) {
	contents := newSpillExample("a").Contents.Value
	replica := contents.Replicas[0]
	examples := []any{*replica, replica.Epochs[0], contents.Checkpoints["t-0"]}
	for _, example := range examples {
		for field, value := range reflect.ValueOf(example).Fields() {
			if value.IsZero() {
				t.Errorf("%T.%s is zero; set it in the example, and make Spill store it", example, field.Name)
			}
		}
	}
}

func TestLoadRestoresSpilledDirectories(t *testing.T) {
	spool := inputfs.NewSpool(t.TempDir())
	defer spool.Close()

	dirs := []*Directory{newSpillExample("a"), newSpillExample("longer")}
	for _, dir := range dirs {
		if err := dir.Spill(spool); err != nil {
			t.Fatal(err)
		}
	}

	for _, dir := range dirs {
		loaded, err := dir.Load()
		if err != nil {
			t.Fatal(err)
		}
		if want := newSpillExample(dir.Path); !reflect.DeepEqual(loaded, want) {
			t.Errorf("Load(%s) = %+v, want %+v", dir.Path, loaded.Contents.Value, want.Contents.Value)
		}

		spilled := dir.Contents.Value
		if spilled.Replicas != nil {
			t.Errorf("spilled directory %s keeps the replicas %v, want nil", dir.Path, spilled.Replicas)
		}
		if spilled.Checkpoints != nil {
			t.Errorf("spilled directory %s keeps the checkpoints %v, want nil", dir.Path, spilled.Checkpoints)
		}
		want := len(loaded.Contents.Value.Replicas)
		if got := spilled.ReplicaCount(); got != want {
			t.Errorf("ReplicaCount() of spilled directory %s = %d, want %d", dir.Path, got, want)
		}
	}
}

// A directory that cannot be loaded must not look empty.
func TestLoadFailsAfterSpoolIsClosed(t *testing.T) {
	spool := inputfs.NewSpool(t.TempDir())
	dir := newSpillExample("a")
	if err := dir.Spill(spool); err != nil {
		t.Fatal(err)
	}

	if err := spool.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := dir.Load(); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("Load() from a closed spool = %v, want %v", err, fs.ErrClosed)
	}
}
