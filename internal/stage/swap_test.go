package stage_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// The content of the directory /data/log before and after the swap, by relative path.
var (
	oldLog = fileTree{"0.log": "the old batches", "quorum-state": "old"}
	newLog = fileTree{"0.log": "the new batches, of which there are more", "1.log": "more", "quorum-state": "new"}
)

// newSwap returns a swap that installs newLog.
func newSwap() *stage.Swap {
	swap := &stage.Swap{
		Dir:    "/data",
		Name:   "log",
		Guard:  "meta.properties",
		Held:   "meta.properties.held",
		Next:   "log.next",
		Before: "log.before",
	}
	for _, name := range sliceutil.SortedKeys(newLog) {
		swap.Files = append(swap.Files, stage.Bytes(name, 0o666, []byte(newLog[name])))
	}
	return swap
}

// newSwapDisk returns a disk with a formatted log directory. If log is empty, /data/log is missing.
func newSwapDisk(t *testing.T, log fileTree) *crash.Disk {
	t.Helper()
	files := fileTree{"/data/meta.properties": "node.id=1", "/data/topic-0/0.log": "records"}
	for name, content := range log {
		files["/data/log/"+name] = content
	}
	return newDisk(t, files)
}

// dirContains reports whether dir contains exactly want, whose paths are relative to dir.
func dirContains(t *testing.T, disk fsx.FS, dir string, want fileTree) bool {
	t.Helper()
	got := fileTree{}
	for name, content := range readTree(t, disk, dir) {
		got[strings.TrimPrefix(name, dir+"/")] = content
	}
	return maps.Equal(got, want)
}

// checkSwapIsSafe verifies that Kafka could start only on the original log or on the new one, and
// that the original log still exists. It reports whether the swap is complete.
func checkSwapIsSafe(t *testing.T, disk fsx.FS, original fileTree, situation string) (isComplete bool) {
	t.Helper()
	_, err := disk.Stat("/data/meta.properties")
	canStart := err == nil
	hasNewLog := dirContains(t, disk, "/data/log", newLog)
	hasOriginalLog := dirContains(t, disk, "/data/log", original)

	if canStart && !hasNewLog && !hasOriginalLog {
		t.Errorf("%s: Kafka could start on a partial log: %v", situation, readTree(t, disk, "/data"))
	}
	isOriginalKept := hasOriginalLog || dirContains(t, disk, "/data/log.before", original)
	if len(original) > 0 && !isOriginalKept {
		t.Errorf("%s: the original log is lost: %v", situation, readTree(t, disk, "/data"))
	}
	return canStart && hasNewLog
}

// requireSwapCompletes runs the swap, which may have been interrupted before.
func requireSwapCompletes(t *testing.T, disk fsx.FS, original fileTree, situation string) {
	t.Helper()
	if err := runSwap(t.Context(), newSwap(), disk); err != nil {
		t.Fatalf("%s: Run() = %v, want nil", situation, err)
	}
	if !checkSwapIsSafe(t, disk, original, situation) {
		t.Fatalf("%s: the disk contains %v, want a complete swap", situation, readTree(t, disk, "/data"))
	}
}

// swapSimulation runs a swap and checks the states that power failures could leave.
type swapSimulation struct {
	original fileTree // the content of /data/log before the swap
	states   int      // the number of states checked so far; also seeds the sampling
}

// run performs the swap, and retries it after a power failure at each moment.
func (s *swapSimulation) run(t *testing.T) {
	const statesPerFailure = 9
	disk := newSwapDisk(t, s.original)
	disk.After = func(done crash.Operation) {
		for state := range disk.States(statesPerFailure, uint64(s.states)) {
			s.checkState(t, state, done)
			s.retry(t, state)
		}
	}
	requireSwapCompletes(t, disk, s.original, "first run")
}

// retry completes an interrupted swap, and checks a second power failure at each moment.
func (s *swapSimulation) retry(t *testing.T, disk *crash.Disk) {
	const statesPerFailure = 1
	disk.After = func(done crash.Operation) {
		for state := range disk.States(statesPerFailure, uint64(s.states)) {
			s.checkState(t, state, done)
		}
	}
	requireSwapCompletes(t, disk, s.original, "retry")
}

func (s *swapSimulation) checkState(t *testing.T, state *crash.Disk, last crash.Operation) {
	t.Helper()
	s.states++
	checkSwapIsSafe(t, state, s.original, fmt.Sprintf("power failure after %v", last))
}

func TestSwapSurvivesPowerFailures(t *testing.T) {
	const minStates = 500 // fewer states would mean that the simulation is broken
	originals := map[string]fileTree{"with an old log": oldLog, "without an old log": nil}
	for name, original := range originals {
		t.Run(name, func(t *testing.T) {
			simulation := swapSimulation{original: original}
			simulation.run(t)
			if simulation.states < minStates {
				t.Errorf("checked %d states, want at least %d", simulation.states, minStates)
			}
		})
	}
}

func TestSwapSurvivesAFullDisk(t *testing.T) {
	t.Run("one operation fails", func(t *testing.T) {
		checkSwapOnFullDisk(t, crash.Fault{Errno: syscall.ENOSPC, SameOperationOnly: true})
	})
	t.Run("the disk keeps failing", func(t *testing.T) {
		checkSwapOnFullDisk(t, crash.Fault{Errno: syscall.ENOSPC, SameOperationOnly: true, Persistent: true})
	})
}

// checkSwapOnFullDisk injects the fault that template describes at each operation in turn,
// until the swap finishes before it reaches that operation.
func checkSwapOnFullDisk(t *testing.T, template crash.Fault) {
	t.Helper()
	for operation := 1; ; operation++ {
		disk := newSwapDisk(t, oldLog)
		diskFull := template
		diskFull.At = operation
		disk.Fault = &diskFull
		err := runSwap(t.Context(), newSwap(), disk)
		disk.Fault = nil

		failed, wasReached := diskFull.Failed()
		situation := fmt.Sprintf("%v failed", failed)
		if isComplete := checkSwapIsSafe(t, disk, oldLog, situation); err == nil && !isComplete {
			t.Errorf("%s: Run() = nil for an incomplete swap, want an error", situation)
		}

		// A partial copy would keep the disk full.
		if partial := readTree(t, disk, "/data/log.next"); failed.Name == "write" && len(partial) > 0 {
			t.Errorf("%s: log.next contains %v, want nothing", situation, partial)
		}

		requireSwapCompletes(t, disk, oldLog, situation+", then a retry")
		if !wasReached {
			break
		}
	}
}

func TestSwapDoesNotOverwriteAnEarlierBackup(t *testing.T) {
	disk := newSwapDisk(t, oldLog)
	if err := disk.Mkdir("/data/log.before", 0o777); err != nil {
		t.Fatal(err)
	}
	if err := runSwap(t.Context(), newSwap(), disk); !errors.Is(err, stage.ErrExists) {
		t.Errorf("Run() = %v, want %v", err, stage.ErrExists)
	}
}

func TestSwapRequiresAFormattedDirectory(t *testing.T) {
	disk := newSwapDisk(t, oldLog)
	if err := disk.Remove("/data/meta.properties"); err != nil {
		t.Fatal(err)
	}
	if err := runSwap(t.Context(), newSwap(), disk); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Run() = %v, want %v", err, fs.ErrNotExist)
	}
}

// Both files exist if the directory was formatted again while a swap was interrupted.
func TestSwapRefusesASecondMetaProperties(t *testing.T) {
	disk := newSwapDisk(t, oldLog)
	writeFile(t, disk, "/data/meta.properties.held", "")

	err := runSwap(t.Context(), newSwap(), disk)
	if classified, ok := errors.AsType[*fault.Error](err); !ok || classified.Code != fault.Conflict {
		t.Errorf("Run() = %v, want a conflict", err)
	}
}

func TestSwapIsRepeatableOnARealDisk(t *testing.T) {
	swap := newSwap()
	swap.Dir = t.TempDir()
	files := fstest.MapFS{"meta.properties": {}, "log/0.log": {Data: []byte("old")}}
	if err := os.CopyFS(swap.Dir, files); err != nil {
		t.Fatal(err)
	}

	for run := range 2 {
		if err := runSwap(t.Context(), swap, fsx.OS{}); err != nil {
			t.Fatalf("run %d: %v", run+1, err)
		}
	}

	wantFiles := map[string]string{"log/quorum-state": "new", "log.before/0.log": "old"}
	for name, want := range wantFiles {
		if got, err := os.ReadFile(filepath.Join(swap.Dir, name)); err != nil || string(got) != want {
			t.Errorf("%s = %q (error: %v), want %q", name, got, err, want)
		}
	}
}

// runSwap performs both phases of a swap.
func runSwap(ctx context.Context, s *stage.Swap, fsys fsx.FS) error {
	if err := s.Prepare(ctx, fsys); err != nil {
		return err
	}
	return s.Commit(ctx, fsys)
}
