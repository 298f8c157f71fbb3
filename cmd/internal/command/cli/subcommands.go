package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file handles missing and unknown subcommands, and suggests corrections for typos. No command
// has been selected yet that could declare its needs, so only this file asks source what a word is.

// RunGroup is the RunE function of a command that only groups subcommands. It prints the
// help, or reports an unknown subcommand.
func RunGroup(cmd *cobra.Command, args []string) error {
	if len(args) == 0 || args[0] == "help" {
		return cmd.Help()
	}
	return unknownCommand(cmd, args[0], args)
}

// RunGroupOr is like [RunGroup], but returns the error of onPath if a path or an address stands in
// place of the subcommand.
func RunGroupOr(onPath func(cmd *cobra.Command, path string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && source.LooksLikePath(args[0]) {
			return onPath(cmd, args[0])
		}
		return RunGroup(cmd, args)
	}
}

// impliedVerbs maps a command to the verb for what it does without a subcommand.
var impliedVerbs = map[string]string{"backup": "create", "migration": "status"}

// NormalizeCommand rewrites the forms of a command that can have only one meaning, such as "topics DIR",
// "get topics DIR", "inspect DIR topics" and "migration status DIR". It returns other args unchanged.
func NormalizeCommand(root *cobra.Command, args []string) []string {
	if len(args) < 2 {
		return args
	}
	if verb, found := impliedVerbs[args[0]]; found && args[1] == verb && !source.LooksLikePath(verb) {
		return slices.Concat(args[:1], args[2:])
	}

	inspect := commandNamed(root.Commands(), "inspect")
	if inspect == nil {
		return args
	}
	isSubcommand := func(word string) bool { return commandNamed(inspect.Commands(), word) != nil }
	if args[0] == "inspect" && len(args) > 2 {
		isPath := source.LooksLikePath(args[1]) && !strings.HasPrefix(args[1], "-") && !isSubcommand(args[1])
		if isPath && isSubcommand(args[2]) {
			return slices.Concat([]string{"inspect", args[2], args[1]}, args[3:])
		}
	}
	if commandNamed(root.Commands(), args[0]) != nil || findEquivalent(root, args[0], args) != "" {
		return args
	}

	words := args
	if slices.Contains(listingVerbs, args[0]) {
		words = args[1:]
	} else if slices.Contains(listingVerbs, args[1]) && !source.LooksLikePath(args[1]) {
		words = slices.Concat(args[:1], args[2:])
	}

	// These words can also refer to a backup, a recovery, a configuration file or a running process.
	isAmbiguous := slices.Contains([]string{"verify", "ls", "config", "broker", "controller"}, words[0])
	if isAmbiguous || !isSubcommand(words[0]) {
		return args
	}
	return slices.Concat([]string{"inspect"}, words)
}

// AddImpliedDump turns "inspect FILE" into "inspect dump FILE" if FILE is a segment or a snapshot.
func AddImpliedDump(root *cobra.Command, args []string) []string {
	if len(args) < 2 || args[0] != "inspect" {
		return args
	}
	if cmd, _, err := root.Find(args); err != nil || cmd.Name() != "inspect" {
		return args
	}

	// Any other first word is a mistyped subcommand.
	followsFlags := strings.HasPrefix(args[1], "-") && slices.ContainsFunc(args[2:], source.IsRecordFile)
	if !followsFlags && !source.IsRecordFile(args[1]) {
		return args
	}
	return slices.Insert(slices.Clone(args), 1, "dump")
}

// CheckSubcommand returns a usage error if args have an unknown subcommand. Call it before cobra
// parses the flags, because cobra would report only the unknown flag in "topics --list".
func CheckSubcommand(root *cobra.Command, args []string) error {
	cmd, rest, err := root.Find(args)
	if err != nil || !cmd.HasSubCommands() {
		return nil //nolint:nilerr // cobra reports the error when it runs the command
	}

	word := firstWord(cmd, rest)
	isAddedByCobra := word == "help" ||
		cmd == root && (word == "completion" || strings.HasPrefix(word, cobra.ShellCompRequestCmd))

	// A group has its own error for a path in place of the subcommand.
	isPath := cmd != root && source.LooksLikePath(word)
	if word == "" || isAddedByCobra || isPath {
		return nil
	}

	// For a command such as backup, an unknown word is an argument unless it is a known guess.
	takesArguments := cmd != root && cmd.Args != nil
	isGuess := slices.ContainsFunc(equivalents[cmd.CommandPath()], func(e equivalent) bool {
		return e.matches(word, rest)
	})
	if takesArguments && !isGuess {
		return nil
	}
	return unknownCommand(cmd, word, rest)
}

// firstWord returns the first of args that is neither a flag nor a flag's value, or "". Like
// cobra, it assumes that an unknown flag has a value.
func firstWord(cmd *cobra.Command, args []string) string {
	for i := 0; i < len(args); i++ {
		if !strings.HasPrefix(args[i], "-") {
			return args[i]
		}
		flag := cmd.Flag(strings.TrimLeft(args[i], "-"))
		isSwitch := flag != nil && flag.NoOptDefVal != ""
		if !isSwitch && !strings.Contains(args[i], "=") {
			i++
		}
	}
	return ""
}

// unknownCommand returns the usage error for word, an unknown subcommand of cmd. args are the
// arguments of cmd, including word.
func unknownCommand(cmd *cobra.Command, word string, args []string) error {
	return UsageError(fmt.Errorf("unknown command %q", word), hintForCommand(cmd, word, args))
}

// UnknownHelpSubject returns the usage error of the help command for args, which name neither a
// subcommand of cmd nor one of topics.
func UnknownHelpSubject(cmd *cobra.Command, args, topics []string) error {
	if cmd.HasParent() {
		return unknownCommand(cmd, args[0], args)
	}

	name := strings.ToLower(strings.Join(args, "-"))
	similar := sliceutil.Filter(topics, func(topic string) bool { return resemblesTopic(name, topic) })

	var hints []string
	if len(similar) > 0 {
		hints = append(hints, "similar help topics: "+strings.Join(similar, ", "))
	}
	if hint := hintForCommand(cmd, args[0], args); hint != listCommands(cmd) {
		hints = append(hints, hint)
	}
	if len(hints) == 0 {
		hints = []string{"run 'kraftctl --help' for the commands, or 'kraftctl help topics' for the runbooks"}
	}
	return UsageError(fmt.Errorf("unknown command or help topic %q", args[0]), strings.Join(hints, "; "))
}

// resemblesTopic reports whether name is a help topic with a typo, or has only words of that topic.
func resemblesTopic(name, topic string) bool {
	for word := range strings.SplitSeq(name, "-") {
		if len(word) < minSimilarLength || !strings.Contains(topic, word) {
			return hasTypo(name, topic)
		}
	}
	return true
}

// listingVerbs are the verbs that other tools put before a resource, as in "get topics".
var listingVerbs = []string{"get", "show", "describe", "list"}

// ExplainMissingPath replaces the hint of err if the missing path is a verb that was meant as a
// subcommand, as in "inspect features describe". It returns other errors unchanged. The verbs
// cannot be rejected in advance, because they are valid names of files and topics.
func ExplainMissingPath(cmd *cobra.Command, err error) error {
	missing, ok := errors.AsType[*source.MissingPathError](err)
	if failed, isPathError := errors.AsType[*fs.PathError](err); !ok && isPathError {
		// A configuration file is opened without a check that it exists.
		missing = &source.MissingPathError{Path: failed.Path}
		ok = errors.Is(failed, fs.ErrNotExist)
	}
	if !ok || missing.Path != cmd.Flags().Arg(0) || cmd.HasSubCommands() {
		return err
	}

	word := missing.Path
	switch {
	case slices.Contains(listingVerbs, word) || word == "ls" || word == "status":
		return UsageError(missing, fmt.Sprintf("remove %q; '%s' has no subcommands", word, cmd.CommandPath()))
	case slices.Contains(strings.Fields(changeFlags), "--"+word) && cmd.Parent().Name() == "inspect":
		return UsageError(missing, changeHint)
	}
	return err
}

// hintForCommand returns the hint for word, an unknown subcommand of cmd. The meaning of word
// takes precedence over its spelling.
func hintForCommand(cmd *cobra.Command, word string, args []string) string {
	suggest := func(other *cobra.Command) string { return fmt.Sprintf("did you mean '%s'?", other.CommandPath()) }
	candidates := suggestableCommands(cmd)

	if i := slices.Index(args, word); slices.Contains(listingVerbs, word) && i >= 0 && i+1 < len(args) {
		if list := commandNamed(candidates, args[i+1]); list != nil && list.Parent().Name() == "inspect" {
			return suggest(list)
		}
	}

	name := strings.TrimSuffix(strings.TrimPrefix(word, "kafka-"), ".sh")
	if hint := findEquivalent(cmd, name, args); hint != "" {
		return hint
	}
	if exact := commandNamed(candidates, name); exact != nil {
		return suggest(exact)
	}

	similar := slices.DeleteFunc(candidates, func(c *cobra.Command) bool { return !isMisspelling(name, c.Name()) })
	if len(similar) == 0 {
		return listCommands(cmd)
	}
	return suggest(slices.MinFunc(similar, func(a, b *cobra.Command) int {
		return text.Distance(name, a.Name()) - text.Distance(name, b.Name())
	}))
}

// listCommands returns a hint that refers to the help of cmd and names its subcommands.
func listCommands(cmd *cobra.Command) string {
	hint := fmt.Sprintf("run '%s --help' for the available commands", cmd.CommandPath())
	available := sliceutil.Filter(cmd.Commands(), (*cobra.Command).IsAvailableCommand)
	if len(available) == 0 {
		return hint
	}
	return hint + ": " + text.And(sliceutil.Map(available, (*cobra.Command).Name))
}

// suggestableCommands returns the commands that an unknown subcommand of cmd may stand for, the
// most likely first. These are its own subcommands, the top-level commands, and the subcommands
// of inspect. The names of other subcommands, such as apply, mean little without their parent.
func suggestableCommands(cmd *cobra.Command) []*cobra.Command {
	commands := slices.Concat(cmd.Commands(), cmd.Root().Commands())
	if inspect := commandNamed(cmd.Root().Commands(), "inspect"); inspect != nil {
		commands = append(commands, inspect.Commands()...)
	}
	return slices.DeleteFunc(commands, func(c *cobra.Command) bool { return c == cmd || !c.IsAvailableCommand() })
}

// commandNamed returns the first of commands that has the given name, or nil.
func commandNamed(commands []*cobra.Command, name string) *cobra.Command {
	for _, cmd := range commands {
		if cmd.Name() == name || cmd.HasAlias(name) {
			return cmd
		}
	}
	return nil
}

// minSimilarLength is the length below which a word resembles too many unrelated names.
const minSimilarLength = 3

// isMisspelling reports whether word is an abbreviation of a command's name or has a typo.
func isMisspelling(word, name string) bool {
	isAbbreviation := len(word) >= minSimilarLength && strings.HasPrefix(name, word)
	return isAbbreviation || hasTypo(word, name)
}

// hasTypo reports whether word is name with a typo. A short word may have only one typo, because
// two would turn "import" into "export".
func hasTypo(word, name string) bool {
	const minLengthForTwoTypos = 8
	switch {
	case len(word) < minSimilarLength || len(name) < minSimilarLength:
		return false
	case len(word) < minLengthForTwoTypos:
		return text.Distance(word, name) <= 1
	default:
		return text.Distance(word, name) <= 2
	}
}
