// These tests check the files in the repository's root that integrate the linter with
// GitHub Actions and pre-commit.

package output_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// readRepositoryFile returns the content of a file, given its path from the repository's root.
func readRepositoryFile(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestGitHubAction checks that every input of the action reaches its script, and that
// inputs are passed only in variables. An expression inside a script allows code injection.
func TestGitHubAction(t *testing.T) {
	var action struct {
		Inputs map[string]struct{ Description string }
		Runs   struct {
			Using string
			Steps []struct {
				Run string
				Env map[string]string
			}
		}
	}
	source := readRepositoryFile(t, "action.yml")
	if err := yaml.Unmarshal([]byte(source), &action); err != nil {
		t.Fatalf("action.yml: %v", err)
	}
	if action.Runs.Using != "composite" {
		t.Fatalf("runs.using = %q, want composite", action.Runs.Using)
	}
	if len(action.Inputs) == 0 {
		t.Fatal("the action has no inputs")
	}

	for name, input := range action.Inputs {
		if input.Description == "" {
			t.Errorf("input %s has no description", name)
		}
		if !strings.Contains(source, "${{ inputs."+name+" }}") {
			t.Errorf("input %s is not used", name)
		}
	}

	script := readRepositoryFile(t, ".ci/action")
	for _, step := range action.Runs.Steps {
		if strings.Contains(step.Run, "${{") {
			t.Errorf("script %q contains an expression", step.Run)
		}
		for name, value := range step.Env {
			if strings.Contains(value, "inputs.") && !strings.Contains(script, "$"+name) {
				t.Errorf("variable %s holds an input, but .ci/action does not read it", name)
			}
		}
	}
}

func TestPreCommitHooks(t *testing.T) {
	var hooks []struct{ ID, Name, Entry, Language string }
	if err := yaml.Unmarshal([]byte(readRepositoryFile(t, ".pre-commit-hooks.yaml")), &hooks); err != nil {
		t.Fatalf(".pre-commit-hooks.yaml: %v", err)
	}
	if len(hooks) != 1 {
		t.Errorf("got %d hooks, want 1", len(hooks))
	}

	const command = ".ci/kraftctl validate"
	for _, hook := range hooks {
		if hook.ID == "" {
			t.Errorf("hook %+v has no ID", hook)
		}
		if hook.Name == "" {
			t.Errorf("hook %s has no name", hook.ID)
		}
		if hook.Language != "script" {
			t.Errorf("hook %s: language = %q, want script", hook.ID, hook.Language)
		}
		if !strings.HasPrefix(hook.Entry, command) {
			t.Errorf("hook %s: entry = %q, want prefix %q", hook.ID, hook.Entry, command)
		}
	}
}
