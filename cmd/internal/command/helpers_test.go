package command_test

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/testkit/simulate"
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
	app.Hosts = simulate.LookupHost
	app.ProcDir = "" // ignore a real Kafka on this machine
	app.In = strings.NewReader("")
	app.Out = stdout
	app.Err = stderr
	return app, stdout, stderr
}

// runExpanded runs a command line in this process, after expanding its variables.
// It returns the exit code and the output, and fails the test if the command panics.
func runExpanded(t *testing.T, invocation string, vars map[string]string) (code int, output string) {
	t.Helper()
	defer func() {
		if r := recover(); r != nil {
			t.Errorf("%s: panic: %v\n%s", invocation, r, debug.Stack())
		}
	}()

	args := strings.Fields(invocation)
	for i, arg := range args {
		args[i] = os.Expand(arg, func(name string) string { return vars[name] })
	}
	var out bytes.Buffer
	app := cli.System()
	app.Hosts = simulate.LookupHost
	app.ProcDir = "" // ignore a real Kafka on this machine
	app.In = strings.NewReader("")
	app.Out = &out
	app.Err = &out
	code = command.Main(args, app)
	return code, out.String()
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
