package main

// This file tests the pre-commit hooks that the repository publishes.

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// hook is an entry of .pre-commit-hooks.yaml.
type hook struct {
	ID            string
	Entry         string // the program and its first arguments
	Files         string // a pattern for the names of the files to check
	Args          []string
	PassFilenames *bool `yaml:"pass_filenames"` // defaults to true
}

// command returns the command that pre-commit runs in a new repository with the given files,
// or nil if pre-commit skips the hook because no file matches.
func (h hook) command(t *testing.T, files map[string]string) *exec.Cmd {
	t.Helper()
	pattern := regexp.MustCompile(h.Files)
	var matching []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if pattern.MatchString(name) {
			matching = append(matching, name)
		}
	}
	if len(matching) == 0 {
		return nil
	}

	entry := strings.Fields(h.Entry)
	program := repoPath(t, entry[0])
	args := slices.Concat(entry[1:], h.Args)
	if h.PassFilenames == nil || *h.PassFilenames {
		args = append(args, matching...)
	}
	cmd := exec.Command(program, args...)
	cmd.Dir = newWorkspace(t, files)
	return cmd
}

func TestHooks(t *testing.T) {
	var hooks []hook
	readYAML(t, ".pre-commit-hooks.yaml", &hooks)
	requirePrograms(t, "bash")

	tests := []struct {
		name     string
		files    map[string]string
		wantCode int
	}{
		{name: "valid", files: validFiles, wantCode: 0},
		{name: "broken", files: brokenFiles, wantCode: 1},
	}
	for _, h := range hooks {
		for _, test := range tests {
			t.Run(h.ID+" "+test.name, func(t *testing.T) {
				cmd := h.command(t, test.files)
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
