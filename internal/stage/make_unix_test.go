//go:build unix

package stage_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// The tests in this file run Make on the real file system. File locks belong to a process, so
// some of them start the test binary again as a child, with one of these variables set.
const (
	formatDirsEnv = "FORMAT_DIRS" // format these directories once standard input is closed
	formatTagEnv  = "FORMAT_TAG"  // the tag for the files of formatDirsEnv
	holdLockEnv   = "FORMAT_HOLD" // lock this file, as Kafka does, until standard input is closed
)

const lockHeldMessage = "holding the lock\n"

func TestMain(m *testing.M) {
	switch {
	case os.Getenv(formatDirsEnv) != "":
		waitForStdinToClose()
		work := formatDirs(filepath.SplitList(os.Getenv(formatDirsEnv)), os.Getenv(formatTagEnv))
		fmt.Print(describeOutcome(stage.Make(context.Background(), fsx.OS{}, work...)))
	case os.Getenv(holdLockEnv) != "":
		if err := holdKafkaLock(os.Getenv(holdLockEnv)); err != nil {
			fmt.Println(err)
		}
	default:
		m.Run()
	}
}

// waitForStdinToClose blocks until the parent closes standard input. A read error also ends
// the wait.
func waitForStdinToClose() { _, _ = io.Copy(io.Discard, os.Stdin) }

// holdKafkaLock takes the lock of a running Kafka node, prints lockHeldMessage, and keeps the
// lock until standard input is closed.
func holdKafkaLock(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer file.Close()

	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	if err := syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &lock); err != nil {
		return err
	}
	fmt.Print(lockHeldMessage)
	waitForStdinToClose()
	return nil
}

// newChild prepares a child process with additional variables, and returns its standard input.
func newChild(t *testing.T, env ...string) (*exec.Cmd, io.Closer) {
	t.Helper()
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), env...)
	stdin, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	return child, stdin
}

// formatDirs returns the work to format dirs, of which the first is the metadata directory.
func formatDirs(dirs []string, tag string) []stage.Work {
	work := []stage.Work{formatMetadataDir(dirs[0], tag)}
	for _, dir := range dirs[1:] {
		work = append(work, formatDataDir(dir, tag))
	}
	return work
}

// The acceptable outcomes of a run that competes with others.
const (
	succeeded        = "succeeded"
	locked           = "locked"
	alreadyFormatted = "already formatted"
)

// describeOutcome returns one of the acceptable outcomes, or the message of any other error.
func describeOutcome(err error) string {
	_, isLocked := errors.AsType[*fsx.LockedError](err)
	switch {
	case err == nil:
		return succeeded
	case isLocked:
		return locked
	case errors.Is(err, stage.ErrExists):
		return alreadyFormatted
	default:
		return err.Error()
	}
}

// checkOneWinner verifies that exactly one run succeeded, and that the directories contain only
// the files of that run. The tag of each run is its index in outcomes.
func checkOneWinner(t *testing.T, dirs, outcomes []string) {
	t.Helper()
	var winners []int
	for run, outcome := range outcomes {
		if outcome == succeeded {
			winners = append(winners, run)
		} else if outcome != locked && outcome != alreadyFormatted {
			t.Errorf("run %d: got %q, want %q or %q", run, outcome, locked, alreadyFormatted)
		}
	}
	if len(winners) != 1 {
		t.Fatalf("runs %v succeeded, want exactly one", winners)
	}

	isFile := func(name string) bool { return !strings.HasSuffix(name, "/") }
	for _, work := range formatDirs(dirs, strconv.Itoa(winners[0])) {
		got := readTree(t, fsx.OS{}, work.Dir).filter(isFile)
		if want := plannedFiles(t, work); !maps.Equal(got, want) {
			t.Errorf("%s contains %v, want %v", work.Dir, got, want)
		}
	}
}

// modesBelow returns the modes of all files and directories below root, by relative path.
func modesBelow(t *testing.T, root string) map[string]fs.FileMode {
	t.Helper()
	modes := map[string]fs.FileMode{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		modes[name] = info.Mode()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return modes
}

func TestMakeAppliesTheUmask(t *testing.T) {
	useDefaultUmask(t)
	root := t.TempDir()
	work := formatDirs([]string{root + "/new/d1", root + "/d2"}, "a")
	if err := stage.Make(t.Context(), fsx.OS{}, work...); err != nil {
		t.Fatal(err)
	}

	const dirMode = fs.ModeDir | 0o755
	want := map[string]fs.FileMode{
		"new":                         dirMode,
		"new/d1":                      dirMode,
		"new/d1/__cluster_metadata-0": dirMode,
		"new/d1/" + snapshotName:      0o400,
		"new/d1/bootstrap.checkpoint": 0o644,
		"new/d1/meta.properties":      0o644,
		"d2":                          dirMode,
		"d2/bootstrap.checkpoint":     0o644,
		"d2/meta.properties":          0o644,
	}
	if got := modesBelow(t, root); !maps.Equal(got, want) {
		t.Errorf("modes = %v, want %v", got, want)
	}
}

func TestOnlyOneConcurrentMakeSucceeds(t *testing.T) {
	const rounds = 12
	t.Run("one existing directory", func(t *testing.T) {
		for range rounds {
			dirs := []string{t.TempDir()}
			checkOneWinner(t, dirs, formatConcurrently(t, dirs))
		}
	})
	t.Run("two missing directories", func(t *testing.T) {
		for range rounds {
			root := t.TempDir()
			dirs := []string{root + "/a/d1", root + "/a/d2"}
			checkOneWinner(t, dirs, formatConcurrently(t, dirs))
		}
	})
}

// formatConcurrently formats dirs in several goroutines at once, and returns their outcomes.
func formatConcurrently(t *testing.T, dirs []string) []string {
	const runs = 6
	var group sync.WaitGroup
	outcomes := make([]string, runs)
	for run := range runs {
		group.Go(func() {
			err := stage.Make(t.Context(), fsx.OS{}, formatDirs(dirs, strconv.Itoa(run))...)
			outcomes[run] = describeOutcome(err)
		})
	}
	group.Wait()
	return outcomes
}

// formatProcess is a child process that formats directories once stdin is closed.
type formatProcess struct {
	cmd     *exec.Cmd
	stdin   io.Closer
	outcome bytes.Buffer // the child's standard output
}

func startFormatProcess(t *testing.T, dirs []string, tag string) *formatProcess {
	t.Helper()
	dirList := strings.Join(dirs, string(filepath.ListSeparator))
	cmd, stdin := newChild(t, formatDirsEnv+"="+dirList, formatTagEnv+"="+tag)
	process := &formatProcess{cmd: cmd, stdin: stdin}
	cmd.Stdout = &process.outcome
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return process
}

func TestOnlyOneConcurrentProcessSucceeds(t *testing.T) {
	const (
		rounds    = 5
		processes = 4
	)
	for range rounds {
		dirs := []string{t.TempDir() + "/a/d1", t.TempDir() + "/b/d2"}
		var children []*formatProcess
		for run := range processes {
			children = append(children, startFormatProcess(t, dirs, strconv.Itoa(run)))
		}

		// Release all children at once, so that they compete.
		for _, child := range children {
			if err := child.stdin.Close(); err != nil {
				t.Fatal(err)
			}
		}

		var outcomes []string
		for _, child := range children {
			if err := child.cmd.Wait(); err != nil {
				t.Fatal(err)
			}
			outcomes = append(outcomes, child.outcome.String())
		}
		checkOneWinner(t, dirs, outcomes)
	}
}

// startLockHolder starts a process that locks a log directory as a running Kafka node does, and
// returns its process ID.
func startLockHolder(t *testing.T, dir string) int {
	t.Helper()
	child, stdin := newChild(t, holdLockEnv+"="+dir+"/.lock")
	stdout, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = child.Wait()
	})

	if line, err := bufio.NewReader(stdout).ReadString('\n'); line != lockHeldMessage {
		t.Fatalf("the child printed %q (error: %v), want %q", line, err, lockHeldMessage)
	}
	return child.Process.Pid
}

func TestMakeRefusesTheDirectoryOfARunningNode(t *testing.T) {
	root := t.TempDir()
	lockedDir := root + "/d2"
	if err := os.Mkdir(lockedDir, 0o777); err != nil {
		t.Fatal(err)
	}
	pid := startLockHolder(t, lockedDir)

	err := stage.Make(t.Context(), fsx.OS{}, formatDirs([]string{root + "/d1", lockedDir}, "a")...)

	wantErr := fsx.HeldError{Path: lockedDir, PID: pid}
	if held, ok := errors.AsType[*fsx.HeldError](err); !ok || *held != wantErr {
		t.Errorf("Make() = %v, want %#v", err, wantErr)
	}
	got := slices.Sorted(maps.Keys(readTree(t, fsx.OS{}, root)))
	if want := []string{lockedDir + "/", lockedDir + "/.lock"}; !slices.Equal(got, want) {
		t.Errorf("after the refusal, the files are %q, want %q", got, want)
	}
}
