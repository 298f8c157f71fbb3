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

const (
	mib = 1 << 20

	parallelCores = 4 // GOMAXPROCS for a parallel replay
)

// replayResult holds two consecutive states of a log, and all faults that were reported.
type replayResult struct {
	images  []*image.Image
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
	const offsetInsideLog = 200_000
	for _, end := range []int64{offsetInsideLog, image.End} {
		img, err := states.Before(end)
		if err != nil {
			t.Fatal(err)
		}
		result.images = append(result.images, img)
	}
	return result
}

// compareReplays checks that a parallel replay of log gives the same states and reports as
// a sequential one. It returns the reports.
func compareReplays(t *testing.T, log *metalog.Log) []string {
	t.Helper()
	want := replayOnCores(t, log, 1)
	got := replayOnCores(t, log, parallelCores)
	for i := range want.images {
		checkSameState(t, fmt.Sprintf("state %d", i), got.images[i], want.images[i])
	}
	if !slices.Equal(got.reports, want.reports) {
		t.Errorf("the reports differ: got %d in parallel, want the same %d as in sequence",
			len(got.reports), len(want.reports))
	}
	return want.reports
}

// TestReplayOnSeveralCores compares a parallel replay with a sequential one, first for a
// valid log and then after corrupting that log.
func TestReplayOnSeveralCores(t *testing.T) {
	// The log must be long enough to be replayed in parallel. It has two segments.
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 20 * mib, SegmentSize: 18 * mib, Seed: 2}); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}
	if reports := compareReplays(t, log); len(reports) > 0 {
		t.Errorf("valid log: got reports %q, want none", reports)
	}

	// Zero 100 bytes in the first segment.
	f, err := os.OpenFile(filepath.Join(dir, metalog.PartitionDir, log.Segments[0].Base), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(make([]byte, 100), 2*mib); err != nil {
		t.Fatal(err)
	}
	if reports := compareReplays(t, log); len(reports) == 0 {
		t.Error("corrupt log: got no reports, want at least one")
	}
}

// TestReplayWhileTheLogGrows checks that a parallel replay yields the state at a single
// offset while a node appends to the log.
func TestReplayWhileTheLogGrows(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 24 * mib, SegmentSize: 1024 * mib, Seed: 3}); err != nil {
		t.Fatal(err)
	}

	name := filepath.Join(dir, metalog.PartitionDir, metalog.SegmentName(0))
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	// Cut off the end of the segment, and append it again during the replay.
	const initialSize = 17 * mib // long enough to be replayed in parallel
	if err := os.Truncate(name, initialSize); err != nil {
		t.Fatal(err)
	}

	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error)
	go func() { done <- appendInPages(name, data[initialSize:]) }()

	previous := runtime.GOMAXPROCS(parallelCores)
	defer runtime.GOMAXPROCS(previous)
	got, loadErr := image.Load(log, image.End, nil)
	appendErr := <-done
	if err := errors.Join(loadErr, appendErr); err != nil {
		t.Fatal(err)
	}

	// Replay sequentially up to the offset that the parallel replay reached.
	runtime.GOMAXPROCS(1)
	want, err := image.Load(log, got.Provenance.Offset+1, nil)
	if err != nil {
		t.Fatal(err)
	}
	checkSameState(t, "growing log", got, want)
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
