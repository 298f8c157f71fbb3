package copies_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestOldLogName(t *testing.T) {
	for level, want := range map[int16]string{
		0:                      "__cluster_metadata-0.old-stray-future",
		release.LevelStray - 1: "__cluster_metadata-0.old-stray-future",
		release.LevelStray:     "__cluster_metadata-0.old-stray",
	} {
		if got := copies.OldLogName("old", level); got != want {
			t.Errorf("OldLogName at level %d = %q, want %q", level, got, want)
		}
	}
}

func TestMoveAsideCommandKeepsEarlierCopies(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command needs a POSIX shell")
	}
	const firstTime, secondTime = "20260131T120000Z", "20260131T120001Z"
	logDir := filepath.Join(t.TempDir(), "it's a $dir")
	command := copies.MoveAsideCommand(logDir, release.LevelStray).String()

	// moveAt creates a log with one file, and runs the command at the given time.
	moveAt := func(now, file string) error {
		if err := os.CopyFS(logDir, fstest.MapFS{metalog.PartitionDir + "/" + file: {}}); err != nil {
			t.Fatal(err)
		}
		return exec.Command("sh", "-c", "date() { echo "+now+"; }; "+command).Run()
	}
	if err := moveAt(firstTime, "a"); err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	if err := moveAt(secondTime, "b"); err != nil {
		t.Fatalf("%s: %v", command, err)
	}

	first := filepath.Join(logDir, copies.OldLogName(firstTime, release.LevelStray))
	second := filepath.Join(logDir, copies.OldLogName(secondTime, release.LevelStray))
	want := []string{filepath.Join(first, "a"), filepath.Join(second, "b")}
	if got, err := filepath.Glob(filepath.Join(logDir, "*", "*")); err != nil || !slices.Equal(got, want) {
		t.Errorf("the files are %q (error: %v), want %q", got, err, want)
	}
}

// A log that was moved aside must not count as a copy before the node has fetched a new log.
func TestFindSkipsLogThatWasMovedAside(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command needs a POSIX shell")
	}
	logDir := t.TempDir()
	files := fstest.MapFS{
		"meta.properties": {},
		metalog.PartitionDir + "/" + metalog.SegmentName(0):     {},
		metalog.PartitionDir + "/" + metalog.SnapshotName(0, 0): {},
	}
	if err := os.CopyFS(logDir, files); err != nil {
		t.Fatal(err)
	}
	command := copies.MoveAsideCommand(logDir, release.LevelStray).String()
	if output, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command, err, output)
	}

	found, err := metalog.Find(os.DirFS(logDir), ".", "data")
	got := sliceutil.Map(found, func(dir metalog.LogDir) string { return dir.Path })
	if want := []string{"data"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("Find = %q, %v; want %q", got, err, want)
	}
}
