package image_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// replayResult holds two consecutive states of a log, and all faults that were reported.
type replayResult struct {
	images  [2]*image.Image
	reports []string
}

func replayOnCores(t *testing.T, log *metalog.Log, cores int) (s replayResult) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
	opts := image.Options{Release: release.Newest()}
	opts.OnProblem = func(p image.Problem) { s.reports = append(s.reports, fmt.Sprint(&p)) }
	opts.Damaged = func(d *metalog.Damage) { s.reports = append(s.reports, fmt.Sprint(d)) }
	states := image.States{Log: log, Options: opts}
	for i, end := range []int64{200_000, image.End} {
		img, err := states.Before(end)
		if err != nil {
			t.Fatal(err)
		}
		s.images[i] = img
	}
	return s
}

// TestReplayOnSeveralCores checks that a parallel replay gives the same states and
// reports as a sequential one, for a valid and for a corrupt log.
func TestReplayOnSeveralCores(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 20 << 20, SegmentSize: 18 << 20, Seed: 2}); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	check := func(state string, wantReports bool) {
		one := replayOnCores(t, log, 1)
		four := replayOnCores(t, log, 4)
		for i := range one.images {
			a := one.images[i]
			b := four.images[i]
			if changes := image.Diff(a, b); len(changes) > 0 || a.Provenance != b.Provenance {
				t.Errorf("%s log, state %d: got %d differences, want none; provenances %+v and %+v",
					state, i, len(changes), a.Provenance, b.Provenance)
			}
		}
		if !reflect.DeepEqual(one.reports, four.reports) || (len(one.reports) > 0) != wantReports {
			t.Errorf("%s log: got %d reports on one core and %d on four, want equal reports (any: %t)",
				state, len(one.reports), len(four.reports), wantReports)
		}
	}

	check("valid", false)
	f, err := os.OpenFile(filepath.Join(dir, metalog.PartitionDir, log.Segments[0].Base), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(make([]byte, 100), 2<<20); err != nil {
		t.Fatal(err)
	}
	check("damaged", true)
}

// TestReplayWhileTheLogGrows checks that a parallel replay yields the state at a single
// offset while a node appends to the log.
func TestReplayWhileTheLogGrows(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 24 << 20, SegmentSize: 1 << 30, Seed: 3}); err != nil {
		t.Fatal(err)
	}

	name := filepath.Join(dir, metalog.PartitionDir, metalog.SegmentName(0))
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, 17<<20); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error)
	go func() {
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
		for at := 17 << 20; at < len(data) && err == nil; at += 4096 {
			_, err = f.Write(data[at:min(at+4096, len(data))])
		}
		done <- errors.Join(err, f.Close())
	}()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	img, err := image.Load(log, image.End, nil)
	if err := errors.Join(err, <-done); err != nil {
		t.Fatal(err)
	}
	runtime.GOMAXPROCS(1)
	alone, err := image.Load(log, img.Provenance.Offset+1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if changes := image.Diff(alone, img); len(changes) > 0 || alone.Provenance != img.Provenance {
		t.Errorf("got %d differences, want none; provenances %+v and %+v",
			len(changes), alone.Provenance, img.Provenance)
	}
}
