package stage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// The tests in this file verify that Make is atomic for each directory: whatever fails, the
// directory is either unformatted or complete, and running Make again finishes the work.

// scenario is the content of a disk, and the work to do on it.
type scenario struct {
	name   string
	before fileTree
	work   []stage.Work
}

var scenarios = []scenario{
	{
		name:   "existing directory",
		before: fileTree{"/d1/": ""},
		work:   []stage.Work{formatMetadataDir("/d1", "a")},
	},
	{
		name: "missing directory and parents",
		work: []stage.Work{formatMetadataDir("/var/lib/d1", "a")},
	},
	{
		name: "leftovers of earlier runs",
		before: fileTree{
			"/d1/bootstrap.checkpoint":                          "old bootstrap",
			"/d1/bootstrap.checkpoint.tmp":                      "stale",
			"/d1/meta.properties.tmp":                           "stale",
			"/d1/" + snapshotName:                               "old snapshot",
			"/d1/__cluster_metadata-0/00000000000000000000.log": "log",
			"/d1/topic-0/":                                      "",
		},
		work: []stage.Work{formatMetadataDir("/d1", "a")},
	},
	{
		name:   "one of two directories is missing",
		before: fileTree{"/d1/bootstrap.checkpoint": "old bootstrap"},
		work:   []stage.Work{formatDataDir("/p/d2", "a"), formatMetadataDir("/d1", "a")},
	},
	{
		name: "two directories share a missing parent",
		work: []stage.Work{formatMetadataDir("/p/d1", "a"), formatDataDir("/p/d2", "a")},
	},
	{
		name: "restore into a missing directory",
		work: []stage.Work{restoreDir("/var/data")},
	},
	{
		name:   "restore into a mount point",
		before: fileTree{"/data/lost+found/": ""},
		work:   []stage.Work{restoreDir("/data")},
	},
}

func TestMakeWritesExactlyThePlannedFiles(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			disk := newDisk(t, s.before)
			if err := stage.Make(t.Context(), disk, s.work...); err != nil {
				t.Fatal(err)
			}
			checkDisk(t, disk, "after Make", s.expectedTree(t))

			if err := stage.Make(t.Context(), disk, s.work...); err == nil {
				t.Error("a second Make succeeded, want an error")
			}
		})
	}
}

func TestMakeSurvivesPowerFailures(t *testing.T) {
	// Simulating a second power failure during the retry is expensive, so it is sampled.
	const secondFailureInterval = 5

	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			disk := newDisk(t, s.before)
			operations := 0
			disk.After = func(done crash.Operation) {
				operations++
				situation := fmt.Sprintf("power failure after operation %d (%s %s)", operations, done.Name, done.Path)
				for state := range disk.States(statesPerMoment, uint64(operations)) {
					if operations%secondFailureInterval == 0 {
						s.checkPowerFailuresFromNow(t, state, situation)
					}
					s.requireRetryFinishes(t, state, situation)
				}
			}
			if err := stage.Make(t.Context(), disk, s.work...); err != nil {
				t.Fatal(err)
			}

			// Once Make has returned, the new files are durable. The backup of a replaced
			// file may reappear, because its removal is not synced.
			want := s.expectedTree(t)
			isNotBackup := func(name string) bool { return !strings.HasSuffix(name, ".kraftctl-replaced") }
			for state := range disk.States(statesPerMoment, 0) {
				if got := readTree(t, state, "/").filter(isNotBackup); !maps.Equal(got, want) {
					t.Errorf("power failure after success: the disk contains\n%v\nwant\n%v", got, want)
				}
			}
		})
	}
}

func TestMakeRollsBackAfterAnError(t *testing.T) {
	for _, s := range scenarios {
		for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EACCES, syscall.EROFS} {
			t.Run(s.name+", "+errno.Error(), func(t *testing.T) {
				s.checkRollbackAfterEachFailure(t, errno)
			})
		}
	}
}

// checkRollbackAfterEachFailure fails each operation in turn with errno, until Make finishes
// before it reaches that operation.
func (s scenario) checkRollbackAfterEachFailure(t *testing.T, errno syscall.Errno) {
	t.Helper()
	for operation := 1; ; operation++ {
		disk := newDisk(t, s.before)
		fault := &crash.Fault{Errno: errno, At: operation}
		disk.Fault = fault
		err := stage.Make(t.Context(), disk, s.work...)
		disk.Fault = nil

		failed, wasReached := fault.Failed()
		if !wasReached {
			return
		}
		situation := fmt.Sprintf("%s %s failed", failed.Name, failed.Path)
		if err != nil && !describesFailure(err, errno, failed) {
			t.Errorf("%s: got error %q, want it to have the path and %q", situation, err, errno)
		}
		s.checkCompleteOrUnchanged(t, disk, err, situation)
	}
}

// The disk begins to fail, and then the power fails at any moment before Make gives up.
func TestMakeSurvivesPowerFailuresOnAFailingDisk(t *testing.T) {
	faults := map[string]crash.Fault{
		"one operation fails":             {Errno: syscall.EIO},
		"all later operations fail":       {Errno: syscall.EIO, Persistent: true},
		"all operations of one kind fail": {Errno: syscall.EIO, Persistent: true, SameOperationOnly: true},
	}
	for _, s := range scenarios {
		for faultName, template := range faults {
			t.Run(s.name+", "+faultName, func(t *testing.T) {
				t.Parallel()
				s.checkPowerFailuresAfterFault(t, template)
			})
		}
	}
}

// checkPowerFailuresAfterFault injects the fault that template describes at each operation in
// turn, and simulates a power failure at every later moment.
func (s scenario) checkPowerFailuresAfterFault(t *testing.T, template crash.Fault) {
	t.Helper()
	const finalStates = 4 // the sample size for a power failure after Make has returned

	for operation := 1; ; operation++ {
		fault := template
		fault.At = operation
		situation := fmt.Sprintf("operation %d failed", operation)

		disk := newDisk(t, s.before)
		disk.Fault = &fault
		disk.After = func(done crash.Operation) {
			if _, wasReached := fault.Failed(); wasReached {
				s.requireAtomicAfterPowerFailure(t, disk, situation, done)
			}
		}
		_ = stage.Make(t.Context(), disk, s.work...) // only the state of the disk matters
		disk.After = nil
		disk.Fault = nil

		if _, wasReached := fault.Failed(); !wasReached {
			return
		}
		for state := range disk.States(finalStates, uint64(operation)) {
			s.requireRetryFinishes(t, state, situation+", then a power failure at the end")
		}
	}
}

func TestMakeRollsBackWhenCanceled(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			// Cancel after each operation in turn, until Make finishes first.
			for operation := 1; ; operation++ {
				disk := newDisk(t, s.before)
				ctx, cancel := context.WithCancel(t.Context())
				stop := cancelAfter(disk, operation, cancel)
				err := stage.Make(ctx, disk, s.work...)
				cancel()
				if wasCanceled := stop(); !wasCanceled {
					return
				}

				situation := fmt.Sprintf("canceled after operation %d", operation)
				if err != nil && !errors.Is(err, context.Canceled) {
					t.Errorf("%s: got error %v, want %v or success", situation, err, context.Canceled)
				}
				s.checkCompleteOrUnchanged(t, disk, err, situation)
			}
		})
	}
}

// expectedTree returns the content of the disk after the work has succeeded.
func (s scenario) expectedTree(t *testing.T) fileTree {
	t.Helper()
	want := readTree(t, newDisk(t, s.before), "/").filter(func(name string) bool { return !isTemporary(name) })
	for _, work := range s.work {
		for name, content := range plannedFiles(t, work) {
			want[name] = content
			for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
				want[dir+"/"] = ""
			}
		}
	}
	return want
}

// plannedFiles returns the files and reports that the work creates, without their directories.
func plannedFiles(t *testing.T, work stage.Work) fileTree {
	t.Helper()
	planned := fileTree{}
	for _, file := range work.Files {
		planned[work.Dir+"/"+file.Path] = plannedContent(t, file)
	}
	for _, report := range work.Reports {
		planned[report.Path] = plannedContent(t, report)
	}
	return planned
}

func plannedContent(t *testing.T, file stage.File) string {
	t.Helper()
	in, err := file.Open()
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// requireAtomic reports whether the work is complete. It ends the test if the directory has a
// meta.properties, so that Kafka would start, although a planned file is missing or incomplete.
func requireAtomic(t *testing.T, disk fsx.FS, work stage.Work, situation string) (isComplete bool) {
	t.Helper()
	tree := readTree(t, disk, "/")
	if _, isFormatted := tree[work.Dir+"/meta.properties"]; !isFormatted {
		return false
	}

	for name, want := range plannedFiles(t, work) {
		if got, exists := tree[name]; !exists || got != want {
			t.Fatalf("%s: %s is formatted, but %s = %q (exists: %t), want %q",
				situation, work.Dir, name, got, exists, want)
		}
	}
	return true
}

// requireAtomicAfterPowerFailure checks a sample of the states that a power failure could leave now.
func (s scenario) requireAtomicAfterPowerFailure(
	t *testing.T, disk *crash.Disk, situation string, last crash.Operation,
) {
	t.Helper()
	const (
		sampleSize = 8
		seed       = 1
	)
	situation = fmt.Sprintf("%s, then a power failure after %s %s", situation, last.Name, last.Path)
	for state := range disk.States(sampleSize, seed) {
		for _, work := range s.work {
			requireAtomic(t, state, work, situation)
		}
	}
}

// checkPowerFailuresFromNow checks the effect of a power failure after each further operation.
func (s scenario) checkPowerFailuresFromNow(t *testing.T, disk *crash.Disk, situation string) {
	disk.After = func(done crash.Operation) { s.requireAtomicAfterPowerFailure(t, disk, situation, done) }
}

// requireRetryFinishes repeats the work for the unformatted directories, as an operator or the
// ensure command would, and requires the expected result.
func (s scenario) requireRetryFinishes(t *testing.T, disk *crash.Disk, situation string) {
	t.Helper()
	var remaining []stage.Work
	for _, work := range s.work {
		if !requireAtomic(t, disk, work, situation) {
			remaining = append(remaining, work)
		}
	}
	if err := stage.Make(t.Context(), disk, remaining...); err != nil {
		t.Fatalf("%s: the retry failed: %v", situation, err)
	}
	disk.After = nil // remove any hook of checkPowerFailuresFromNow

	// The retry removes temporary files only from the directories that it works on.
	got := readTree(t, disk, "/").filter(func(name string) bool {
		wasRetried := slices.ContainsFunc(remaining, func(work stage.Work) bool {
			return strings.HasPrefix(name, work.Dir+"/")
		})
		return wasRetried || !isTemporary(name)
	})
	if want := s.expectedTree(t); !maps.Equal(got, want) {
		t.Fatalf("%s: after the retry, the disk contains\n%v\nwant\n%v", situation, got, want)
	}
}

// progressInError matches the lists of directories in the error of a partly successful Make,
// such as "; completed: /d1; not completed: /d2, /d3".
var progressInError = regexp.MustCompile(`; completed: ([^;]*); not completed: ([^;]*)`)

// parseProgress returns the directories that err lists, if any.
func parseProgress(err error) (completed, notCompleted []string) {
	if err == nil {
		return nil, nil
	}
	match := progressInError.FindStringSubmatch(err.Error())
	if match == nil {
		return nil, nil
	}
	return strings.Split(match[1], ", "), strings.Split(match[2], ", ")
}

// checkCompleteOrUnchanged verifies that each directory is complete or as it was before, and that
// the error of Make reports this correctly.
func (s scenario) checkCompleteOrUnchanged(t *testing.T, disk fsx.FS, err error, situation string) {
	t.Helper()
	completed, notCompleted := parseProgress(err)
	before := readTree(t, newDisk(t, s.before), "/")
	after := readTree(t, disk, "/")

	for _, work := range s.work {
		if requireAtomic(t, disk, work, situation) {
			if err != nil && !slices.Contains(completed, work.Dir) {
				t.Errorf("%s: got error %q, want it to list %s as completed", situation, err, work.Dir)
			}
			continue
		}

		if err == nil {
			t.Errorf("%s: Make succeeded, but %s is not formatted", situation, work.Dir)
		}
		if len(completed) > 0 && !slices.Contains(notCompleted, work.Dir) {
			t.Errorf("%s: got error %q, want it to list %s as not completed", situation, err, work.Dir)
		}
		isInDir := func(name string) bool { return strings.HasPrefix(name, work.Dir+"/") && !isTemporary(name) }
		got := after.filter(isInDir)
		if want := before.filter(isInDir); !maps.Equal(got, want) {
			t.Errorf("%s: %s contains %v, want %v as before", situation, work.Dir, got, want)
		}
	}
}
