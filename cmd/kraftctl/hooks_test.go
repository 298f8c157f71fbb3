package main

// This file tests the GitHub Action and the pre-commit hooks that the repository publishes.

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const repoRoot = "../.."

// newWorkspace creates a repository with a valid Compose file and, if broken is set, a
// configuration that Kafka rejects.
func newWorkspace(t *testing.T, broken bool) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{"README.md": "# Kafka\n", "compose.yaml": "services: {redis: {image: redis}}\n"}
	if broken {
		files["conf/server.properties"] = "process.roles=broker\nnode.id=one\n"
	}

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
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	if err != nil {
		t.Fatal(err)
	}
	return 0
}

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

// action is the part of action.yml that is needed to run it.
type action struct {
	Inputs map[string]struct{ Default string }
	Runs   struct {
		Steps []struct {
			Run string
			Env map[string]string
		}
	}
}

// actionExpression captures the name in an expression such as ${{ inputs.path }}.
var actionExpression = regexp.MustCompile(`\$\{\{ *([\w.-]+) *\}\}`)

// expand evaluates the expressions in text, with the default value for each input.
func (a *action) expand(t *testing.T, text string) string {
	t.Helper()
	return actionExpression.ReplaceAllStringFunc(text, func(expression string) string {
		name := actionExpression.FindStringSubmatch(expression)[1]
		if input, ok := strings.CutPrefix(name, "inputs."); ok {
			return a.Inputs[input].Default
		}
		if name != "github.action_ref" {
			t.Fatalf("the test does not support the expression %s", expression)
		}
		return "main"
	})
}

// run runs the shell steps in workspace until one fails, as GitHub's runner does.
func (a *action) run(t *testing.T, workspace, runnerTemp string) (code int, output string) {
	t.Helper()
	var out bytes.Buffer
	for _, step := range a.Runs.Steps {
		if step.Run == "" {
			continue
		}
		script := filepath.Join(runnerTemp, "step.sh")
		if err := os.WriteFile(script, []byte(a.expand(t, step.Run)), 0o600); err != nil {
			t.Fatal(err)
		}

		cmd := exec.Command("bash", "--noprofile", "--norc", "-eo", "pipefail", script)
		cmd.Dir = workspace
		cmd.Stdout = &out
		cmd.Stderr = &out
		cmd.Env = append(os.Environ(),
			"GITHUB_ACTION_PATH="+repoPath(t, "."),
			"RUNNER_TEMP="+runnerTemp,
			"GITHUB_WORKSPACE="+workspace,
			"GITHUB_OUTPUT="+filepath.Join(workspace, "output"),
			"GITHUB_STEP_SUMMARY="+filepath.Join(workspace, "summary"),
		)
		for name, value := range step.Env {
			cmd.Env = append(cmd.Env, name+"="+a.expand(t, value))
		}

		if code := exitCode(t, cmd.Run()); code != 0 {
			return code, out.String()
		}
	}
	return 0, out.String()
}

func TestAction(t *testing.T) {
	requirePrograms(t, "bash")
	var definition action
	readYAML(t, "action.yml", &definition)
	runnerTemp := t.TempDir()

	tests := []struct {
		name       string
		broken     bool
		wantCode   int
		wantOutput string
	}{
		{name: "valid"},
		{name: "broken", broken: true, wantCode: 1, wantOutput: "::error file=conf/server.properties,line="},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			workspace := newWorkspace(t, test.broken)
			code, output := definition.run(t, workspace, runnerTemp)
			if code != test.wantCode {
				t.Errorf("exit code = %d, want %d; output:\n%s", code, test.wantCode, output)
			}
			if !strings.Contains(output, test.wantOutput) {
				t.Errorf("output = %q, want it to contain %q", output, test.wantOutput)
			}

			summary, err := os.ReadFile(filepath.Join(workspace, "summary"))
			if err != nil {
				t.Fatalf("reading the job summary: %v", err)
			}
			if !strings.Contains(string(summary), "Kafka") {
				t.Errorf("job summary = %q, want a text that mentions Kafka", summary)
			}
		})
	}
}

// hook is an entry of .pre-commit-hooks.yaml.
type hook struct {
	ID            string
	Entry         string // the program and its first arguments
	Files         string // a pattern for the names of the files to check
	Args          []string
	PassFilenames *bool `yaml:"pass_filenames"` // defaults to true
}

// command returns the command that pre-commit runs in workspace, or nil if it skips the
// hook because no file matches.
func (h hook) command(t *testing.T, workspace string) *exec.Cmd {
	t.Helper()
	pattern := regexp.MustCompile(h.Files)
	var matching []string
	for _, name := range []string{"README.md", "compose.yaml", "conf/server.properties"} {
		if _, err := os.Stat(filepath.Join(workspace, name)); err == nil && pattern.MatchString(name) {
			matching = append(matching, name)
		}
	}
	if len(matching) == 0 {
		return nil
	}

	entry := strings.Fields(h.Entry)
	args := slices.Concat(entry[1:], h.Args)
	if h.PassFilenames == nil || *h.PassFilenames {
		args = append(args, matching...)
	}
	cmd := exec.Command(repoPath(t, entry[0]), args...)
	cmd.Dir = workspace
	return cmd
}

func TestHooks(t *testing.T) {
	var hooks []hook
	readYAML(t, ".pre-commit-hooks.yaml", &hooks)
	requirePrograms(t, "bash")

	tests := []struct {
		name     string
		broken   bool
		wantCode int
	}{
		{name: "valid", broken: false, wantCode: 0},
		{name: "broken", broken: true, wantCode: 1},
	}
	for _, h := range hooks {
		for _, test := range tests {
			t.Run(h.ID+" "+test.name, func(t *testing.T) {
				cmd := h.command(t, newWorkspace(t, test.broken))
				if cmd == nil {
					return // pre-commit would not run the hook.
				}
				out, err := cmd.CombinedOutput()
				if code := exitCode(t, err); code != test.wantCode {
					t.Errorf("exit code = %d, want %d; output:\n%s", code, test.wantCode, out)
				}
			})
		}
	}
}
