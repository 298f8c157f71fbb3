package stage_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// The tests in this file verify that Make is atomic for each directory: whatever fails, the
// directory is either unformatted or complete, and running Make again finishes the work.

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
				seed := uint64(operations) // sample different states at each moment
				for state := range disk.States(statesPerMoment, seed) {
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
			const seed = 0
			for state := range disk.States(statesPerMoment, seed) {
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
