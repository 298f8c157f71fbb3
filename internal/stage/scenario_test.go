package stage_test

import (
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
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// scenario is the content of a disk, and the work to do on it.
type scenario struct {
	name   string
	before fileTree
	work   []stage.Work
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
		seed := uint64(operation)
		for state := range disk.States(finalStates, seed) {
			s.requireRetryFinishes(t, state, situation+", then a power failure at the end")
		}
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
var progressInError = regexp.MustCompile(`; completed: (?P<completed>[^;]*); not completed: (?P<notCompleted>[^;]*)`)

// parseProgress returns the directories that err lists, if any.
func parseProgress(err error) (completed, notCompleted []string) {
	if err == nil {
		return nil, nil
	}
	match := progressInError.FindStringSubmatch(err.Error())
	if match == nil {
		return nil, nil
	}
	completed = strings.Split(match[progressInError.SubexpIndex("completed")], ", ")
	notCompleted = strings.Split(match[progressInError.SubexpIndex("notCompleted")], ", ")
	return completed, notCompleted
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
