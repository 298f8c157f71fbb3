//go:build unix

package renderer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/validate/render"
)

// installTool puts a shell script first in PATH, where every user can run it. It returns the
// directory of the script.
func installTool(t *testing.T, name, script string) string {
	t.Helper()
	dir := t.TempDir()

	// TempDir creates two levels of directories, and other users must be able to enter both.
	for _, level := range []string{dir, filepath.Dir(dir)} {
		if err := os.Chmod(level, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return dir
}

// chartJob returns a job for a minimal Helm chart whose directory name looks like an option.
func chartJob() *render.Job {
	return &render.Job{
		Project: render.Project{Tool: render.Helm, File: "-c/Chart.yaml"},
		Files:   []render.File{{Name: "-c/Chart.yaml", Data: []byte("name: kafka\n")}},
	}
}

func TestEnvironmentIsNotInherited(t *testing.T) {
	installTool(t, "helm", "env")
	t.Setenv("HELM_PLUGINS", "inherited")
	t.Setenv("TOKEN", "inherited")

	got, err := Run(t.Context(), chartJob(), Timeout)
	if err != nil {
		t.Fatalf("Run() failed: %v", err)
	}
	if strings.Contains(string(got), "=inherited") {
		t.Errorf("got environment %s, want no inherited variables", got)
	}
}

func TestTimeoutKillsChildren(t *testing.T) {
	dir := installTool(t, "helm", `(sleep 1; touch "$0.survived") & wait`)

	_, err := Run(t.Context(), chartJob(), 200*time.Millisecond)
	if err == nil || !strings.Contains(err.Error(), "did not finish") {
		t.Errorf("got error %v, want a timeout", err)
	}

	// A surviving child would create its file after one second.
	time.Sleep(1500 * time.Millisecond)
	if _, err := os.Stat(filepath.Join(dir, "helm.survived")); err == nil {
		t.Error("a child process survived the timeout")
	}
}

func TestOutputIsBounded(t *testing.T) {
	installTool(t, "helm", "cat /dev/zero")
	_, err := Run(t.Context(), chartJob(), Timeout)
	if err == nil || !strings.Contains(err.Error(), "output exceeded 32 MiB") {
		t.Errorf("got error %v, want an error about the size", err)
	}
}

func TestKubectlReplacesKustomize(t *testing.T) {
	dir := installTool(t, "kubectl", `echo "$1"`)
	t.Setenv("PATH", dir) // hides any real kustomize
	job := chartJob()
	job.Tool = render.Kustomize

	got, err := Run(t.Context(), job, Timeout)
	if err != nil {
		t.Fatalf("Run() failed: %v", err)
	}
	if want := "kustomize\n"; string(got) != want {
		t.Errorf("got subcommand %q, want %q", got, want)
	}
}

func TestRootIsDroppedForRestrictedJob(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("requires root")
	}
	// The arguments are "template" and the directory of the copied chart.
	installTool(t, "helm", `id -u; cat "$2/Chart.yaml"`)
	job := chartJob()
	job.Restricted = true

	got, err := Run(t.Context(), job, Timeout)
	if err != nil {
		t.Fatalf("Run() failed: %v", err)
	}
	if want := fmt.Sprintf("%d\nname: kafka\n", nobody); string(got) != want {
		t.Errorf("Run() = %q, want %q", got, want)
	}
}
