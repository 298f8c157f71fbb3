package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"go.yaml.in/yaml/v3"
)

const repoRoot = "../.."

// The files of two repositories on which the action and the hooks run.
var (
	validFiles = map[string]string{
		"README.md":    "# Kafka\n",
		"compose.yaml": "services: {redis: {image: redis}}\n",
		"conf/server.properties": "process.roles=broker\nnode.id=1\nlog.dirs=/data\n" +
			"controller.quorum.voters=2@c2:9093\ncontroller.listener.names=CONTROLLER\n",
	}
	brokenFiles = map[string]string{
		"README.md":              validFiles["README.md"],
		"compose.yaml":           validFiles["compose.yaml"],
		"conf/server.properties": "process.roles=broker\nnode.id=one\n", // Kafka rejects this ID.
	}
)

// newWorkspace writes files to a new directory and returns its path.
func newWorkspace(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// buildBinary builds kraftctl and returns its path.
func buildBinary(t *testing.T) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "kraftctl")
	if out, err := exec.Command("go", "build", "-o", binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("building kraftctl: %v\n%s", err, out)
	}
	return binary
}

// readYAML decodes a file in the repository root.
func readYAML(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, name))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		t.Fatal(err)
	}
}

// exitCode returns the exit code of a process, given the result of running it.
func exitCode(t *testing.T, err error) int {
	t.Helper()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	if err != nil {
		t.Fatal(err)
	}
	return 0
}

// requirePrograms skips the test unless all programs are installed.
func requirePrograms(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
}

// repoPath returns the absolute path of a file in the repository.
func repoPath(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(repoRoot, name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}
