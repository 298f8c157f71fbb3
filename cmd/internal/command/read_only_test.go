package command_test

// This file checks the README's statement that the commands which it does not list only read.

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

// writingCommands lists the commands under "Which commands write" in the README. The agent runs a
// part of backup or "recover apply" on another host.
var writingCommands = []string{
	"format", "ensure", "recover apply", "init", "install", "backup",
	"quorum add-controller", "quorum remove-controller", "quorum make-dynamic",
	"agent backup", "agent install", "agent receive",
}

// TestReadingCommandsChangeNoFile runs each command on log directories, configuration files, a backup
// and a recovered metadata log, with every output format and every switch.
func TestReadingCommandsChangeNoFile(t *testing.T) {
	enterPracticeDir(t, "static")
	t.Setenv("PATH", "") // neither ssh nor kubectl may run
	writeCanaryFiles(t)
	writeBackupAndSeed(t)
	before := describeFiles(t)

	targets := [][]string{
		{"controller1"}, {"plain.properties"}, {"empty-disk.properties"}, {"backup.tar.zst"}, {"seed", "controller1"},
	}
	for _, cmd := range allCommands(command.Tree()) {
		if slices.Contains(writingCommands, commandName(cmd)) {
			continue
		}

		for _, target := range targets {
			for _, args := range withVariations(cmd, target) {
				argv := slices.Concat(strings.Fields(cmd.CommandPath()), args)
				runOffline(argv...)
				if after := describeFiles(t); !maps.Equal(before, after) {
					t.Fatalf("%s changed files\nbefore: %v\nafter:  %v", strings.Join(argv, " "), before, after)
				}
			}
		}
	}
}

// writeBackupAndSeed creates backup.tar.zst and seed from the log directory controller1.
func writeBackupAndSeed(t *testing.T) {
	t.Helper()
	const recovery = " controller1 --dead 2,3 --allow-unseen-brokers"

	var plan struct{ Hash string }
	printed := runOffline(strings.Fields("kraftctl recover plan --output json" + recovery)...)
	if err := json.NewDecoder(strings.NewReader(printed)).Decode(&plan); err != nil {
		t.Fatalf("cannot parse the plan: %v\n%s", err, printed)
	}

	for path, line := range map[string]string{
		"backup.tar.zst": "kraftctl backup controller1",
		"seed":           "kraftctl recover apply --hash " + plan.Hash + recovery,
	} {
		output := runOffline(strings.Fields(line + " --out " + path)...)
		if _, err := os.Stat(path); err != nil {
			t.Fatalf("%s did not create %s:\n%s", line, path, output)
		}
	}
}

// describeFiles returns the mode, modification time and size of everything in the working
// directory, by path. A temporary file changes the modification time of its directory.
func describeFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Lstat(path)
		if err != nil {
			return err
		}
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), info.Size())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
