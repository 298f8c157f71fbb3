package stage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

const (
	archivePath    = "/b/x.tar.zst"
	archiveContent = "an archive of some length"
	reportPrefix   = "/b/x"
)

// The disk before and after createArchive.
var (
	withoutArchive = fileTree{"/b/": ""}
	withArchive    = fileTree{
		"/b/":              "",
		archivePath:        archiveContent,
		"/b/x.report.txt":  "text",
		"/b/x.report.json": "1\n",
	}
)

// createArchive creates a file with two reports, as the backup command does.
func createArchive(ctx context.Context, disk fsx.FS) error {
	return stage.NewFile(ctx, disk, stage.Result{
		Path:  archivePath,
		Mode:  stage.Secret,
		Write: writeText(archiveContent),
		Check: func(in io.Reader) error {
			data, err := io.ReadAll(in)
			if err == nil && string(data) != archiveContent {
				return fmt.Errorf("read back %q, want %q", data, archiveContent)
			}
			return err
		},
		Reports: func() []stage.File { return stage.Reports(reportPrefix, "text", 1) },
	})
}

// requireArchiveIsAtomic requires that the archive is either complete, with its reports, or
// absent. If it is absent, a second run must create it. The result is whether it existed.
func requireArchiveIsAtomic(t *testing.T, disk *crash.Disk, situation string) (existed bool) {
	t.Helper()
	tree := readTree(t, disk, "/")
	if _, exists := tree[archivePath]; exists {
		for name, want := range withArchive {
			if tree[name] != want {
				t.Fatalf("%s: the archive exists, but %s = %q, want %q", situation, name, tree[name], want)
			}
		}
		return true
	}

	if err := createArchive(t.Context(), disk); err != nil {
		t.Fatalf("%s: the retry failed: %v", situation, err)
	}
	checkDisk(t, disk, situation+", then a retry", withArchive)
	return false
}

func TestNewFileSurvivesPowerFailures(t *testing.T) {
	disk := newDisk(t, withoutArchive)
	var operations, completeStates, absentStates int
	disk.After = func(done crash.Operation) {
		operations++
		situation := fmt.Sprintf("power failure after %s %s", done.Name, done.Path)
		seed := uint64(operations) // sample different states at each moment
		for state := range disk.States(statesPerMoment, seed) {
			if existed := requireArchiveIsAtomic(t, state, situation); existed {
				completeStates++
			} else {
				absentStates++
			}
		}
	}
	if err := createArchive(t.Context(), disk); err != nil {
		t.Fatal(err)
	}

	for state := range disk.States(statesPerMoment, 0) {
		checkDisk(t, state, "power failure after success", withArchive)
	}
	if completeStates == 0 || absentStates == 0 {
		t.Errorf("saw %d states with the archive and %d without, want some of both", completeStates, absentStates)
	}
}

func TestNewFileCleansUpAfterAnError(t *testing.T) {
	t.Run("one operation fails", func(t *testing.T) {
		checkNewFileCleansUp(t, crash.Fault{Errno: syscall.ENOSPC})
	})
	t.Run("the disk keeps failing", func(t *testing.T) {
		checkNewFileCleansUp(t, crash.Fault{Errno: syscall.ENOSPC, Persistent: true})
	})
}

// checkNewFileCleansUp injects the fault that template describes at each operation in turn,
// until NewFile finishes before it reaches that operation.
func checkNewFileCleansUp(t *testing.T, template crash.Fault) {
	t.Helper()
	for operation := 1; ; operation++ {
		disk := newDisk(t, withoutArchive)
		injected := template
		injected.At = operation
		disk.Fault = &injected
		err := createArchive(t.Context(), disk)
		disk.Fault = nil

		failed, wasReached := injected.Failed()
		if !wasReached {
			break
		}
		situation := fmt.Sprintf("%s %s failed", failed.Name, failed.Path)
		if err != nil && !describesFailure(err, syscall.ENOSPC, failed) {
			t.Errorf("%s: got error %q, want it to have the path and ENOSPC", situation, err)
		}

		// A disk that keeps failing also prevents the cleanup.
		_, hasArchive := readTree(t, disk, "/")[archivePath]
		if !hasArchive && !template.Persistent {
			checkDisk(t, disk, situation, withoutArchive)
		}
		requireArchiveIsAtomic(t, disk, situation)
	}
}

func TestNewFileCleansUpWhenCanceled(t *testing.T) {
	// Cancel after each operation in turn, until NewFile finishes first.
	for operation := 1; ; operation++ {
		disk := newDisk(t, withoutArchive)
		ctx, cancel := context.WithCancel(t.Context())
		stop := cancelAfter(disk, operation, cancel)
		err := createArchive(ctx, disk)
		cancel()
		if wasCanceled := stop(); !wasCanceled {
			return
		}

		situation := fmt.Sprintf("canceled after operation %d", operation)
		switch {
		case err == nil:
			checkDisk(t, disk, situation, withArchive)
		case errors.Is(err, context.Canceled):
			checkDisk(t, disk, situation, withoutArchive)
		default:
			t.Errorf("%s: got error %v, want %v or success", situation, err, context.Canceled)
		}
	}
}

func TestNewFileDoesNotOverwrite(t *testing.T) {
	for _, existing := range []string{archivePath, "/b/x.report.json"} {
		t.Run(existing, func(t *testing.T) {
			before := fileTree{"/b/": "", existing: "theirs"}
			disk := newDisk(t, before)

			err := stage.CheckFile(disk, archivePath, stage.ReportPaths(reportPrefix)...)
			if !isExistsError(err, existing) {
				t.Errorf("CheckFile() = %v, want an error that the file exists", err)
			}
			if err := createArchive(t.Context(), disk); !isExistsError(err, existing) {
				t.Errorf("NewFile() = %v, want an error that the file exists", err)
			}
			checkDisk(t, disk, "after the refusal", before)
		})
	}
}

func TestCheckFileRequiresTheDirectory(t *testing.T) {
	disk := newDisk(t, withoutArchive)
	if err := stage.CheckFile(disk, archivePath, stage.ReportPaths(reportPrefix)...); err != nil {
		t.Errorf("CheckFile(%s) = %v, want nil", archivePath, err)
	}

	const wantPrefix = "cannot write to the directory /missing: "
	err := stage.CheckFile(disk, "/missing/x")
	if !errors.Is(err, fs.ErrNotExist) || !strings.HasPrefix(err.Error(), wantPrefix) {
		t.Errorf("CheckFile(/missing/x) = %v, want ErrNotExist with the prefix %q", err, wantPrefix)
	}
}

func TestNewFileDoesNotOverwriteAFileThatAppearsWhileWriting(t *testing.T) {
	disk := newDisk(t, withoutArchive)
	err := stage.NewFile(t.Context(), disk, stage.Result{
		Path: "/b/x",
		Mode: stage.Shared,
		Write: func(w io.Writer) error {
			writeFile(t, disk, "/b/x", "theirs")
			return writeText("ours")(w)
		},
		Reports: func() []stage.File { return stage.Reports("/b/x", "", 0) },
	})

	if !isExistsError(err, "/b/x") {
		t.Errorf("NewFile() = %v, want an error that /b/x exists", err)
	}
	checkDisk(t, disk, "after the refusal", fileTree{"/b/": "", "/b/x": "theirs"})
}

func TestNewFileReturnsCallbackErrors(t *testing.T) {
	errCallback := errors.New("callback failed")
	results := map[string]stage.Result{
		"Write": {Write: func(io.Writer) error { return errCallback }},
		"Check": {Write: writeText("x"), Check: func(io.Reader) error { return errCallback }},
	}
	for name, result := range results {
		t.Run(name, func(t *testing.T) {
			disk := newDisk(t, withoutArchive)
			result.Path = "/b/x"
			result.Mode = stage.Shared

			if err := stage.NewFile(t.Context(), disk, result); !errors.Is(err, errCallback) {
				t.Errorf("NewFile() = %v, want %v", err, errCallback)
			}
			checkDisk(t, disk, "after the error", withoutArchive)
		})
	}
}

func TestOnlyOneConcurrentNewFileSucceeds(t *testing.T) {
	const runs = 16
	name := filepath.Join(t.TempDir(), "x")

	// The content is large, so that the runs overlap.
	contentOfRun := func(run int) string { return strings.Repeat(fmt.Sprintf("%x", run), 100_000) }

	var group sync.WaitGroup
	errs := make([]error, runs)
	for run := range runs {
		group.Go(func() {
			result := stage.Result{Path: name, Mode: stage.Shared, Write: writeText(contentOfRun(run))}
			errs[run] = stage.NewFile(t.Context(), fsx.OS{}, result)
		})
	}
	group.Wait()

	var winners []int
	for run, err := range errs {
		_, isLocked := errors.AsType[*fsx.LockedError](err)
		if err == nil {
			winners = append(winners, run)
		} else if !isLocked && !isExistsError(err, name) {
			t.Errorf("run %d: got error %v, want that the file is locked or exists", run, err)
		}
	}
	if len(winners) != 1 {
		t.Fatalf("runs %v succeeded, want exactly one", winners)
	}

	if data, err := os.ReadFile(name); err != nil || string(data) != contentOfRun(winners[0]) {
		t.Errorf("read %d bytes (error: %v), want the content of run %d", len(data), err, winners[0])
	}
	if leftovers, err := filepath.Glob(name + ".*"); err != nil || len(leftovers) > 0 {
		t.Errorf("temporary files = %v (error: %v), want none", leftovers, err)
	}
}

func TestNewFileFailsIfReportCannotBeEncoded(t *testing.T) {
	name := filepath.ToSlash(filepath.Join(t.TempDir(), "x"))
	err := stage.NewFile(t.Context(), fsx.OS{}, stage.Result{
		Path:    name,
		Mode:    stage.Shared,
		Write:   writeText(archiveContent),
		Reports: func() []stage.File { return stage.Reports(name, "text", make(chan int)) },
	})
	if want := "unsupported type"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("NewFile with a channel as its report = %v, want an error with %q", err, want)
	}
}

func TestRemoveDrafts(t *testing.T) {
	dir := t.TempDir()
	errExit := errors.New("the process has exited")
	write := func(io.Writer) error {
		stage.RemoveDrafts()
		if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
			t.Errorf("after RemoveDrafts, the directory has %v (error %v), want no file", entries, err)
		}
		return errExit
	}

	result := stage.Result{Path: filepath.Join(dir, "export.yaml"), Mode: 0o600, Write: write}
	if err := stage.NewFile(t.Context(), fsx.OS{}, result); !errors.Is(err, errExit) {
		t.Errorf("NewFile() = %v, want %v", err, errExit)
	}
}
