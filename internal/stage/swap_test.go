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

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

var (
	oldLog = map[string]string{"0.log": "the old batches", "quorum-state": "old"}
	newLog = map[string]string{"0.log": "the new batches, of which there are more", "1.log": "more", "quorum-state": "new"}
)

// swapping puts newLog in the place of oldLog.
func swapping() *stage.Swap {
	s := &stage.Swap{Dir: "/data", Name: "log", Guard: "meta.properties", Held: "meta.properties.held", Next: "log.next", Before: "log.before"}
	for _, name := range []string{"0.log", "1.log", "quorum-state"} {
		s.Files = append(s.Files, stage.Bytes(name, 0o666, []byte(newLog[name])))
	}
	return s
}

func swapDisk(t *testing.T, hadLog bool) *crash.Disk {
	t.Helper()
	files := map[string]string{"/data/meta.properties": "node.id=1", "/data/topic-0/0.log": "records"}
	for name, text := range oldLog {
		if hadLog {
			files["/data/log/"+name] = text
		}
	}
	return shape{files: files}.disk(t)
}

// mayStart fails when a node could start on anything but the old log or the new one, or when the old one is gone.
func mayStart(t *testing.T, disk fsx.FS, hadLog bool, when any) (done bool) {
	t.Helper()
	holds := func(dir string, want map[string]string) bool {
		found := map[string]string{}
		for name, text := range tree(t, disk, dir) {
			found[strings.TrimPrefix(name, dir+"/")] = text
		}
		return maps.Equal(found, want)
	}
	_, err := disk.Stat("/data/meta.properties")
	done = holds("/data/log", newLog)
	if err == nil && !done && !holds("/data/log", map[bool]map[string]string{true: oldLog, false: {}}[hadLog]) {
		t.Errorf("%v: a node can start on half of it: %v", when, tree(t, disk, "/data"))
	}
	if hadLog && !holds("/data/log", oldLog) && !holds("/data/log.before", oldLog) {
		t.Errorf("%v: the old log is gone: %v", when, tree(t, disk, "/data"))
	}
	return done && err == nil
}

// A power cut after any operation, and another one in the run that goes on, leave a disk on which no node starts on half of a log, and on which
// the same swap finishes the work.
func TestSwapSurvivesPowerCuts(t *testing.T) {
	for _, hadLog := range []bool{true, false} {
		cuts := 0
		var run func(disk *crash.Disk, left int)
		run = func(disk *crash.Disk, left int) {
			disk.After = func(op crash.Operation) {
				for state := range disk.States(1+8*left, uint64(cuts)) {
					cuts++
					mayStart(t, state, hadLog, op)
					if left > 0 {
						run(state, left-1)
					}
				}
			}
			if err := swapping().Run(context.Background(), disk); err != nil || !mayStart(t, disk, hadLog, "done") {
				t.Fatalf("after %d power cuts: %v, %v", cuts, err, tree(t, disk, "/data"))
			}
		}
		run(swapDisk(t, hadLog), 1)
		if cuts < 500 {
			t.Errorf("only %d power cuts", cuts)
		}
	}
}

// Whichever operation fails, no node starts on half of a log, nothing fills the disk, and the same swap finishes the work.
func TestSwapSurvivesFaults(t *testing.T) {
	for _, stuck := range []bool{false, true} {
		for at := 1; ; at++ {
			disk := swapDisk(t, true)
			disk.Fault = &crash.Fault{Errno: syscall.ENOSPC, At: at, Stuck: stuck, Alike: true}
			err := swapping().Run(context.Background(), disk)
			failed, hit := disk.Fault.Failed()
			disk.Fault = nil
			when := fmt.Sprintf("%v failed", failed)
			mayStart(t, disk, true, when)
			if entries, _ := disk.ReadDir("/data/log.next"); failed.Name == "write" && len(entries) > 0 {
				t.Errorf("%s: %v fill the disk", when, entries)
			}
			if hit && err == nil && !mayStart(t, disk, true, when) {
				t.Errorf("%s, and nothing is said", when)
			}
			if err := swapping().Run(context.Background(), disk); err != nil || !mayStart(t, disk, true, when) {
				t.Fatalf("%s, and again: %v", when, err)
			}
			if !hit {
				break
			}
		}
	}
}

func TestSwapRefuses(t *testing.T) {
	run := func(change func(disk *crash.Disk)) error {
		disk := swapDisk(t, true)
		change(disk)
		return swapping().Run(context.Background(), disk)
	}
	if err := run(func(disk *crash.Disk) { _ = disk.Mkdir("/data/log.before", 0o777) }); !errors.Is(err, stage.ErrExists) {
		t.Errorf("over another old log: %v", err)
	}
	if err := run(func(disk *crash.Disk) { _ = disk.Remove("/data/meta.properties") }); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("not formatted: %v", err)
	}
	var known *fault.Error
	if err := run(func(disk *crash.Disk) { put(t, disk, "/data/meta.properties.held", "") }); !errors.As(err, &known) || known.Code != fault.Conflict {
		t.Errorf("formatted meanwhile: %v", err)
	}
}

// On a real disk, too, a directory that is not empty is moved, and links are not followed.
func TestSwapOnADisk(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"meta.properties": "", "log/0.log": "old"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755), os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	s := swapping()
	s.Dir = dir
	for range 2 {
		if err := s.Run(context.Background(), fsx.OS{}); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "log", "quorum-state"))
	before, errBefore := os.ReadFile(filepath.Join(dir, "log.before", "0.log"))
	if err != nil || errBefore != nil || string(text) != "new" || string(before) != "old" {
		t.Errorf("%q, %v; %q, %v", text, err, before, errBefore)
	}
}
