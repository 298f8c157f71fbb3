//go:build kubernetes

package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	repositoryRoot = "../.."

	// waitTimeout limits each command and each wait. It is generous because CI machines are slow.
	waitTimeout = 5 * time.Minute
)

var (
	kraftctlImage  = os.Getenv("KRAFTCTL_KUBERNETES_IMAGE")  // an image that the cluster can pull
	kraftctlBinary = os.Getenv("KRAFTCTL_KUBERNETES_BINARY") // built by runTests if it is not set
	clientBinary   string                                    // built by runTests from ./client
)

func TestMain(m *testing.M) {
	if err := runTests(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runTests builds the binaries that the tests need and runs the tests. It returns an error
// only if the setup fails.
func runTests(m *testing.M) error {
	// Never use the cluster in KUBECONFIG by accident.
	if kraftctlImage == "" {
		return errors.New("run 'make conformance-kubernetes', " +
			"or set KRAFTCTL_KUBERNETES_IMAGE to use the cluster in KUBECONFIG")
	}

	// The tests look for whole sentences in the output, which doctor would otherwise wrap.
	if err := os.Setenv("COLUMNS", "10000"); err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "kraftctl-kubernetes-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	if kraftctlBinary == "" {
		kraftctlBinary = filepath.Join(dir, "kraftctl")
		if err := build(kraftctlBinary, repositoryRoot+"/cmd/kraftctl"); err != nil {
			return err
		}
	}

	// The client runs in a pod, so it is built for the architecture of the cluster.
	nodes := exec.Command("kubectl", "get", "nodes", "--output=jsonpath={.items[0].status.nodeInfo.architecture}")
	nodes.Stderr = os.Stderr
	architecture, err := nodes.Output()
	if err != nil {
		return fmt.Errorf("cannot list the Kubernetes nodes: %w", err)
	}
	clientBinary = filepath.Join(dir, "client")
	if err := build(clientBinary, "./client", "GOOS=linux", "GOARCH="+string(architecture)); err != nil {
		return err
	}

	m.Run() // the test binary exits with this result when TestMain returns
	return nil
}

// build builds a static binary of pkg, with env added to the environment of the go
// command.
func build(binary, pkg string, env ...string) error {
	cmd := exec.Command(cmp.Or(os.Getenv("GO"), "go"),
		"build", "-tags=kubernetes", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", binary, pkg)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Env = append(cmd.Env, env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot build %s: %w\n%s", pkg, err, out)
	}
	return nil
}

// skipIfShort skips a test that is too slow for the short run in CI.
func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("not part of the short run")
	}
}

// These are exit codes of kraftctl.
const (
	exitFindings = 1 // the command ran, and found a problem
	exitUsage    = 2 // for example, a permission is missing
)

// result describes a command that has exited.
type result struct {
	command        string
	code           int // -1 if the command could not start or was killed
	stdout, stderr string
}

func (r result) String() string {
	return fmt.Sprintf("%s\nexit code %d\n%s%s", r.command, r.code, r.stdout, r.stderr)
}

// err returns an error with the command and its output, or nil if the command succeeded.
func (r result) err() error {
	if r.code != 0 {
		return r.unexpected()
	}
	return nil
}

// unexpected returns an error with the command and its output, whatever its exit code.
func (r result) unexpected() error {
	return errors.New(r.String())
}

// checkCode fails the test unless the command exited with the wanted code.
func (r result) checkCode(t *testing.T, want int) {
	t.Helper()
	if r.code != want {
		t.Errorf("%s\nwant exit code %d", r, want)
	}
}

// mustSucceed ends the test if the command failed, and otherwise returns its standard output.
func (r result) mustSucceed(t *testing.T) string {
	t.Helper()
	if r.code != 0 {
		t.Fatal(r)
	}
	return r.stdout
}

// run runs a command, and kills it if it takes longer than waitTimeout.
func run(cmd *exec.Cmd) result {
	var stdout, stderr strings.Builder
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second

	if err := cmd.Start(); err != nil {
		return result{command: cmd.String(), code: -1, stderr: err.Error()}
	}
	timer := time.AfterFunc(waitTimeout, func() {
		_ = cmd.Process.Kill() // fails only if the command has just exited
	})
	defer timer.Stop()
	_ = cmd.Wait() // the exit code describes a failure

	return result{
		command: cmd.String(),
		code:    cmd.ProcessState.ExitCode(),
		stdout:  stdout.String(),
		stderr:  stderr.String(),
	}
}

// kraftctl runs kraftctl outside the cluster, as an operator would on a laptop.
func kraftctl(args ...string) result {
	return run(exec.Command(kraftctlBinary, args...))
}

// eventually repeats check until it returns nil, and ends the test if that takes too long.
func eventually(t *testing.T, description string, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()

	for {
		err := check()
		if err == nil {
			return
		}
		select {
		case <-ctx.Done():
			t.Fatalf("timed out waiting until %s: %v", description, err)
		case <-time.After(time.Second):
		}
	}
}
