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

// compareWithSinglePass fails unless CheckAndLoad agrees with Check and with image.Load.
func compareWithSinglePass(t *testing.T, log *metalog.Log, opts preflight.Options, want *preflight.Report) {
	t.Helper()
	got, state, err := preflight.CheckAndLoad(log, opts)
	if err != nil {
		t.Fatal(err)
	}
	if got.Text() != want.Text() || got.Reads != want.Reads {
		t.Errorf("CheckAndLoad reports %+v\n%s\nwant %+v\n%s", got.Reads, got.Text(), want.Reads, want.Text())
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
	changes := image.Diff(wantState, state)
	if len(changes) > 0 || !reflect.DeepEqual(state.Provenance, wantState.Provenance) {
		t.Errorf("state at %+v differs from image.Load at %+v: %+v", state.Provenance, wantState.Provenance, changes)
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
	files := &segmentCounter{MapFS: newDirectory(nil, batch(1, metadataVersion(20)))}
	log, err := metalog.OpenLog(files, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	files.opened = 0
	opts := preflight.Options{Release: release.Newest(), Verified: &verify.Report{Valid: true}}
	_, state, err := preflight.CheckAndLoad(log, opts)
	if err != nil || state == nil {
		t.Fatalf("CheckAndLoad returned state %v and error %v, want a state", state, err)
	}
	if files.opened != 1 {
		t.Errorf("the segment was opened %d times, want 1", files.opened)
	}
}
