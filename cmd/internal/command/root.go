// Package command is all of kraftctl that talks to a person. Each family of commands has a folder below it; a command reads
// flags, calls a package and prints what came back.
package command

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/doctor"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/cmd/internal/command/lint"
	"github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/rescue"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

var families = []struct {
	title    string
	commands []func(app *cli.App) *cobra.Command
}{
	{"Set up a node:", []func(app *cli.App) *cobra.Command{
		setup.NewFormat, rescue.NewEnsure, setup.NewRandomUUID, setup.NewInfo, setup.NewInstall,
		setup.NewVersionMapping, setup.NewFeatureDependencies,
	}},
	{"Check configurations:", []func(app *cli.App) *cobra.Command{lint.NewValidate, lint.NewExplain, lint.NewInit}},
	{
		"Inspect metadata:",
		[]func(app *cli.App) *cobra.Command{inspectCommands, rescue.NewPreflight, rescue.NewMigrate, rescue.NewExport},
	},
	{"Troubleshoot:", []func(app *cli.App) *cobra.Command{doctor.NewDoctor}},
	{
		"Work with a running cluster:",
		[]func(app *cli.App) *cobra.Command{quorum.NewReady, quorum.NewQuorum, inspect.NewRestart},
	},
	{"Back up and recover:", []func(app *cli.App) *cobra.Command{rescue.NewBackup, rescue.NewRestore, rescue.NewCollect, rescue.NewRecover}},
}

// Main runs the command line argv (program name first) and returns the process's exit code.
func Main(argv []string, app *cli.App) int {
	app, end := app.Scope()
	defer end()
	defer app.Progress.Stop()
	if readsTypedInput(app, argv[1:]) {
		app.Progress.Stop()
	}

	if code, ok := dropin.Run(app, argv[0], argv[1:]); ok {
		return code
	}
	flush := app.PrintSafely()
	defer flush()
	args := argv[1:]
	root := newRootFor(app, args)
	if len(args) > 2 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // the shell asks for what may come next
		offerValues(app, root)
		root.SetArgs(append(args[:1:1], completed(root, args[1:])...))
	} else {
		root.SetArgs(completed(root, args))
	}
	cmd, err := root.ExecuteC()
	app.Progress.Stop()
	err = cli.InPlainWords(cmd, err)
	report(app, err, typedAliases(cmd, args))
	return cli.ExitCode(err)
}

// readsTypedInput reports whether args name standard input, and the user types that input.
func readsTypedInput(app *cli.App, args []string) bool {
	namesStdin := slices.ContainsFunc(args, func(arg string) bool {
		return arg == "-" || strings.HasSuffix(arg, "=-") || strings.HasSuffix(arg, "/dev/stdin")
	})
	in, isFile := app.In.(*os.File)
	return namesStdin && isFile && output.Terminal(in)
}

// completed puts inspect before a command that is only there: "kraftctl compare" is what people try first.
func completed(root *cobra.Command, args []string) []string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return args
	}
	for _, cmd := range root.Commands() {
		if cmd.Name() == args[0] || cmd.HasAlias(args[0]) {
			return args
		}
	}
	full := append([]string{"inspect"}, args...)
	if cmd, _, err := root.Find(full[:2]); err == nil && cmd.Name() != "inspect" {
		return full
	}
	return args
}

// inspectCommands returns those below inspect, and the one there that writes: bundle.
func inspectCommands(app *cli.App) *cobra.Command {
	cmd := inspect.NewInspect(app)
	bundle := rescue.NewInspectBundle(app)
	bundle.GroupID = inspect.IncidentGroup
	cmd.AddCommand(bundle)
	app.RegisterRemote(cmd.PersistentFlags())
	app.RegisterHosts(cmd.PersistentFlags())
	return cmd
}

// frequentCommands are the commands that scripts and probes run often, and that can finish in
// milliseconds. Defining the flags of all other commands would be a large part of their time.
var frequentCommands = map[string]func(app *cli.App) *cobra.Command{
	"ensure":      rescue.NewEnsure,
	"format":      setup.NewFormat,
	"info":        setup.NewInfo,
	"inspect":     inspectCommands,
	"random-uuid": setup.NewRandomUUID,
	"ready":       quorum.NewReady,
}

// newRootFor returns a command tree that can run args.
func newRootFor(app *cli.App, args []string) *cobra.Command {
	if len(args) == 0 || frequentCommands[args[0]] == nil {
		return newRoot(app)
	}
	root := newEmptyRoot(app)
	root.AddCommand(frequentCommands[args[0]](app))
	addSharedBehavior(app, root)
	return root
}

// newRoot returns the tree of all commands.
func newRoot(app *cli.App) *cobra.Command {
	root := newEmptyRoot(app)
	for _, family := range families {
		root.AddGroup(&cobra.Group{ID: family.title, Title: family.title})
		for _, build := range family.commands {
			cmd := build(app)
			cmd.GroupID = family.title
			root.AddCommand(cmd)
		}
	}
	root.AddCommand(newVersion(app), rescue.NewAgent(app))
	addSharedBehavior(app, root)
	return root
}

func newEmptyRoot(app *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:                   "kraftctl COMMAND",
		DisableFlagsInUseLine: true,
		Short:                 "Format, validate, inspect and recover the storage of Apache Kafka KRaft nodes",
		Long:                  rootHelp,
		SilenceErrors:         true,
		SilenceUsage:          true,
		Args:                  cobra.ArbitraryArgs,
		RunE:                  cli.ForCommands,
		Version:               cli.VersionText(),
	}
	root.SetIn(app.In)
	root.SetOut(app.Data())
	root.SetErr(app.Err)
	return root
}

// addSharedBehavior adds the flags, the help and the error handling that all commands in root share.
func addSharedBehavior(app *cli.App, root *cobra.Command) {
	app.RegisterVerbose(root)
	root.SetGlobalNormalizationFunc(known)
	helpBriefly(root)
	distinguish(root)
	acceptKubernetesAddresses(app, root)
	acceptKafkaAddresses(root)
}

// report writes an error as [cli.InPlainWords] returns it, with its details and its hint, the one way all commands share: a line each,
// whatever names they hold. Flags are spelled as the user typed them.
func report(app *cli.App, err error, aliases flagAliases) {
	exit, _ := errors.AsType[*cli.ExitError](err)
	if err == nil || exit.Err == nil {
		return
	}
	for _, message := range messages(err) {
		fmt.Fprintf(app.Err, "kraftctl: %s\n", aliases.respell(message))
	}
	for _, line := range exit.Details {
		fmt.Fprintf(app.Err, "  %s\n", text.Escape(aliases.respell(line)))
	}
	hint := exit.Hint
	if hint == "" && errors.Is(err, fs.ErrPermission) {
		hint = fsx.PermissionHintFor(err)
	}
	if hint != "" {
		fmt.Fprintf(app.Err, "  hint: %s\n", text.Escape(aliases.respell(hint)))
	}
}

func messages(err error) []string {
	if exit, ok := err.(*cli.ExitError); ok { //nolint:errorlint // only the error itself
		err = exit.Err
	}
	several, ok := err.(interface{ Unwrap() []error }) //nolint:errorlint // what is joined further down is part of a sentence
	if !ok {
		return []string{text.Escape(err.Error())}
	}
	var all []string
	for _, one := range several.Unwrap() {
		all = append(all, messages(one)...)
	}
	return all
}

// Tree returns the whole command tree with cobra's own help and completion commands in place,
// for the generator of reference pages. Nothing in it has run.
func Tree() *cobra.Command {
	app, end := cli.System().Scope()
	defer end()

	root := newRoot(app)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

func newVersion(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Show the kraftctl version and the supported Kafka versions",
		Long:  `Print the version, commit, Go version and platform of this build, and the supported Kafka versions.`,
		Example: `  kraftctl version
  kraftctl version --output json`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			build, _ := debug.ReadBuildInfo()
			info := cli.CurrentVersion(build)
			return app.Print(struct {
				Report int `json:"version"`
				cli.VersionInfo
			}{1, info}, info.WriteText)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}

// usage is what --help shows below the first sentence.
//
//go:embed usage.tmpl
var usage string

// brokenLine is the end of a line within a paragraph, which ends where the terminal does.
var brokenLine = text.LazyRegexp(`(\S)\n\b`)

// helpBriefly makes --help fit on a screen: a sentence, usage, examples, flags. The whole text is what "kraftctl help COMMAND" prints.
func helpBriefly(root *cobra.Command) {
	root.SetVersionTemplate("kraftctl {{.Version}}\n")
	root.SetUsageTemplate(usage)
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		out := output.Wrapped(cmd.OutOrStdout())
		fmt.Fprintf(out, "%s\n\n%s", cmd.Short, cmd.UsageString())
		if cmd.HasAvailableSubCommands() {
			fmt.Fprintf(out, "\nRun '%s COMMAND --help' for more information about a command.\n", cmd.CommandPath())
		} else if cmd.Long != "" {
			fmt.Fprintf(out, "\nRun '%s help%s' for the full description.\n",
				root.Name(), cmd.CommandPath()[len(root.Name()):])
		}
	})
	root.SetHelpCommand(&cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show the full help for a command or topic",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			var names []string
			if len(args) == 0 {
				names = slices.Sorted(maps.Keys(helpTopics))
			}
			if cmd, _, err := root.Find(args); err == nil {
				for _, sub := range cmd.Commands() {
					names = append(names, sub.Name())
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(help *cobra.Command, args []string) error {
			if len(args) == 1 && helpTopics[args[0]] != "" {
				_, err := fmt.Fprint(output.Wrapped(help.OutOrStdout()), helpTopics[args[0]])
				return err
			}

			cmd, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.UnknownCommand(cmd, args[len(args)-1])
			}
			if cmd == root || cmd.Long == "" {
				return cmd.Help()
			}
			_, err = fmt.Fprintf(output.Wrapped(help.OutOrStdout()), "%s\n\n%s", brokenLine().ReplaceAllString(cmd.Long, "$1 "), cmd.UsageString())
			return err
		},
	})
}

// distinguish makes errors of the commands themselves differ from those of cobra, which are all about the arguments: they have a kind, and
// are a failure unless they say otherwise. It also puts the errors about arguments into our words, and lets shells complete kafka:// where a
// command reads running clusters.
func distinguish(cmd *cobra.Command) {
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			err := run(cmd, args)
			if _, known := errors.AsType[*cli.ExitError](err); err == nil || known {
				return err
			}
			return &cli.ExitError{Code: cli.ExitFailure, Err: err}
		}
	}
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return argumentsError(cmd, args, check)
			}
			return nil
		}
	}
	if cmd.ValidArgsFunction == nil && cmd.Flag("resolve") != nil {
		cmd.ValidArgsFunction = cli.CompletePath
	}
	for _, sub := range cmd.Commands() {
		distinguish(sub)
	}
}

func argumentsError(cmd *cobra.Command, args []string, check cobra.PositionalArgs) error {
	usage := "usage: " + strings.TrimSuffix(cmd.UseLine(), " [flags]")
	more := args
	for range 3 {
		more = append(more[:len(more):len(more)], "x")
		if check(cmd, more) == nil {
			return cli.UsageError(fmt.Errorf("missing %s", requiredArguments(len(more)-len(args))), usage)
		}
	}
	for n := len(args) - 1; n >= 0; n-- {
		if check(cmd, args[:n]) == nil {
			return cli.UsageError(fmt.Errorf("unexpected argument %q", args[n]), usage)
		}
	}
	return cli.UsageError(check(cmd, args), usage)
}

func requiredArguments(n int) string {
	if n == 1 {
		return "1 required argument"
	}
	return strconv.Itoa(n) + " required arguments"
}

// otherNames are what other tools call our flags.
var otherNames = map[string]string{"since": "from", "until": "to", "offset": "at", "format": "output"}

func known(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	return pflag.NormalizedName(cmp.Or(otherNames[name], name))
}

// flagAliases maps a flag, such as "--from", to the alias that the user typed for it.
type flagAliases map[string]string

// typedAliases returns the aliases in args that stand for flags of cmd.
func typedAliases(cmd *cobra.Command, args []string) flagAliases {
	aliases := flagAliases{}
	for _, arg := range args {
		typed, _, _ := strings.Cut(arg, "=")
		alias, isFlag := strings.CutPrefix(typed, "--")
		if name, ok := otherNames[alias]; isFlag && ok && cmd.Flags().Lookup(name) != nil {
			aliases["--"+name] = typed
		}
	}
	return aliases
}

// respell replaces each flag in message with the alias that the user typed.
func (a flagAliases) respell(message string) string {
	if len(a) == 0 {
		return message
	}
	return regexp.MustCompile(`--[a-z-]+`).ReplaceAllStringFunc(message, func(flag string) string {
		return cmp.Or(a[flag], flag)
	})
}

var flagWords = map[string]func() []string{
	"kafka-version":   func() []string { return text.Strings(release.All()) },
	"release-version": func() []string { return text.Strings(release.All()) },
	"upgrade-to":      func() []string { return text.Strings(release.All()) },
	"type":            typeWords,
	"kind":            func() []string { return text.Strings(timeline.Kinds()) },
	"ignore":          validate.Slugs,
}

// typeWords returns the types of records as people write them: "partition-change".
func typeWords() []string {
	names := dump.TypeNames()
	for i, name := range names {
		names[i] = strings.ToLower(strings.ReplaceAll(strings.TrimSuffix(name, "_RECORD"), "_", "-"))
	}
	return names
}

func offerValues(app *cli.App, cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		var offer cobra.CompletionFunc
		if choice, ok := f.Value.(*cli.Value); ok && choice.Words != nil {
			offer = cobra.FixedCompletions(choice.Words, cobra.ShellCompDirectiveNoFileComp)
		} else if words := flagWords[f.Name]; words != nil {
			offer = cobra.FixedCompletions(words(), cobra.ShellCompDirectiveNoFileComp)
		} else if f.Name == "topic" {
			offer = inspect.CompleteTopic(app)
		} else {
			return
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, offer) // the flag is there, and has no other
	})
	for _, sub := range cmd.Commands() {
		offerValues(app, sub)
	}
}
