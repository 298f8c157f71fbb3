package ensure_test

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const (
	clusterID = "MkU3OEVBNTcwNTJENDM2Qg"
	otherID   = "q1Sh-9_ISia_zwGINzRvyQ"
)

// fakeProcess is the clock, the connector and the notes of a test. Its clock advances only
// when ensure sleeps, and every connection is refused without using the network.
type fakeProcess struct {
	now   time.Time
	slept time.Duration
	notes []string

	warnings []string
}

func (p *fakeProcess) env() ensure.Env {
	return ensure.Env{
		Now: func() time.Time { return p.now.Add(p.slept) },
		After: func(duration time.Duration) <-chan time.Time {
			p.slept += duration
			return time.After(0)
		},
		Rand:             rand.NewChaCha8([32]byte{}),
		Connector:        p,
		Notes:            p,
		Interruptible:    context.WithCancel,
		OverlapDiskReads: func() func() { return func() {} },
	}
}

func (p *fakeProcess) Connect(options kafka.Options) (*kafka.Cluster, error) {
	options.Dial = func(context.Context, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return kafka.Connect(options)
}

func (p *fakeProcess) ClusterState(options kafka.Options) (*image.Image, error) {
	return nil, p.ReadClusterLog(options, nil)
}

func (p *fakeProcess) ReadClusterLogSince(options kafka.Options, _ int64, read func(*metalog.Log) error) error {
	return p.ReadClusterLog(options, read)
}

func (p *fakeProcess) ReadClusterLog(options kafka.Options, _ func(*metalog.Log) error) error {
	cluster, err := p.Connect(options)
	if err != nil {
		return err
	}
	view, err := kafka.OpenView(cluster, kafka.ViewOptions{Now: p.now})
	if err != nil {
		return err
	}
	return view.Close()
}

func (p *fakeProcess) AllUnreachable([]string) bool { return true }

func (p *fakeProcess) HostResolver() kafka.HostResolver { return simulate.LookupHost }

func (p *fakeProcess) Note(message string, _ ...string) { p.notes = append(p.notes, message) }

func (p *fakeProcess) Warn(message string) { p.warnings = append(p.warnings, message) }

func (p *fakeProcess) Advise(message string) { p.Note(message) }

func (p *fakeProcess) WarningCount() int { return len(p.warnings) }

func (p *fakeProcess) Diagnose(finding.Report) {}

// newBroker returns the request for a broker with the given value of log.dirs.
func newBroker(t *testing.T, logDirs string) (ensure.Request, *fakeProcess) {
	t.Helper()
	const settings = `process.roles=broker
node.id=4
listeners=PLAINTEXT://127.0.0.1:0
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:9093
log.dirs=`
	return newRequest(t, release.V3_9, settings+filepath.ToSlash(logDirs))
}

// newRequest returns the request for a node of a new cluster with the given configuration file.
func newRequest(t *testing.T, version release.Release, settings string) (ensure.Request, *fakeProcess) {
	t.Helper()
	process := &fakeProcess{now: time.Date(2026, time.March, 1, 0, 0, 0, 0, time.UTC)}
	node, err := ensure.LoadNode(ensure.Input{
		File:     &source.ConfigFile{Name: "server.properties", Text: []byte(settings)},
		Detected: kafkaversion.Result{Release: version, From: kafkaversion.Flag},
		Version:  facts.Observe(version),
	}, process)
	if err != nil {
		t.Fatal(err)
	}
	return ensure.Request{
		Env:        process.env(),
		Node:       node,
		Format:     format.Request{ClusterID: clusterID},
		FirstVoter: -1,

		FirstDeploymentUntil: process.now.Add(time.Hour),
	}, process
}

// mustRun returns the result for a node that must be allowed to start.
func mustRun(t *testing.T, request ensure.Request) ensure.Result {
	t.Helper()
	result, err := ensure.Run(t.Context(), request)
	if err != nil || result.Refusal != nil {
		t.Fatalf("Run() error = %v, refusal = %v, want neither; findings: %+v", err, result.Refusal, result.Findings)
	}
	return result
}

func TestRunFormatsOnce(t *testing.T) {
	root := t.TempDir()
	ours, other, foreign := filepath.Join(root, "a"), filepath.Join(root, "b"), filepath.Join(root, "c")

	// Each step sees the directories that the previous one has left.
	steps := []struct {
		name        string
		clusterID   string
		logDirs     []string // by default, only ours
		dryRun      bool
		wantAction  start.Action
		wantChanged bool
		wantRefusal fault.Kind
	}{
		{name: "dry run", clusterID: clusterID, dryRun: true, wantAction: start.Format},
		{name: "first start", clusterID: clusterID, wantAction: start.Format, wantChanged: true},
		{name: "restart", clusterID: clusterID, wantAction: start.Start},
		{name: "other ID", clusterID: otherID, wantAction: start.Refuse, wantRefusal: fault.Conflict},
		{
			name: "added directory", clusterID: clusterID, logDirs: []string{ours, other},
			wantAction: start.Format, wantChanged: true,
		},
		{
			name: "node of another cluster", clusterID: otherID, logDirs: []string{foreign},
			wantAction: start.Format, wantChanged: true,
		},
		{
			name: "other ID in the last directory", clusterID: clusterID, logDirs: []string{ours, other, foreign},
			wantAction: start.Refuse, wantRefusal: fault.Conflict,
		},
		{
			name: "other ID in the second directory", clusterID: clusterID, logDirs: []string{ours, foreign, other},
			wantAction: start.Refuse, wantRefusal: fault.Conflict,
		},
	}
	for _, step := range steps {
		request, _ := newBroker(t, cmp.Or(strings.Join(step.logDirs, ","), ours))
		request.Format.ClusterID = step.clusterID
		request.DryRun = step.dryRun
		before := readFiles(t, root)
		result, err := ensure.Run(t.Context(), request)
		if err != nil {
			t.Fatalf("%s: Run() failed: %v", step.name, err)
		}

		if result.Decision.Action != step.wantAction || result.Changed != step.wantChanged {
			t.Errorf("%s: Run() decided %v with Changed = %t, want %v with Changed = %t",
				step.name, result.Decision.Action, result.Changed, step.wantAction, step.wantChanged)
		}
		if fault.KindOf(result.Refusal) != step.wantRefusal {
			t.Errorf("%s: Refusal = %v, want an error of kind %d", step.name, result.Refusal, step.wantRefusal)
		}
		if after := readFiles(t, root); !step.wantChanged && !maps.Equal(before, after) {
			t.Errorf("%s: Run() changed the files from %q to %q", step.name, before, after)
		}
	}
}

// readFiles returns the contents of the files below dir, by path.
func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		files[path] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestRunWithoutDeadlineLeavesDiskEmpty(t *testing.T) {
	logDir := filepath.Join(t.TempDir(), "data")
	request, _ := newBroker(t, logDir)
	request.FirstDeploymentUntil = time.Time{}

	result, err := ensure.Run(t.Context(), request)
	if err != nil || result.Decision.Action != start.Wait {
		t.Errorf("Run() = %q, error %v, want %q", result.Decision.Action, err, start.Wait)
	}
	if _, err := os.Stat(logDir); err == nil {
		t.Errorf("Run() created %s, want no change", logDir)
	}
}

func TestRunWaitsForClusterAfterFirstDeployment(t *testing.T) {
	logDir := t.TempDir()
	request, process := newBroker(t, logDir)
	request.FirstDeploymentUntil = process.now.Add(-time.Hour)
	request.Wait = 3 * time.Second

	result, err := ensure.Run(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	if result.Decision.Action != start.Wait || fault.KindOf(result.Refusal) != fault.Findings {
		t.Errorf("Run() decided %v with the refusal %v, want to wait", result.Decision.Action, result.Refusal)
	}
	if process.slept != request.Wait {
		t.Errorf("Run() slept for %s, want %s", process.slept, request.Wait)
	}
	if len(process.notes) != 1 || !strings.Contains(process.notes[0], "cannot start yet") {
		t.Errorf("notes = %q, want one note about the wait", process.notes)
	}
	if entries, err := os.ReadDir(logDir); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir(%s) = %v, %v; want an empty directory", logDir, entries, err)
	}
}

func TestRunRejectsEmptyClusterID(t *testing.T) {
	request, _ := newBroker(t, t.TempDir())
	request.Format.ClusterID = ""
	if _, err := ensure.Run(t.Context(), request); fault.KindOf(err) != fault.Usage {
		t.Errorf("Run() error = %v, want a usage error", err)
	}
}

func TestRunTakesClusterIDFromDisk(t *testing.T) {
	request, _ := newBroker(t, t.TempDir())
	mustRun(t, request)

	request.Format.ClusterID = quorum.Auto
	if got := mustRun(t, request).ClusterID; got != clusterID {
		t.Errorf("ClusterID = %q, want %q", got, clusterID)
	}
}

func TestRunRetriesWhileDirectoryIsLocked(t *testing.T) {
	logDir := t.TempDir()
	lock, err := fsx.OS{}.LockDir(logDir)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()

	request, _ := newBroker(t, logDir)
	request.Env.After = func(time.Duration) <-chan time.Time {
		_ = lock.Close() // the other process ends during the first pause
		return time.After(0)
	}
	if !mustRun(t, request).Changed {
		t.Error("Changed = false, want the directory to be formatted after the lock is released")
	}
}

func TestRunWarnsAboutCorruptRecoveryMarker(t *testing.T) {
	logDir := t.TempDir()
	request, process := newBroker(t, logDir)
	mustRun(t, request)
	if err := os.WriteFile(filepath.Join(logDir, ensure.RecoveryMarkerName), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}

	process.warnings = nil
	mustRun(t, request)
	if len(process.warnings) != 1 || !strings.Contains(process.warnings[0], ensure.RecoveryMarkerName) {
		t.Errorf("warnings = %q, want one about the marker", process.warnings)
	}
}
