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

func ensureRequest(t *testing.T, r release.Release, root string) format.Request {
	return format.Request{Release: r, Node: node(t, r, staticConfig, root+"/a", root+"/b"), ClusterID: testCluster}
}

func assessed(t *testing.T, req format.Request) *format.Assessment {
	t.Helper()
	a, err := format.Ensure(seeded(req))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func apply(t *testing.T, plan *format.Plan) {
	t.Helper()
	if err := plan.Apply(t.Context(), fsx.OS{}); err != nil {
		t.Fatal(err)
	}
}

func TestEnsureOnEveryRelease(t *testing.T) {
	for _, r := range release.All() {
		root := t.TempDir()
		req := ensureRequest(t, r, root)
		if r < release.V3_7 {
			req.Node.Roles.Broker = r >= release.V3_4
		}
		a := assessed(t, req)
		if a.Plan == nil || len(a.Plan.Directories) != 2 {
			t.Fatalf("%s: %+v", r, a)
		}
		apply(t, a.Plan)
		if again := assessed(t, req); again.Plan != nil || len(again.Conflicts()) != 0 {
			t.Errorf("%s: a second ensure would work again: %+v", r, again.Directories)
		}
		if err := os.RemoveAll(root + "/b"); err != nil {
			t.Fatal(err)
		}
		after := assessed(t, req)
		if after.Plan == nil || len(after.Plan.Directories) != 1 || after.Plan.Directories[0].Dir != root+"/b" {
			t.Errorf("%s: a replaced directory gives %+v", r, after)
		}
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
		"another cluster":   {write("version=1\nnode.id=1\ncluster.id=" + otherID + "\n"), "belongs to cluster " + otherID},
		"another node":      {write("version=1\nnode.id=2\ncluster.id=" + testCluster + "\n"), "belongs to node 2"},
		"ZooKeeper":         {write("version=0\nbroker.id=1\n"), "ZooKeeper"},
		"garbage":           {write("version=x\n"), "cannot read meta.properties"},
		"reserved ID":       {write(v1 + "directory.id=AAAAAAAAAAAAAAAAAAAAAQ\n"), "reserved by Kafka"},
		"a file":            {func(t *testing.T, dir string) { putFile(t, dir) }, "cannot read"},
		"a directory there": {func(t *testing.T, dir string) { makeDir(t, dir+"/meta.properties") }, "cannot read meta.properties"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			test.prepare(t, root+"/b")
			a := assessed(t, ensureRequest(t, release.Newest(), root))
			if a.Plan != nil || len(a.Conflicts()) != 1 || !strings.Contains(a.Conflicts()[0].Reason, test.want) {
				t.Fatalf("directories %+v", a.Directories)
			}
			if _, err := os.Stat(root + "/a"); err == nil {
				t.Error("a conflict in one directory let another be made")
			}
		})
	}
}

func putFile(t *testing.T, path string) {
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
	apply(t, assessed(t, req).Plan)
	data, err := os.ReadFile(root + "/a/meta.properties")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+"/b/meta.properties", data, 0o600); err != nil {
		t.Fatal(err)
	}
	if a := assessed(t, req); len(a.Conflicts()) != 1 || !strings.Contains(a.Conflicts()[0].Reason, "one directory is a copy of the other") {
		t.Errorf("directories %+v", a.Directories)
	}
}

// failedDisk is a file system on which one directory gives nothing but I/O errors.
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

// A broker starts without a disk that failed, unless the metadata log was on it, or it is older than 3.7.
func TestEnsureWithoutAFailedDisk(t *testing.T) {
	for _, r := range release.All() {
		root := t.TempDir()
		req := format.Request{Release: r, Node: node(t, r, staticConfig, root+"/a", root+"/b", root+"/c"), ClusterID: testCluster}
		if r < release.V3_7 {
			req.Node.Roles.Broker = false
		}
		apply(t, assessed(t, req).Plan)
		if err := os.RemoveAll(root + "/c"); err != nil {
			t.Fatal(err)
		}
		for _, failed := range []string{"/a", "/b"} {
			req.Node.Disk = failedDisk{fsx.OS{}, root + failed}
			a, err := format.Ensure(seeded(req))
			if err != nil {
				t.Fatal(err)
			}
			if failed == "/a" || r < release.V3_7 {
				if len(a.Conflicts()) != 1 || a.Plan != nil {
					t.Errorf("%s %s: %+v", r, failed, a)
				}
				continue
			}
			if a.Plan == nil || len(a.Plan.Directories) != 1 || a.Plan.Directories[0].Dir != root+"/c" ||
				a.Directories[1].State != format.StateFailed {
				t.Errorf("%s %s: %+v", r, failed, a)
			}
		}
	}
}

// Once others of its directories are formatted, a founder of a quorum must not found it again.
func TestEnsureDoesNotFoundTwice(t *testing.T) {
	root := t.TempDir()
	r := release.Newest()
	req := format.Request{
		Release: r, Node: node(t, r, dynamicConfig+"metadata.log.dir="+root+"/m\n", root+"/d"), ClusterID: testCluster, Standalone: true,
	}
	apply(t, assessed(t, req).Plan)
	if err := os.RemoveAll(root + "/m"); err != nil {
		t.Fatal(err)
	}
	a := assessed(t, req)
	if len(a.Conflicts()) != 1 || a.Conflicts()[0].Path != root+"/m" || a.Plan != nil {
		t.Fatalf("directories %+v", a.Directories)
	}
	req.Standalone, req.NoInitialControllers = false, true
	if a := assessed(t, req); a.Plan == nil || len(a.Conflicts()) != 0 {
		t.Errorf("joining again is refused too: %+v", a.Directories)
	}
}

// Whatever moment the power fails at, ensure then finishes the node.
func TestEnsureCompletesAfterPowerCut(t *testing.T) {
	r := release.Newest()
	req := format.Request{Release: r, Node: node(t, r, dynamicConfig+"metadata.log.dir=/m\n", "/d", "/e"), ClusterID: testCluster, Standalone: true}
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
			finish(t, req, state)
		}
	}
	if err := plan.Apply(t.Context(), disk); err != nil {
		t.Fatal(err)
	}
	if checked < 50 {
		t.Fatalf("only %d states were tried", checked)
	}
}

// finish runs ensure on what a power cut left, twice.
func finish(t *testing.T, req format.Request, state *crash.Disk) {
	t.Helper()
	req.Node.Disk = state
	a, err := format.Ensure(seeded(req))
	if err != nil || len(a.Conflicts()) > 0 {
		t.Fatalf("after a power cut: %v, %+v", err, a)
	}
	if a.Plan != nil {
		if err := a.Plan.Apply(t.Context(), state); err != nil {
			t.Fatal(err)
		}
	}
	if a, err = format.Ensure(seeded(req)); err != nil || a.Plan != nil || len(a.Conflicts()) > 0 {
		t.Fatalf("ensure did not complete the node: %v, %+v", err, a)
	}
}
