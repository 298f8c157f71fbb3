package main

// This file tests the GitHub Action that the repository publishes in action.yml.

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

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
			return a.expand(t, a.Inputs[input].Default)
		}
		if strings.HasPrefix(name, "github.event.") {
			return "" // the event is not a pull request
		}
		if name != "github.action_ref" {
			t.Fatalf("the test does not support the expression %s", expression)
		}
		return "main"
	})
}

// run runs the shell steps in workspace until one fails, as GitHub's runner does. It
// returns the exit code of the last step that ran, and the output of all steps.
func (a *action) run(t *testing.T, workspace, runnerTemp string) (code int, output string) {
	t.Helper()
	var out bytes.Buffer
	for _, step := range a.Runs.Steps {
		if step.Run == "" {
			continue // not a shell step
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

		err := cmd.Run()
		if code := exitCode(t, err); code != 0 {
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
		files      map[string]string
		wantCode   int
		wantOutput string
	}{
		{name: "valid", files: validFiles},
		{name: "broken", files: brokenFiles, wantCode: 1, wantOutput: "::error file=conf/server.properties,line="},
		{
			name: "profile from the settings file",
			files: map[string]string{
				".kraftctl.yaml":         "profile: production\n",
				"conf/server.properties": brokenFiles["conf/server.properties"],
			},
			wantCode:   1,
			wantOutput: "title=auto-create-topics",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			workspace := newWorkspace(t, test.files)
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
