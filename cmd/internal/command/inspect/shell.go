package inspect

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/reeflective/readline"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	changes "github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/shell"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func newInspectShell(app *cli.App) *cobra.Command {
	var flags stateFlags
	cmd := &cobra.Command{
		Use:   "shell DIR|FILE [COMMAND [ARGUMENT...]]",
		Short: "Browse the cluster metadata in an interactive shell",
		Long: `Browse the cluster metadata as if it were a file system. Pass a node's log directory (DIR) or a
metadata snapshot (FILE).

The shell supports the commands of kafka-metadata-shell.sh (ls, cd, cat, tree, find, pwd, help,
history and exit) and adds these:
  at POINT    switch to the metadata as it was at POINT
  diff POINT  compare with the metadata as it was at POINT
  log PATH    list the changes to a path, such as /topics/byName/orders

POINT is an offset (1295), a time (2026-01-31T12:00:00Z) or an age (15m means 15 minutes ago).

If you pass COMMAND, the shell runs that command and exits. Otherwise, it reads commands from
standard input. On a terminal, press Tab to complete commands and paths.`,
		Example: `  kraftctl inspect shell /var/lib/kafka
  kraftctl inspect shell /var/lib/kafka ls /topics/byName
  kraftctl inspect shell /var/lib/kafka --at 1295 cat '/brokers/*'
  kraftctl inspect shell /var/lib/kafka log /topics/byName/orders/0`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: fromLog(app, shellWords),
		RunE: func(_ *cobra.Command, args []string) error {
			return runInspectShell(app, args[0], args[1:], &flags)
		},
	}
	flags.register(cmd)
	cmd.Flags().SetInterspersed(true)
	return cmd
}

func runInspectShell(app *cli.App, path string, words []string, flags *stateFlags) error {
	h, err := flags.open(app, path)
	if err != nil {
		return err
	}
	session := &shell.Session{
		Dir: "/", Secrets: flags.secrets, Colored: output.Colored(app.Out, app.LookupEnv), State: h.At,
		History: func(path string, found func(*changes.Change) error) error {
			return h.history(path, metalog.Whole(), found)
		},
	}
	if err := session.Open(flags.at); err != nil {
		return err
	}
	h.quiet = true
	if len(words) == 0 {
		return Talk(app, session)
	}
	out := bufio.NewWriter(app.Out)
	err = session.Run(out, words...)
	return cmp.Or(out.Flush(), cli.UsageError(err, ""), h.verdict())
}

// Talk reads lines until exit or the end of the input: with an editor on a terminal, else as they come.
func Talk(app *cli.App, session *shell.Session) error {
	app.Progress.Stop() // waiting for a line is not work, and the editor writes to the terminal itself
	if in, ok := app.In.(*os.File); ok && output.Terminal(in) && output.Terminal(app.Out) {
		return editLines(app, session)
	}
	lines := bufio.NewScanner(app.In)
	for lines.Scan() {
		if done, err := session.Line(app.Out, lines.Text()); done || err != nil {
			return err
		}
	}
	return lines.Err()
}

// editLines reads lines with an editor: history, completion, and a prompt with the working directory.
func editLines(app *cli.App, session *shell.Session) error {
	editor := readline.NewShell()
	_ = editor.Config.Set("menu-complete-display-prefix", true) // Tab completes what is certain and lists the candidates; again, it goes through them
	for _, keys := range []string{"emacs", "emacs-standard", "vi-insert"} {
		_ = editor.Config.Bind(keys, "\t", "menu-complete", false)
	}
	editor.Prompt.Primary(func() string {
		dir := text.Escape(session.Dir)
		if session.Colored {
			return "\x1b[1;34m" + dir + "\x1b[0m >> "
		}
		return dir + " >> "
	})
	editor.Completer = func(line []rune, cursor int) readline.Completions {
		names := slices.DeleteFunc(session.Complete(string(line[:cursor])), func(name string) bool { return strings.ContainsFunc(name, text.Hidden) })
		return readline.CompleteValues(names...).NoSpace('/')
	}
	for {
		line, err := editor.Readline()
		session.Width = output.Width(app.Out, app.LookupEnv)
		switch {
		case errors.Is(err, readline.ErrInterrupt):
			continue // the editor has cleared the line
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		if done, err := session.Line(app.Out, line); done || err != nil {
			return err
		}
	}
}
