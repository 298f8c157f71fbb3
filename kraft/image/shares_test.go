package image_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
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

// replayOnCores replays log with GOMAXPROCS set to cores.
func replayOnCores(t *testing.T, log *metalog.Log, cores int) replayResult {
	t.Helper()
	previous := runtime.GOMAXPROCS(cores)
	defer runtime.GOMAXPROCS(previous)

	var result replayResult
	opts := image.Options{Release: release.Newest()}
	opts.OnProblem = func(p image.Problem) { result.reports = append(result.reports, fmt.Sprint(&p)) }
	opts.Damaged = func(d *metalog.Damage) { result.reports = append(result.reports, fmt.Sprint(d)) }

	states := image.States{Log: log, Options: opts}
	for i, end := range []int64{200_000, image.End} {
		img, err := states.Before(end)
		if err != nil {
			t.Fatal(err)
		}
		result.images[i] = img
	}
	return result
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
		sequential := replayOnCores(t, log, 1)
		parallel := replayOnCores(t, log, 4)
		for i := range sequential.images {
			a := sequential.images[i]
			b := parallel.images[i]
			if changes := image.Diff(a, b); len(changes) > 0 || a.Provenance != b.Provenance {
				t.Errorf("%s log, state %d: got %d differences, want none; provenances %+v and %+v",
					state, i, len(changes), a.Provenance, b.Provenance)
			}
		}

		hasReports := len(sequential.reports) > 0
		if !slices.Equal(sequential.reports, parallel.reports) || hasReports != wantReports {
			t.Errorf("%s log: got %d reports on one core and %d on four, want equal reports (any: %t)",
				state, len(sequential.reports), len(parallel.reports), wantReports)
		}
	}

	check("valid", false)

	// Zero 100 bytes in the first segment.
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

	// Cut off the end of the segment, and append it again during the replay.
	const initialSize = 17 << 20
	if err := os.Truncate(name, initialSize); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error)
	go func() { done <- appendInPages(name, data[initialSize:]) }()

	previous := runtime.GOMAXPROCS(4)
	defer runtime.GOMAXPROCS(previous)
	img, err := image.Load(log, image.End, nil)
	if err := errors.Join(err, <-done); err != nil {
		t.Fatal(err)
	}

	runtime.GOMAXPROCS(1)
	want, err := image.Load(log, img.Provenance.Offset+1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if changes := image.Diff(want, img); len(changes) > 0 || want.Provenance != img.Provenance {
		t.Errorf("got %d differences, want none; provenances %+v and %+v",
			len(changes), want.Provenance, img.Provenance)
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
