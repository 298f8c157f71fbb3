package dropin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/inspection"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// shellCommand returns the command that replaces kafka-metadata-shell. It does not lock the
// log directory, so it also works while the node is running, and it loads the whole file
// before it runs a command.
//
// Source: org.apache.kafka.shell.MetadataShell.
func (inv *invocation) shellCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "kafka-metadata-shell [COMMAND [PATH ...]]",
		Short: "Browse the cluster metadata like a file system. COMMAND is cat, find, ls or tree. " +
			"If COMMAND is omitted, commands are read from standard input.",
	}
	path := cmd.Flags().StringP("snapshot", "s", "", "snapshot or log segment `file` to read")
	requireFlags(cmd, "snapshot")

	cmd.RunE = func(_ *cobra.Command, operands []string) error {
		session, err := inv.openShell(*path)
		if err != nil {
			return err
		}
		if len(operands) > 0 {
			return inv.runShellCommand(session, operands[0], operands[1:])
		}

		fmt.Fprintln(inv.Out, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")
		return inspection.RunShell(inv.App, session)
	}
	return cmd
}

// openShell loads a snapshot or log segment into a new session.
func (inv *invocation) openShell(path string) (*shell.Session, error) {
	fsys, name := splitOSPath(path)
	file, err := metalog.OpenFile(fsys, name, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	root, err := compat.ShellTree(file, func(damage *metalog.Damage) {
		fmt.Fprintf(inv.Err, "damage: %v\n", damage)
	})
	if err != nil {
		return nil, err
	}

	// Like Kafka's shell, the session neither hides secrets nor escapes its output.
	return &shell.Session{Root: root, Dir: "/", ShowSecrets: true, Exact: true}, nil
}

// runShellCommand runs one command non-interactively. Like Kafka, it reports an invalid
// command on standard output and does not fail.
func (inv *invocation) runShellCommand(session *shell.Session, command string, paths []string) error {
	validCommands := []string{"cat", "find", "ls", "tree"}
	needsPath := command == "cat" || command == "tree"

	switch {
	case command == "":
		return nil
	case !slices.Contains(validCommands, command):
		message := fmt.Sprintf("invalid choice: '%s' (choose from '%s')", command, strings.Join(validCommands, "', '"))
		return inv.printLines(message)
	case needsPath && len(paths) == 0:
		return inv.printLines("too few arguments")
	default:
		return session.Run(inv.Out, append([]string{command}, paths...)...)
	}
}
