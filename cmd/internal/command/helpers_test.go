package command_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// repoPath returns a path in the repository, relative to this package's directory.
func repoPath(slashPath string) string {
	return filepath.Join("..", "..", "..", filepath.FromSlash(slashPath))
}

// newCapturingApp returns an App with empty input, and the buffers that receive its output.
func newCapturingApp() (app *cli.App, stdout, stderr *bytes.Buffer) {
	stdout = new(bytes.Buffer)
	stderr = new(bytes.Buffer)
	app = cli.System()
	app.In = strings.NewReader("")
	app.Out = stdout
	app.Err = stderr
	return app, stdout, stderr
}

// allCommands returns root and all commands below it, each before its subcommands.
func allCommands(root *cobra.Command) []*cobra.Command {
	commands := []*cobra.Command{root}
	for _, sub := range root.Commands() {
		commands = append(commands, allCommands(sub)...)
	}
	return commands
}

// commandName returns the path of cmd without the program name, such as "inspect dump".
func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), "kraftctl ")
}

// writeFile writes a file, and creates its directory if necessary.
func writeFile(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
