// Package command is the command-line interface of kraftctl.
//
// The commands are defined in the subpackages, and share the environment and helpers in
// package cli. A command only parses flags, calls a library package and prints the result.
//
// This package assembles the commands into a tree and adds the behavior that they have in
// common: help, shell completion, flag aliases, address notations and error reporting.
// [Main] is the entry point.
package command

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/doctor"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/cmd/internal/command/lint"
	"github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/rescue"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

// A constructor defines a command and its flags.
type constructor func(app *cli.App) *cobra.Command

// commandGroups lists the top-level commands under their headings in the help.
var commandGroups = []struct {
	title    string
	commands []constructor
}{
	{
		title: "Set up a node:",
		commands: []constructor{
			setup.NewFormat, rescue.NewEnsure, setup.NewRandomUUID, setup.NewInfo, setup.NewInstall,
			setup.NewVersionMapping, setup.NewFeatureDependencies,
		},
	},
	{
		title:    "Check configurations:",
		commands: []constructor{lint.NewValidate, lint.NewExplain, lint.NewInit},
	},
	{
		title:    "Inspect metadata:",
		commands: []constructor{newInspect, rescue.NewPreflight, rescue.NewMigrate, rescue.NewExport},
	},
	{
		title:    "Troubleshoot:",
		commands: []constructor{doctor.NewDoctor},
	},
	{
		title:    "Work with a running cluster:",
		commands: []constructor{quorum.NewReady, quorum.NewQuorum, inspect.NewRestart},
	},
	{
		title:    "Back up and recover:",
		commands: []constructor{rescue.NewBackup, rescue.NewRestore, rescue.NewCollect, rescue.NewRecover},
	},
}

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

	// Names in the input may contain control characters, which must be escaped.
	flush := app.PrintSafely()
	defer flush()

	root := newRootFor(app, args)
	if isArgumentCompletion(args) {
		registerFlagCompletions(app, root)
		request := args[0]
		typedWords := args[1:]
		root.SetArgs(append([]string{request}, addImplicitInspect(root, typedWords)...))
	} else {
		root.SetArgs(addImplicitInspect(root, args))
	}

	cmd, err := root.ExecuteC()
	app.Progress.Stop()
	err = cli.ExplainFlagError(cmd, err)
	printError(app, err, typedAliases(cmd, args))
	return cli.ExitCode(err)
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

// addImplicitInspect prepends "inspect" to args if they start with the name of a command
// that exists only below inspect. Users tend to try "kraftctl compare" first.
func addImplicitInspect(root *cobra.Command, args []string) []string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return args
	}
	for _, cmd := range root.Commands() {
		if cmd.Name() == args[0] || cmd.HasAlias(args[0]) {
			return args
		}
	}

	cmd, _, err := root.Find([]string{"inspect", args[0]})
	if err != nil || cmd.Name() == "inspect" {
		return args
	}
	return append([]string{"inspect"}, args...)
}

// newInspect returns the inspect command. Its subcommand bundle is defined in package
// rescue, because it is the only one that writes files.
func newInspect(app *cli.App) *cobra.Command {
	cmd := inspect.NewInspect(app)
	bundle := rescue.NewInspectBundle(app)
	bundle.GroupID = inspect.IncidentGroup
	cmd.AddCommand(bundle)
	app.RegisterRemote(cmd.PersistentFlags())
	app.RegisterHosts(cmd.PersistentFlags())
	return cmd
}

// frequentCommands lists the commands that scripts and health checks run often, and that
// can finish in milliseconds. Building the whole command tree would be a large part of
// their running time.
var frequentCommands = map[string]constructor{
	"ensure":      rescue.NewEnsure,
	"format":      setup.NewFormat,
	"info":        setup.NewInfo,
	"inspect":     newInspect,
	"random-uuid": setup.NewRandomUUID,
	"ready":       quorum.NewReady,
}

// newRootFor returns a command tree that can run args. If args select one of
// frequentCommands, the tree has only that command.
func newRootFor(app *cli.App, args []string) *cobra.Command {
	if len(args) == 0 {
		return newRoot(app)
	}
	build, isFrequent := frequentCommands[args[0]]
	if !isFrequent {
		return newRoot(app)
	}

	root := newEmptyRoot(app)
	root.AddCommand(build(app))
	addSharedBehavior(app, root)
	return root
}

// newRoot returns the tree of all commands.
func newRoot(app *cli.App) *cobra.Command {
	root := newEmptyRoot(app)
	for _, group := range commandGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, build := range group.commands {
			cmd := build(app)
			cmd.GroupID = group.title
			root.AddCommand(cmd)
		}
	}
	root.AddCommand(newVersion(app), rescue.NewAgent(app))
	addSharedBehavior(app, root)
	return root
}

// newEmptyRoot returns the root command without subcommands.
func newEmptyRoot(app *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:                   "kraftctl COMMAND",
		DisableFlagsInUseLine: true,
		Short:                 "Format, validate, inspect and recover the storage of Apache Kafka KRaft nodes",
		Long:                  rootHelp,
		SilenceErrors:         true,
		SilenceUsage:          true,
		Args:                  cobra.ArbitraryArgs,
		RunE:                  cli.RunGroup,
		Version:               cli.VersionText(),
	}
	root.SetIn(app.In)
	root.SetOut(app.RawOut())
	root.SetErr(app.Err)
	return root
}

// addSharedBehavior adds the flags, help, error handling and address notations that all
// commands in root share.
func addSharedBehavior(app *cli.App, root *cobra.Command) {
	app.RegisterVerbose(root)
	root.SetGlobalNormalizationFunc(normalizeFlagName)
	configureHelp(root)
	wrapErrors(root)
	registerPathCompletions(root)
	acceptKubernetesAddresses(app, root)
	acceptKafkaAddresses(root)
}

// Tree returns all commands, including cobra's help and completion commands. It is for
// documentation generators and tests, which examine the commands without running them.
func Tree() *cobra.Command {
	app, end := cli.System().Scope()
	defer end()

	root := newRoot(app)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}
