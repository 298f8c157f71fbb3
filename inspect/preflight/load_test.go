package preflight_test

import (
	"io/fs"
	"reflect"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// assertCheckAndLoadAgrees checks that CheckAndLoad returns want, which is the result of
// Check, and that any state it returns equals that of image.Load.
func assertCheckAndLoadAgrees(t *testing.T, log *metalog.Log, opts preflight.Options, want *preflight.Report) {
	t.Helper()
	got, state, err := preflight.CheckAndLoad(log, opts)
	if err != nil {
		t.Fatal(err)
	}
	if got.Text() != want.Text() {
		t.Errorf("report of CheckAndLoad:\n%s\nwant:\n%s", got.Text(), want.Text())
	}
	if got.Reads != want.Reads {
		t.Errorf("Reads of CheckAndLoad = %+v, want %+v", got.Reads, want.Reads)
	}
	if state == nil {
		return
	}

	wantState, err := image.Load(log, image.End, func(damage *metalog.Damage) {
		t.Errorf("CheckAndLoad returned a state despite %v", damage)
	})
	if err != nil {
		t.Fatal(err)
	}
	if changes := image.Diff(wantState, state); len(changes) > 0 {
		t.Errorf("the state of CheckAndLoad differs from that of image.Load: %+v", changes)
	}
	if !reflect.DeepEqual(state.Provenance, wantState.Provenance) {
		t.Errorf("Provenance = %+v, want %+v", state.Provenance, wantState.Provenance)
	}
}

// segmentCounter counts how often the segment is opened.
type segmentCounter struct {
	fstest.MapFS
	opened int
}

func (c *segmentCounter) Open(name string) (fs.File, error) {
	if name == segment {
		c.opened++
	}
	return c.MapFS.Open(name)
}

func TestCheckAndLoadReadsTheLogOnce(t *testing.T) {
	fsys := &segmentCounter{MapFS: newDirectory(nil, batch(1, metadataVersion(20)))}
	log, err := metalog.OpenLog(fsys, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	fsys.opened = 0 // count only what CheckAndLoad opens

	// Passing Verified prevents a separate read of the segment for verification.
	opts := preflight.Options{Release: release.Newest(), Verified: &verify.Report{Valid: true}}
	_, state, err := preflight.CheckAndLoad(log, opts)
	if err != nil {
		t.Fatal(err)
	}
	if state == nil {
		t.Fatal("CheckAndLoad returned no state for a valid log")
	}
	if fsys.opened != 1 {
		t.Errorf("the segment was opened %d times, want 1", fsys.opened)
	}
}
