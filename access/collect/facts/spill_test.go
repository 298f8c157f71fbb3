package facts

import (
	"errors"
	"io/fs"
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

func newSpillExample(path string) *Directory {
	return &Directory{Path: path, Contents: Observe(&Contents{
		Replicas:           NewReplicaList(append(exampleReplicas(), Replica{Name: path + "-0"})...),
		ForeignDirectories: []string{"backup"},
	})}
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
		if spilled.Replicas.packed != nil {
			t.Errorf("spilled directory %s keeps the replicas %v, want none", dir.Path, spilled.Replicas)
		}
		if got, want := spilled.Summary(), loaded.Contents.Value.Summary(); got != want {
			t.Errorf("Summary() of spilled directory %s = %+v, want %+v", dir.Path, got, want)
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
