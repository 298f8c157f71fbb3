package command_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// runAt runs a command line at the given time, and returns its exit code and its output with
// single spaces between the words.
func runAt(now time.Time, line string) (code int, output string) {
	app, stdout, stderr := newCapturingApp()
	app.Now = func() time.Time { return now }
	code = command.Main(strings.Fields(line), app)
	return code, strings.Join(strings.Fields(stdout.String()+stderr.String()), " ")
}

// enterStoppedCluster changes to a copy of a cluster with controller 1 and brokers 11 and 12, and
// returns a time after the end of its metadata log.
func enterStoppedCluster(t *testing.T) (stopped time.Time) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux does a process see its own lock on a log directory")
	}

	dir := t.TempDir()
	unpack := exec.Command("tar", "-xzf", repoPath("testdata/corpus/jbod.tar.gz"), "-C", dir)
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
	t.Chdir(filepath.Join(dir, "jbod", "3.9.2"))
	return time.Date(2026, 11, 21, 7, 0, 0, 0, time.UTC)
}

// simulateRunning holds Kafka's lock on a log directory until stop is called.
func simulateRunning(t *testing.T, dir string) (stop func()) {
	t.Helper()
	writeFile(t, filepath.Join(dir, fsx.NodeLockName), nil)
	lock, err := fsx.OS{}.LockNode(dir)
	if err != nil {
		t.Fatal(err)
	}
	return func() { _ = lock.Close() }
}

func mustBackUp(t *testing.T, now time.Time, args string) {
	t.Helper()
	if code, out := runAt(now, "kraftctl backup "+args); code != 0 {
		t.Fatalf("backup %s: exit code = %d, want 0; output: %s", args, code, out)
	}
}

// checkBroker12 creates a plan, and checks why broker 12 is unseen. If wantReason is empty, the
// broker must not be unseen.
func checkBroker12(t *testing.T, now time.Time, archives, wantReason string) {
	t.Helper()
	_, out := runAt(now, "kraftctl recover plan controller1 broker11/d1 broker11/d2 broker11/d3 --dead 1 --as-node 1 "+
		archives)
	isUnseen := strings.Contains(out, "Back up broker 12 ")
	if !strings.Contains(out, "recover apply") || isUnseen != (wantReason != "") || !strings.Contains(out, wantReason) {
		t.Errorf("plan with %s at %v: broker 12 is unseen = %t, want the reason %q; output: %s",
			archives, now, isUnseen, wantReason, out)
	}
}

func TestRecoverIgnoresOldBackup(t *testing.T) {
	stopped := enterStoppedCluster(t)
	mustBackUp(t, stopped, "broker12 --out 12.tar.zst")

	checkBroker12(t, stopped.Add(59*time.Minute), "12.tar.zst", "")
	checkBroker12(t, stopped.Add(61*time.Minute), "12.tar.zst", "more than 60 minutes old")
	checkBroker12(t, stopped.Add(-10*time.Minute), "12.tar.zst", "dated in the future")
}

func TestRecoverIgnoresBackupOfRunningBroker(t *testing.T) {
	stopped := enterStoppedCluster(t)
	mustBackUp(t, stopped, "broker12 --out before.tar.zst")

	stop := simulateRunning(t, "broker12/d1")
	mustBackUp(t, stopped.Add(time.Minute), "broker12 --out running.tar.zst")
	if code, out := runAt(stopped, "kraftctl backup broker12 --stopped --out refused.tar.zst"); code != 3 {
		t.Errorf("backup --stopped of a running broker: exit code = %d, want 3; output: %s", code, out)
	}
	stop()
	mustBackUp(t, stopped.Add(2*time.Minute), "broker12 --out after.tar.zst")

	now := stopped.Add(3 * time.Minute)
	checkBroker12(t, now, "running.tar.zst", "broker 12 was running during the backup")
	checkBroker12(t, now, "before.tar.zst running.tar.zst", "broker 12 ran after the backup")
	checkBroker12(t, now, "before.tar.zst running.tar.zst after.tar.zst", "")
}

func TestRecoverIgnoresBackupFromBeforeRegistration(t *testing.T) {
	stopped := enterStoppedCluster(t)

	// The broker's log ends before its latest registration, and the controller's log continues
	// after the backup.
	if err := os.Truncate("broker12/d1/__cluster_metadata-0/00000000000000000000.log", firstBatchSize(t)); err != nil {
		t.Fatal(err)
	}
	beforeLogEnd := time.Date(2026, 11, 21, 6, 34, 40, 0, time.UTC)
	runAt(beforeLogEnd, "kraftctl backup broker12 --out 12.tar.zst")

	checkBroker12(t, stopped, "12.tar.zst", "broker 12 ran after the backup")
}

// firstBatchSize returns the size of the first batch in the metadata log of controller 1.
func firstBatchSize(t *testing.T) int64 {
	t.Helper()
	data, err := os.ReadFile("controller1/__cluster_metadata-0/00000000000000000000.log")
	if err != nil {
		t.Fatal(err)
	}
	header, err := record.ParseHeader(data)
	if err != nil {
		t.Fatal(err)
	}
	return int64(header.Size())
}

// The nightly backup of a controller must not look like a controller that is still running.
func TestRecoverAppliesBackupOfRunningController(t *testing.T) {
	stopped := enterStoppedCluster(t)
	stop := simulateRunning(t, "controller1")
	mustBackUp(t, stopped, "controller1 --out 1.tar.zst")
	stop()

	_, out := runAt(stopped, "kraftctl recover plan 1.tar.zst --dead 1 --as-node 1 --allow-unseen-brokers")
	if !strings.Contains(out, "kraftctl recover apply 1.tar.zst") {
		t.Errorf("the plan has no command that applies it: %s", out)
	}
}

// A backup shows a node's present log only if it is recent, was not scheduled, and the node was stopped.
func TestCompareKnowsWhetherBackupIsCurrent(t *testing.T) {
	stopped := enterStoppedCluster(t)
	mustBackUp(t, stopped, "controller1 --out stopped.tar.zst")
	mustBackUp(t, stopped, "controller1 --out scheduled-{time}.tar.zst")
	stop := simulateRunning(t, "controller1")
	mustBackUp(t, stopped, "controller1 --out running.tar.zst")
	stop()
	scheduled, err := filepath.Glob("scheduled-*.tar.zst")
	if err != nil || len(scheduled) != 1 {
		t.Fatalf("scheduled backups = %q, %v; want 1", scheduled, err)
	}

	tests := []struct {
		archive     string
		age         time.Duration
		wantIsStale bool
	}{
		{archive: "stopped.tar.zst"},
		{archive: "stopped.tar.zst", age: 2 * time.Hour, wantIsStale: true},
		{archive: scheduled[0], wantIsStale: true},
		{archive: "running.tar.zst", wantIsStale: true},
	}
	for _, test := range tests {
		_, out := runAt(stopped.Add(test.age), "kraftctl inspect compare broker12 "+test.archive)
		if isStale := strings.Contains(out, "is a backup or an earlier state"); isStale != test.wantIsStale {
			t.Errorf("compare with %+v: stale = %t; output: %s", test, isStale, out)
		}
	}
}
