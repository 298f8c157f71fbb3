package timeline

import (
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// snapshotCounter counts how often snapshots are opened.
type snapshotCounter struct {
	fs.FS
	opened int
}

func (c *snapshotCounter) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, ".checkpoint") {
		c.opened++
	}
	return c.FS.Open(name)
}

// Stat keeps [fs.Stat] from opening the file.
func (c *snapshotCounter) Stat(name string) (fs.FileInfo, error) { return fs.Stat(c.FS, name) }

// openBusyLog returns a log with two snapshots and more than maxRecentEvents degradations
// after each.
func openBusyLog(t *testing.T) (log *metalog.Log, counter *snapshotCounter, dir string) {
	t.Helper()
	dir = t.TempDir()
	options := simulate.Options{Size: 2 << 20, SegmentSize: 1 << 30, Seed: 1, Partitions: 5000}
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}
	counter = &snapshotCounter{FS: os.DirFS(dir)}
	log, err := metalog.OpenLog(counter, metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}
	return log, counter, dir
}

func TestLoadWithRecent(t *testing.T) {
	log, counter, _ := openBusyLog(t)
	if _, _, ok := LoadWithRecent(log); ok {
		t.Error("one replay was used although the recent events begin before the newest snapshot")
	}

	log.Snapshots = log.Snapshots[1:]
	counter.opened = 0
	state, recent, ok := LoadWithRecent(log)
	if !ok {
		t.Fatal("one replay was not enough for a log with one snapshot")
	}
	// The snapshot is opened once for its records and once for its timestamp.
	if counter.opened > 2 {
		t.Errorf("the snapshot was opened %d times, want at most 2", counter.opened)
	}

	wantState, err := image.Load(log, image.End, nil)
	if err != nil {
		t.Fatal(err)
	}
	if changes := image.Diff(wantState, state); len(changes) > 0 || state.Provenance != wantState.Provenance {
		t.Errorf("got the state at %+v, want %+v; differences: %v",
			state.Provenance, wantState.Provenance, changes)
	}
	wantRecent, err := ReadRecent(log, wantState.Provenance)
	if err != nil || !reflect.DeepEqual(recent, wantRecent) {
		t.Errorf("the recent changes differ from those of ReadRecent (error: %v)", err)
	}
}

func TestRecentKeepsTheNewestEvents(t *testing.T) {
	log, _, _ := openBusyLog(t)
	state, err := image.Load(log, image.End, nil)
	if err != nil {
		t.Fatal(err)
	}
	recent, err := ReadRecent(log, state.Provenance)
	if err != nil {
		t.Fatal(err)
	}

	line, err := Read([]*metalog.Log{log}, DefaultOptions())
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for event, err := range line.Events() {
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(degradationKinds, event.Kind) {
			want = append(want, event.Text)
		}
	}
	if len(want) <= maxRecentEvents || len(recent.Degradations) != maxRecentEvents {
		t.Fatalf("kept %d of %d degradations, want %d of a larger number",
			len(recent.Degradations), len(want), maxRecentEvents)
	}
	for i, text := range want[len(want)-maxRecentEvents:] {
		if got := recent.Degradations[i].Text; got != text {
			t.Fatalf("degradation %d: got %q, want %q", i, got, text)
		}
	}
}

func TestRecentSkipsACorruptSnapshot(t *testing.T) {
	log, _, dir := openBusyLog(t)
	state, err := image.Load(log, image.End, nil)
	if err != nil {
		t.Fatal(err)
	}

	// With this end, the recent events begin right after the newest snapshot.
	end := state.Provenance
	end.Offset = log.Snapshots[1].Offset + maxRecentRecords
	want, err := ReadRecent(log, end)
	if err != nil {
		t.Fatal(err)
	}

	if err := os.Truncate(dir+"/"+metalog.PartitionDir+"/"+log.Snapshots[1].Base, 1000); err != nil {
		t.Fatal(err)
	}
	got, err := ReadRecent(log, end)
	if err != nil || !reflect.DeepEqual(got.Degradations, want.Degradations) {
		t.Errorf("the degradations changed when the newest snapshot was truncated (error: %v)", err)
	}

	log.Snapshots = log.Snapshots[1:]
	if _, _, ok := LoadWithRecent(log); ok {
		t.Error("LoadWithRecent returned a state from a truncated snapshot")
	}
}
