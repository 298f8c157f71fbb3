package main

// This file tests the pre-commit hook that the repository publishes.

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// hook is an entry of .pre-commit-hooks.yaml.
type hook struct {
	ID            string
	Entry         string // the program and its first arguments
	Args          []string
	AlwaysRun     bool  `yaml:"always_run"`
	PassFilenames *bool `yaml:"pass_filenames"` // defaults to true
}

// command returns the command that pre-commit runs in a new repository with the given files.
func (h hook) command(t *testing.T, files map[string]string) *exec.Cmd {
	t.Helper()
	if !h.AlwaysRun || h.PassFilenames == nil || *h.PassFilenames {
		t.Fatalf("hook %s depends on the changed files, want it to check all nodes together", h.ID)
	}

	entry := strings.Fields(h.Entry)
	program := repoPath(t, entry[0])
	args := slices.Concat(entry[1:], h.Args)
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
				out, err := h.command(t, test.files).CombinedOutput()
				if code := exitCode(t, err); code != test.wantCode {
					t.Errorf("exit code = %d, want %d; output:\n%s", code, test.wantCode, out)
				}
			})
		}
	}
}

// prepareHookRepository is a shell script that continues prepareReleases. It tags the checkout,
// and replaces the released binaries with one that runs $KRAFTCTL. The checkout has no source
// code, so a hook can succeed only with a released binary.
const prepareHookRepository = `
cd ../v1.0.0
printf '#!/bin/sh\necho released >&2\nexec "%s" "$@"\n' "$KRAFTCTL" >kraftctl
for archive in *.tar.gz; do tar -czf "$archive" kraftctl; done
$(command -v sha256sum || echo shasum -a 256) *.tar.gz >checksums.txt
cd ../../checkout
cp "$HOOKS" .
git init -q
git add .
git commit -qm release
git tag -am release v1.0.0
git commit -qm later --allow-empty
`

// installAndCommit is a shell script that commits all files of a new repository with a hook.
const installAndCommit = `
git init -q
printf 'repos: [{repo: "%s", rev: v1.0.0, hooks: [{id: kraftctl-validate}]}]\n' "$REPOSITORY" \
  >.pre-commit-config.yaml
pre-commit install
git add .
git commit -qm change
`

// composeFiles define a valid node whose settings are in an env_file.
var composeFiles = map[string]string{
	"compose.yaml": "services: {events: {image: 'apache/kafka:3.9.1', env_file: variables}}\n",
	"variables": `KAFKA_NODE_ID=1
KAFKA_PROCESS_ROLES=broker,controller
KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093
KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093
KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://events:9092
KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
KAFKA_LOG_DIRS=/var/lib/kafka/data
`,
}

// TestHooksWithPreCommit commits files through the real pre-commit, which makes a shallow clone
// without tags. The script .ci/hooks installs pre-commit and runs this test.
func TestHooksWithPreCommit(t *testing.T) {
	requirePrograms(t, "pre-commit", "git", "bash", "curl", "tar")
	dir := t.TempDir()
	binary := buildBinary(t)

	env := append(os.Environ(),
		"SCRIPT="+repoPath(t, ".ci/kraftctl"), "HOOKS="+repoPath(t, ".pre-commit-hooks.yaml"), "KRAFTCTL="+binary,
		"REPOSITORY=file://"+dir+"/checkout", "KRAFTCTL_RELEASES=file://"+dir+"/releases",
		"PRE_COMMIT_HOME="+dir+"/cache", "GIT_CONFIG_GLOBAL="+os.DevNull,
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.com",
		"GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.com")
	prepare := exec.Command("bash", "-ec", prepareReleases+prepareHookRepository)
	prepare.Dir = dir
	prepare.Env = env
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("preparing the release: %v\n%s", err, out)
	}

	t.Run("only an env_file changes", func(t *testing.T) {
		const breakNode = "echo KAFKA_NUM_IO_THREADS=many >>variables; git commit -qam threads"
		cmd := exec.Command("bash", "-ec", installAndCommit+breakNode)
		cmd.Dir = newWorkspace(t, composeFiles)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		if code := exitCode(t, err); code != 1 || !strings.Contains(string(out), "num.io.threads") {
			t.Errorf("exit code = %d, want 1 for num.io.threads; output:\n%s", code, out)
		}
	})

	// The hook fails unless it finds a node.
	clientFiles := maps.Clone(validFiles)
	clientFiles["kafka.properties"] = "bootstrap.servers=kafka1:9092\n"
	tests := []struct {
		name     string
		files    map[string]string
		wantCode int
	}{
		{name: "client", files: clientFiles, wantCode: 0},
		{name: "broken node", files: brokenFiles, wantCode: 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cmd := exec.Command("bash", "-ec", installAndCommit)
			cmd.Dir = newWorkspace(t, test.files)
			cmd.Env = env
			out, err := cmd.CombinedOutput()
			if code := exitCode(t, err); code != test.wantCode || !strings.Contains(string(out), "released\n") {
				t.Errorf("exit code = %d, want %d from the released binary; output:\n%s", code, test.wantCode, out)
			}
		})
	}
}
