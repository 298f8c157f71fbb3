package command_test

// This file checks the README's statement that the commands which it does not list only read.

import (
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

// TestReadingCommandsChangeNoFile runs each command on log directories and configuration files, with
// every output format and every switch.
func TestReadingCommandsChangeNoFile(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "") // neither ssh nor kubectl may run
	writeCanaryFiles(t)
	before := describeFiles(t)

	for _, cmd := range allCommands(command.Tree()) {
		if slices.Contains(writingCommands, commandName(cmd)) {
			continue
		}

		for _, target := range [][]string{{"data"}, {"data", "copy"}, {"plain.properties"}, {"empty-disk.properties"}} {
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
