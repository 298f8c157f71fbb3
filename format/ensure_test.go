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
	a, err := format.Ensure(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// plansOnly reports whether the assessment plans to format dir and no other directory.
func plansOnly(a *format.Assessment, dir string) bool {
	return a.Plan != nil && len(a.Plan.Directories) == 1 && a.Plan.Directories[0].Dir == dir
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
			if r < release.V3_7 {
				req.Node.Roles.Broker = r >= release.V3_4
			}
			a := mustEnsure(t, req)
			if a.Plan == nil || len(a.Plan.Directories) != 2 {
				t.Fatalf("Kafka %s: Ensure() = %+v, want a plan for 2 directories", r, a)
			}
			mustApply(t, a.Plan)
			if again := mustEnsure(t, req); again.Plan != nil || len(again.Conflicts()) != 0 {
				t.Errorf("%s: second Ensure() = %+v, want no plan and no conflicts", r, again.Directories)
			}

			if err := os.RemoveAll(root + "/b"); err != nil {
				t.Fatal(err)
			}
			after := mustEnsure(t, req)
			if !plansOnly(after, root+"/b") {
				t.Errorf("%s: Ensure() after removing b = %+v, want a plan for b", r, after)
			}
		})
	}
}

func TestEnsureConflicts(t *testing.T) {
	write := func(content string) func(t *testing.T, dir string) {
		return func(t *testing.T, dir string) {
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	v1 := "version=1\nnode.id=1\ncluster.id=" + testCluster + "\n"
	tests := map[string]struct {
		prepare func(t *testing.T, dir string)
		want    string
	}{
		"another cluster": {
			prepare: write("version=1\nnode.id=1\ncluster.id=" + otherID + "\n"),
			want:    "belongs to cluster " + otherID,
		},
		"another node": {
			prepare: write("version=1\nnode.id=2\ncluster.id=" + testCluster + "\n"),
			want:    "belongs to node 2",
		},
		"ZooKeeper": {
			prepare: write("version=0\nbroker.id=1\n"),
			want:    "ZooKeeper",
		},
		"garbage": {
			prepare: write("version=x\n"),
			want:    "cannot read meta.properties",
		},
		"reserved ID": {
			prepare: write(v1 + "directory.id=AAAAAAAAAAAAAAAAAAAAAQ\n"),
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
			a := mustEnsure(t, ensureRequest(t, release.Newest(), root))
			if a.Plan != nil || len(a.Conflicts()) != 1 || !strings.Contains(a.Conflicts()[0].Reason, test.want) {
				t.Fatalf("Directories = %+v, want no plan and one conflict about %q", a.Directories, test.want)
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

func TestEnsureFindsCopies(t *testing.T) {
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

	a := mustEnsure(t, req)
	const want = "one directory is a copy of the other"
	if len(a.Conflicts()) != 1 || !strings.Contains(a.Conflicts()[0].Reason, want) {
		t.Errorf("Directories = %+v, want one conflict about %q", a.Directories, want)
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

			if err := os.RemoveAll(root + "/c"); err != nil {
				t.Fatal(err)
			}

			for _, failed := range []string{"/a", "/b"} {
				req.Node.Disk = failedDisk{FS: fsx.OS{}, dir: root + failed}
				a, err := format.Ensure(seeded(req))
				if err != nil {
					t.Fatal(err)
				}

				holdsMetadataLog := failed == "/a"
				if holdsMetadataLog || r < release.V3_7 {
					if len(a.Conflicts()) != 1 || a.Plan != nil {
						t.Errorf("failed disk %s: Ensure() = %+v, want one conflict and no plan", failed, a)
					}
					continue
				}

				if !plansOnly(a, root+"/c") || a.Directories[1].State != format.StateFailed {
					t.Errorf("failed disk %s: Ensure() = %+v, want StateFailed and a plan for c", failed, a)
				}
			}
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
	a := mustEnsure(t, req)
	if len(a.Conflicts()) != 1 || a.Conflicts()[0].Path != root+"/m" || a.Plan != nil {
		t.Fatalf("Directories = %+v, want no plan and one conflict in the metadata directory", a.Directories)
	}

	req.Standalone = false
	req.NoInitialControllers = true
	if a := mustEnsure(t, req); a.Plan == nil || len(a.Conflicts()) != 0 {
		t.Errorf("Ensure() with --no-initial-controllers = %+v, want a plan", a.Directories)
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

	checked := 0
	disk.After = func(crash.Operation) {
		for state := range disk.States(8, uint64(checked)) {
			checked++
			checkRecovery(t, req, state)
		}
	}
	if err := plan.Apply(t.Context(), disk); err != nil {
		t.Fatal(err)
	}
	if checked < 50 {
		t.Fatalf("checked %d crash states, want at least 50", checked)
	}
}

// checkRecovery verifies that one Ensure completes the state left by a power failure.
func checkRecovery(t *testing.T, req format.Request, state *crash.Disk) {
	t.Helper()
	req.Node.Disk = state
	a, err := format.Ensure(seeded(req))
	if err != nil || len(a.Conflicts()) > 0 {
		t.Fatalf("Ensure() after a power failure = %+v, %v; want no conflicts", a, err)
	}
	if a.Plan != nil {
		if err := a.Plan.Apply(t.Context(), state); err != nil {
			t.Fatal(err)
		}
	}

	a, err = format.Ensure(seeded(req))
	if err != nil || a.Plan != nil || len(a.Conflicts()) > 0 {
		t.Fatalf("second Ensure() = %+v, %v; want no plan and no conflicts", a, err)
	}
}
