package format_test

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// ensureRequest returns a request for a node with the log directories a and b under root.
func ensureRequest(t *testing.T, r release.Release, root string) format.Request {
	t.Helper()
	return newRequest(t, r, staticConfig, root+"/a", root+"/b")
}

// checkPlannedDirs verifies that the assessment plans to format exactly the given
// directories, in order.
func checkPlannedDirs(t *testing.T, assessment *format.Assessment, want ...string) {
	t.Helper()
	if assessment.Plan == nil {
		t.Fatalf("Ensure() = %+v, want a plan for %q", assessment, want)
	}

	var got []string
	for _, work := range assessment.Plan.Directories {
		got = append(got, work.Dir)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("Ensure() plans to format %q, want %q", got, want)
	}
}

// removeDir deletes a log directory, as replacing its disk would.
func removeDir(t *testing.T, dir string) {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
}

// checkNothingToDo verifies that the assessment has no plan and no conflicts.
func checkNothingToDo(t *testing.T, assessment *format.Assessment) {
	t.Helper()
	if assessment.Plan != nil {
		t.Errorf("Ensure() of a formatted node: plan = %+v, want none", assessment.Plan)
	}
	if conflicts := assessment.Conflicts(); len(conflicts) != 0 {
		t.Errorf("Ensure() of a formatted node: conflicts = %+v, want none", conflicts)
	}
}

// requireOneConflict returns the conflict of an assessment that must have exactly one
// conflict and no plan.
func requireOneConflict(t *testing.T, assessment *format.Assessment) format.Directory {
	t.Helper()
	if assessment.Plan != nil {
		t.Fatalf("Ensure() plan = %+v, want none", assessment.Plan)
	}
	conflicts := assessment.Conflicts()
	if len(conflicts) != 1 {
		t.Fatalf("Ensure() conflicts = %+v, want exactly one", conflicts)
	}
	return conflicts[0]
}

// TestEnsureOnEveryRelease verifies that Ensure formats new directories, leaves formatted
// ones alone, and formats a directory again after it is removed.
func TestEnsureOnEveryRelease(t *testing.T) {
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			root := t.TempDir()
			req := ensureRequest(t, r, root)
			if r < release.V3_4 {
				req.Node.Roles.Broker = false // covers a controller-only node
			}

			assessment := mustEnsure(t, req)
			checkPlannedDirs(t, assessment, root+"/a", root+"/b")
			mustApply(t, assessment.Plan)
			checkNothingToDo(t, mustEnsure(t, req))

			removeDir(t, root+"/b")
			checkPlannedDirs(t, mustEnsure(t, req), root+"/b")
		})
	}
}

func TestEnsureConflicts(t *testing.T) {
	// writeProperties returns a function that creates a directory with this meta.properties.
	writeProperties := func(content string) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) {
			makeDir(t, dir)
			if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	validProperties := "version=1\nnode.id=1\ncluster.id=" + testCluster + "\n"
	tests := map[string]struct {
		prepare func(t *testing.T, dir string) // creates log directory b
		want    string                         // part of the reason for the conflict
	}{
		"another cluster": {
			prepare: writeProperties("version=1\nnode.id=1\ncluster.id=" + otherID + "\n"),
			want:    "belongs to cluster " + otherID,
		},
		"another node": {
			prepare: writeProperties("version=1\nnode.id=2\ncluster.id=" + testCluster + "\n"),
			want:    "belongs to node 2",
		},
		"ZooKeeper": {
			prepare: writeProperties("version=0\nbroker.id=1\n"),
			want:    "ZooKeeper",
		},
		"garbage": {
			prepare: writeProperties("version=x\n"),
			want:    "cannot read meta.properties",
		},
		"reserved ID": {
			prepare: writeProperties(validProperties + "directory.id=AAAAAAAAAAAAAAAAAAAAAQ\n"),
			want:    "reserved by Kafka",
		},
		"log directory is a file": {
			prepare: func(t *testing.T, dir string) { createFile(t, dir) },
			want:    "cannot read",
		},
		"meta.properties is a directory": {
			prepare: func(t *testing.T, dir string) { makeDir(t, dir+"/meta.properties") },
			want:    "cannot read meta.properties",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			test.prepare(t, root+"/b")
			assessment := mustEnsure(t, ensureRequest(t, release.Newest(), root))
			conflict := requireOneConflict(t, assessment)
			if !strings.Contains(conflict.Reason, test.want) {
				t.Errorf("conflict reason = %q, want it to contain %q", conflict.Reason, test.want)
			}
			if _, err := os.Stat(root + "/a"); err == nil {
				t.Error("directory a was created despite the conflict in b")
			}
		})
	}
}

func TestEnsureRejectsCopiedDirectory(t *testing.T) {
	root := t.TempDir()
	req := ensureRequest(t, release.Newest(), root)
	mustApply(t, mustEnsure(t, req).Plan)
	data, err := os.ReadFile(root + "/a/meta.properties")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+"/b/meta.properties", data, 0o600); err != nil {
		t.Fatal(err)
	}

	conflict := requireOneConflict(t, mustEnsure(t, req))
	if want := "one directory is a copy of the other"; !strings.Contains(conflict.Reason, want) {
		t.Errorf("conflict reason = %q, want it to contain %q", conflict.Reason, want)
	}
}

// failedDisk is a file system that returns an I/O error for every file in dir.
type failedDisk struct {
	fsx.FS
	dir string
}

func (d failedDisk) ReadFile(name string) ([]byte, error) {
	if strings.HasPrefix(name, d.dir) {
		return nil, &os.PathError{Op: "read", Path: name, Err: syscall.EIO}
	}
	return d.FS.ReadFile(name)
}

// failedDiskRequest returns a request for a node with three log directories under root: a
// holds the metadata log, b is formatted, and c needs formatting. Reads in failedDir fail.
func failedDiskRequest(t *testing.T, r release.Release, root, failedDir string) format.Request {
	t.Helper()
	req := newRequest(t, r, staticConfig, root+"/a", root+"/b", root+"/c")
	if r < release.V3_7 {
		req.Node.Roles.Broker = false // Brokers support several log directories since 3.7.
	}
	mustApply(t, mustEnsure(t, req).Plan)
	removeDir(t, root+"/c")

	req.Node.Disk = failedDisk{FS: fsx.OS{}, dir: failedDir}
	return req
}

func TestEnsureRejectsFailedMetadataDisk(t *testing.T) {
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			root := t.TempDir()
			req := failedDiskRequest(t, r, root, root+"/a")
			requireOneConflict(t, mustEnsure(t, req))
		})
	}
}

// TestEnsureSkipsFailedDataDisk verifies that a failed data disk is a conflict only before
// Kafka 3.7. In later versions, a broker starts without that disk.
func TestEnsureSkipsFailedDataDisk(t *testing.T) {
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			root := t.TempDir()
			failedDir := root + "/b"
			assessment := mustEnsure(t, failedDiskRequest(t, r, root, failedDir))
			if r < release.V3_7 {
				requireOneConflict(t, assessment)
				return
			}

			checkPlannedDirs(t, assessment, root+"/c")
			isMarkedFailed := slices.ContainsFunc(assessment.Directories, func(dir format.Directory) bool {
				return dir.Path == failedDir && dir.State == format.StateFailed
			})
			if !isMarkedFailed {
				t.Errorf("directories = %+v, want %s in state %v",
					assessment.Directories, failedDir, format.StateFailed)
			}
		})
	}
}

// TestEnsureDoesNotBootstrapTwice verifies that a node with formatted directories does not
// bootstrap the quorum a second time.
func TestEnsureDoesNotBootstrapTwice(t *testing.T) {
	root := t.TempDir()
	metadataDir := root + "/m"
	bootstrap := newRequest(t, release.Newest(), dynamicConfig+"metadata.log.dir="+metadataDir+"\n", root+"/d")
	bootstrap.Standalone = true
	mustApply(t, mustEnsure(t, bootstrap).Plan)
	removeDir(t, metadataDir)

	t.Run("bootstrapping again is a conflict", func(t *testing.T) {
		conflict := requireOneConflict(t, mustEnsure(t, bootstrap))
		if conflict.Path != metadataDir {
			t.Errorf("conflict in %s, want the metadata directory %s", conflict.Path, metadataDir)
		}
	})

	t.Run("joining the quorum is allowed", func(t *testing.T) {
		join := bootstrap
		join.Standalone = false
		join.NoInitialControllers = true

		assessment := mustEnsure(t, join)
		if conflicts := assessment.Conflicts(); len(conflicts) != 0 {
			t.Errorf("Ensure() conflicts = %+v, want none", conflicts)
		}
		checkPlannedDirs(t, assessment, metadataDir)
	})
}

// TestEnsureCompletesAfterPowerCut verifies that Ensure completes the formatting after a
// power failure at any point.
func TestEnsureCompletesAfterPowerCut(t *testing.T) {
	r := release.Newest()
	req := newRequest(t, r, dynamicConfig+"metadata.log.dir=/m\n", "/d", "/e")
	req.Standalone = true

	disk := crash.New()
	req.Node.Disk = disk
	plan, err := format.NewPlan(seeded(req))
	if err != nil {
		t.Fatal(err)
	}

	const (
		statesPerOperation = 8
		minStates          = 50 // guards against a simulation that checks almost nothing
	)
	checked := 0
	disk.After = func(crash.Operation) {
		seed := uint64(checked) // differs for each operation
		for state := range disk.States(statesPerOperation, seed) {
			checked++
			checkRecovery(t, req, state)
			checkHasPlannedFiles(t, plan, state)
		}
	}
	if err := plan.Apply(t.Context(), disk); err != nil {
		t.Fatal(err)
	}
	if checked < minStates {
		t.Fatalf("checked %d crash states, want at least %d", checked, minStates)
	}
}

// checkRecovery verifies that one Ensure completes the state left by a power failure.
func checkRecovery(t *testing.T, req format.Request, state *crash.Disk) {
	t.Helper()
	req.Node.Disk = state
	assessment := mustEnsure(t, req)
	if conflicts := assessment.Conflicts(); len(conflicts) > 0 {
		t.Fatalf("Ensure() after a power failure: conflicts = %+v, want none", conflicts)
	}
	if assessment.Plan != nil {
		if err := assessment.Plan.Apply(t.Context(), state); err != nil {
			t.Fatal(err)
		}
	}

	checkNothingToDo(t, mustEnsure(t, req))
}

// checkHasPlannedFiles catches a directory that only looks formatted, because its meta.properties has
// become durable before the other files.
func checkHasPlannedFiles(t *testing.T, plan *format.Plan, state *crash.Disk) {
	t.Helper()
	for _, dir := range plan.Directories {
		for _, file := range dir.Files {
			if _, err := state.Stat(path.Join(dir.Dir, file.Path)); err != nil {
				t.Fatalf("after a power failure and Ensure(): %v, want every file of the plan", err)
			}
		}
	}
}
