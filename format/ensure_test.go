package format_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ensureRequest returns a request for a node with the log directories a and b under root.
func ensureRequest(t *testing.T, r release.Release, root string) format.Request {
	t.Helper()
	return newRequest(t, r, staticConfig, root+"/a", root+"/b")
}

// mustEnsure returns the assessment for req.
func mustEnsure(t *testing.T, req format.Request) *format.Assessment {
	t.Helper()
	assessment, err := format.Ensure(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return assessment
}

// plansOnly reports whether the assessment plans to format dir and no other directory.
func plansOnly(assessment *format.Assessment, dir string) bool {
	return assessment.Plan != nil && len(assessment.Plan.Directories) == 1 && assessment.Plan.Directories[0].Dir == dir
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

// requireOneConflict stops the test unless the assessment has one conflict and no plan.
func requireOneConflict(t *testing.T, assessment *format.Assessment) {
	t.Helper()
	if assessment.Plan != nil {
		t.Fatalf("Ensure() plan = %+v, want none", assessment.Plan)
	}
	if conflicts := assessment.Conflicts(); len(conflicts) != 1 {
		t.Fatalf("Ensure() conflicts = %+v, want exactly one", conflicts)
	}
}

// mustApply writes the files of plan to the real file system.
func mustApply(t *testing.T, plan *format.Plan) {
	t.Helper()
	if err := plan.Apply(t.Context(), fsx.OS{}); err != nil {
		t.Fatal(err)
	}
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
			if assessment.Plan == nil || len(assessment.Plan.Directories) != 2 {
				t.Fatalf("Ensure() = %+v, want a plan for 2 directories", assessment)
			}
			mustApply(t, assessment.Plan)
			checkNothingToDo(t, mustEnsure(t, req))

			if err := os.RemoveAll(root + "/b"); err != nil {
				t.Fatal(err)
			}
			after := mustEnsure(t, req)
			if !plansOnly(after, root+"/b") {
				t.Errorf("Ensure() after removing b = %+v, want a plan for b", after)
			}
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
		prepare func(t *testing.T, dir string)
		want    string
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
			requireOneConflict(t, assessment)
			if got := assessment.Conflicts()[0].Reason; !strings.Contains(got, test.want) {
				t.Errorf("conflict reason = %q, want it to contain %q", got, test.want)
			}
			if _, err := os.Stat(root + "/a"); err == nil {
				t.Error("directory a was created despite the conflict in b")
			}
		})
	}
}

func createFile(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func makeDir(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(path, 0o755); err != nil {
		t.Fatal(err)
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

	assessment := mustEnsure(t, req)
	const want = "one directory is a copy of the other"
	requireOneConflict(t, assessment)
	if got := assessment.Conflicts()[0].Reason; !strings.Contains(got, want) {
		t.Errorf("conflict reason = %q, want it to contain %q", got, want)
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

// TestEnsureWithoutAFailedDisk verifies that since Kafka 3.7, a broker starts without a
// failed disk unless it held the metadata log.
func TestEnsureWithoutAFailedDisk(t *testing.T) {
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			root := t.TempDir()
			req := newRequest(t, r, staticConfig, root+"/a", root+"/b", root+"/c")
			if r < release.V3_7 {
				req.Node.Roles.Broker = false
			}
			mustApply(t, mustEnsure(t, req).Plan)

			// Directory a holds the metadata log, b is formatted, and c needs formatting.
			if err := os.RemoveAll(root + "/c"); err != nil {
				t.Fatal(err)
			}

			t.Run("metadata disk", func(t *testing.T) {
				req.Node.Disk = failedDisk{FS: fsx.OS{}, dir: root + "/a"}
				requireOneConflict(t, mustEnsure(t, req))
			})

			t.Run("data disk", func(t *testing.T) {
				req.Node.Disk = failedDisk{FS: fsx.OS{}, dir: root + "/b"}
				assessment := mustEnsure(t, req)
				if r < release.V3_7 {
					requireOneConflict(t, assessment)
					return
				}

				if !plansOnly(assessment, root+"/c") {
					t.Errorf("plan = %+v, want a plan only for c", assessment.Plan)
				}
				const indexOfB = 1
				if got := assessment.Directories[indexOfB].State; got != format.StateFailed {
					t.Errorf("state of b = %v, want %v", got, format.StateFailed)
				}
			})
		})
	}
}

// TestEnsureDoesNotBootstrapTwice verifies that a node with formatted directories does not
// bootstrap the quorum a second time.
func TestEnsureDoesNotBootstrapTwice(t *testing.T) {
	root := t.TempDir()
	r := release.Newest()
	req := newRequest(t, r, dynamicConfig+"metadata.log.dir="+root+"/m\n", root+"/d")
	req.Standalone = true

	mustApply(t, mustEnsure(t, req).Plan)
	if err := os.RemoveAll(root + "/m"); err != nil {
		t.Fatal(err)
	}
	assessment := mustEnsure(t, req)
	requireOneConflict(t, assessment)
	if got := assessment.Conflicts()[0].Path; got != root+"/m" {
		t.Fatalf("conflict in %s, want the metadata directory %s", got, root+"/m")
	}

	// The node may join the existing quorum instead.
	req.Standalone = false
	req.NoInitialControllers = true
	assessment = mustEnsure(t, req)
	if assessment.Plan == nil {
		t.Error("Ensure() with --no-initial-controllers returned no plan, want one")
	}
	if conflicts := assessment.Conflicts(); len(conflicts) != 0 {
		t.Errorf("Ensure() with --no-initial-controllers: conflicts = %+v, want none", conflicts)
	}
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
		for state := range disk.States(statesPerOperation, uint64(checked)) {
			checked++
			checkRecovery(t, req, state)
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
