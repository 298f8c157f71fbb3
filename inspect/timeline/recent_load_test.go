package timeline

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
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

// A busyLog is a simulated log with two snapshots and many ISR changes after each.
type busyLog struct {
	log     *metalog.Log
	dir     string           // the log directory on disk
	counter *snapshotCounter // the file system from which log is read
}

// openBusyLog generates a busyLog in a temporary directory.
func openBusyLog(t *testing.T) busyLog {
	t.Helper()
	const neverRoll = 1 << 30 // a segment size that keeps all records in one file
	dir := t.TempDir()
	options := simulate.Options{Size: 2 << 20, SegmentSize: neverRoll, Seed: 1, Partitions: 5000}
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}

	counter := &snapshotCounter{FS: os.DirFS(dir)}
	log, err := metalog.OpenLog(counter, metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}
	return busyLog{log: log, dir: dir, counter: counter}
}

// loadState returns the state at the end of log.
func loadState(t *testing.T, log *metalog.Log) *image.Image {
	t.Helper()
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		t.Fatalf("image.Load: %v", err)
	}
	return state
}

// mustReadRecent returns the result of [ReadRecent], which must succeed.
func mustReadRecent(t *testing.T, log *metalog.Log, end image.Provenance) *Recent {
	t.Helper()
	recent, err := ReadRecent(log, end)
	if err != nil {
		t.Fatalf("ReadRecent: %v", err)
	}
	return recent
}

func TestRecentDoesNotValidateTheSnapshot(t *testing.T) {
	busy := openBusyLog(t)
	log := busy.log
	log.Snapshots = log.Snapshots[1:] // hide the older snapshot
	end := loadState(t, log).Provenance
	busy.counter.opened = 0

	// The snapshot is opened for its records, its timestamp and the topic names of the early records.
	mustReadRecent(t, log, end)
	if got := busy.counter.opened; got > 3 {
		t.Errorf("the snapshot was opened %d times, want at most 3", got)
	}
}

func TestRecentSkipsACorruptSnapshot(t *testing.T) {
	busy := openBusyLog(t)
	log := busy.log
	newestSnapshot := log.Snapshots[len(log.Snapshots)-1]

	// With this end, the recent events begin right after the newest snapshot.
	end := loadState(t, log).Provenance
	end.Offset = newestSnapshot.Offset + recentRecords
	end.Timestamp += 2 * FaultPeriod.Milliseconds()
	want := mustReadRecent(t, log, end).Interruptions

	// ReadRecent must fall back to the older snapshot and return the same events.
	const truncatedSize = 1000
	snapshotPath := filepath.Join(busy.dir, metalog.PartitionDir, newestSnapshot.Base)
	if err := os.Truncate(snapshotPath, truncatedSize); err != nil {
		t.Fatal(err)
	}
	if got := mustReadRecent(t, log, end).Interruptions; !reflect.DeepEqual(got, want) {
		t.Errorf("interruptions after truncating the newest snapshot = %+v, want %+v", got, want)
	}
}

// TestRecentReadsOnlyTheLastEarlyRecords reads a log whose only snapshot is in the middle of its segment.
func TestRecentReadsOnlyTheLastEarlyRecords(t *testing.T) {
	log := openBusyLog(t).log
	log.Snapshots = log.Snapshots[1:]
	from := (log.FirstOffset() + log.Snapshots[0].Offset) / 2

	timeline, err := Read([]*metalog.Log{log}, recentOptions(from))
	if err != nil {
		t.Fatal(err)
	}
	if got := timeline.parts[0].span.From; got != from {
		t.Errorf("the replay starts at offset %d, want %d", got, from)
	}

	firstOffset := int64(endOfLog)
	for event, err := range timeline.undescribedEvents() {
		if err != nil {
			t.Fatal(err)
		}
		firstOffset = min(firstOffset, event.Offset)
	}
	if firstOffset < from || firstOffset >= log.Snapshots[0].Offset || timeline.Damaged {
		t.Errorf("the first event is at offset %d (damaged: %v), want one from %d to the snapshot at %d",
			firstOffset, timeline.Damaged, from, log.Snapshots[0].Offset)
	}
}
