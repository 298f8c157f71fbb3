// Package command is the command-line interface of kraftctl.
//
// The commands are defined in the subpackages, and share the environment and helpers in
// package cli. A command only parses flags, calls a library package and prints the result.
//
// This package assembles the commands into a tree and adds the behavior that they have in
// common: help, shell completion, address notations and error reporting.
// [Main] is the entry point.
package command

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

// Main runs the command line argv, whose first element is the program name, and returns
// the exit code.
func Main(argv []string, app *cli.App) int {
	// Files and connections that the command opens are closed when its scope ends.
	app, end := app.Scope()
	defer end()
	defer app.Progress.Stop()

	// A progress indicator would overwrite the text that the user is typing.
	args := argv[1:]
	if readsTypedInput(app, args) {
		app.Progress.Stop()
	}

	// Under the name of one of Kafka's tools, the binary imitates that tool.
	if code, ok := dropin.Run(app, argv[0], args); ok {
		return code
	}

	app.GuardMemory(int(cli.ExitFailure))

	// Names in the input may contain control characters, which must be escaped.
	flush := app.PrintSafely()
	defer flush()
	return execute(app, args)
}

// execute runs the command that args select, prints its error, and returns the exit code.
func execute(app *cli.App, args []string) int {
	root := newRootFor(app, args)
	args = cli.AddImpliedDump(root, cli.NormalizeCommand(root, args))
	if isArgumentCompletion(args) {
		registerFlagCompletions(app, root)
		cli.AcceptSynonyms(root, args[1:])
	} else {
		cli.AcceptSynonyms(root, args)
	}
	selected, words, err := root.Find(args)
	if err == nil {
		cli.RejectSecondSelector(selected)
	}

	cmd := root
	err = cmp.Or(source.RejectPasswords(args...), cli.RejectStraySecrets(selected, words),
		cli.CheckSubcommand(root, args))
	if err == nil {
		root.SetArgs(args)
		cmd, err = root.ExecuteC()
	}
	app.Progress.Stop() // The indicator must not overwrite an error message.
	if err == nil {
		return cli.ExitOK
	}

	explained := cli.ExplainFlagError(cmd, cli.ExplainMissingValue(cmd, cli.ExplainMissingPath(cmd, err)))
	printError(app, app.NameVariables(explained))
	return cli.ExitCode(explained)
}

// isArgumentCompletion reports whether a shell asks to complete a word after the name of
// a command. Such a request has the form "__complete COMMAND [ARG...] PARTIAL_WORD".
func isArgumentCompletion(args []string) bool {
	return len(args) > 2 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd)
}

// readsTypedInput reports whether args name standard input as a file to read, and standard
// input is a terminal.
func readsTypedInput(app *cli.App, args []string) bool {
	namesStdin := slices.ContainsFunc(args, func(arg string) bool {
		return arg == "-" || strings.HasSuffix(arg, "=-") || strings.HasSuffix(arg, "/dev/stdin")
	})
	in, isFile := app.In.(*os.File)
	return namesStdin && isFile && output.IsTerminal(in)
}
