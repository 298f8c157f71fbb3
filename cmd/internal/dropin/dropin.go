// Package dropin is what makes kraftctl look like Kafka's Java tools when it is started under their names.
//
// Command lines that Kafka's tools accept mean the same here. Where a command line is wrong, and on help screens, only the exit code
// is Kafka's; the words are ours.
package dropin

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// failed is what Kafka's tools exit with, whatever the failure.
const failed = 1

// standIn is a run in the place of one of Kafka's tools.
type standIn struct {
	*cli.App
	name    string
	release release.Release
	args    []string
}

// tools are Kafka's tools by the names of their scripts, with their main classes, which the scripts name.
var tools = map[string]struct {
	command func(*standIn) *cobra.Command
	grammar
	class string
}{
	"kafka-storage":         {(*standIn).storage, grammar{}, "kafka.tools.StorageTool"},
	"kafka-dump-log":        {(*standIn).dumpLog, grammar{exact: true}, "kafka.tools.DumpLogSegments"},
	"kafka-metadata-shell":  {(*standIn).shell, grammar{}, "org.apache.kafka.shell.MetadataShell"},
	"kafka-metadata-quorum": {(*standIn).metadataQuorum, grammar{}, "org.apache.kafka.tools.MetadataQuorumCommand"},
}

// Run is Kafka's tool of the name that the program was started as, and returns its exit code; ok is false when it has no such name.
func Run(app *cli.App, program string, args []string) (code int, ok bool) {
	name := strings.TrimSuffix(strings.TrimSuffix(filepath.Base(program), ".exe"), ".sh")
	if _, ok := tools[name]; !ok {
		return 0, false
	}
	s := &standIn{App: app, name: name, args: args}
	// The tool belongs to an installation, so that is asked first after the environment, and kraftctl's own settings are not.
	answer, err := whichkafka.Question{LookupEnv: s.LookupEnv, Paths: append([]string{s.program()}, filesAmong(args)...)}.Find()
	switch s.release = answer.Release; {
	case err != nil:
		return s.fail(err), true
	case answer.Guess == "":
	case answer.From != "" && s.runClass() != "": // a release that only its own tool knows
		return s.handOver(errors.New(answer.Guess)), true
	default:
		fmt.Fprintf(s.Err, "kraftctl: note: %s; assuming the latest version, %s. Set %s or %s\n",
			answer.Guess, s.release, whichkafka.Variable, whichkafka.Home)
	}
	if output.Terminal(app.Out) { // elsewhere what they print equals what Kafka's tools do, byte for byte
		defer app.PrintSafely()()
	}
	return s.run(), true
}

// foreignError is what only Kafka's own tool can do.
type foreignError struct{ error }

func (s *standIn) run() int {
	cmd := tools[s.name].command(s)
	cmd.Use = s.name + strings.TrimPrefix(cmd.Use, cmd.Name())
	cmd, words, err := s.find(cmd)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return s.help(cmd)
	case err != nil:
		fmt.Fprintf(s.Err, "%s: %v\n  hint: %s --help lists the options of Kafka %s\n", cmd.CommandPath(), err, cmd.CommandPath(), s.release)
		return failed
	}
	err = cmd.RunE(cmd, words)
	if foreign, ok := errors.AsType[foreignError](err); ok {
		return s.handOver(foreign)
	}
	if err == nil {
		return cli.ExitOK
	}
	if exit, ok := errors.AsType[*cli.ExitError](err); !ok || exit.Err != nil { // else it was printed already
		fmt.Fprintln(s.Err, err)
	}
	return failed
}

// find reads the arguments; see [grammar.find]. From 3.5 on, @FILE stands for the arguments in FILE.
func (s *standIn) find(cmd *cobra.Command) (called *cobra.Command, words []string, err error) {
	args := s.args
	if s.name == "kafka-storage" && s.release >= release.V3_5 {
		if args, err = expandFiles(args, s.ReadFile); err != nil {
			return cmd, nil, err
		}
	}
	return tools[s.name].find(cmd, args)
}

// help explains a command. Most tools take that for a failure.
func (s *standIn) help(cmd *cobra.Command) int {
	out, code := s.Out, failed
	switch {
	case s.name == "kafka-dump-log":
		out = s.Err
	case s.name == "kafka-metadata-quorum", s.name == "kafka-storage" && s.release >= release.V3_9:
		code = cli.ExitOK
	}
	fmt.Fprintf(output.Wrapped(out), "%s\n\n%s\n", cmd.Short, strings.TrimSpace(cmd.UsageString()))
	return code
}

// program returns the path that the program was started as.
func (s *standIn) program() string {
	if !strings.ContainsRune(s.Executable, filepath.Separator) {
		if found, err := exec.LookPath(s.Executable); err == nil {
			return found
		}
	}
	return s.Executable
}

// filesAmong returns the arguments that name files, such as a configuration.
func filesAmong(args []string) []string {
	var files []string
	for _, arg := range args {
		if info, err := os.Stat(arg); err == nil && info.Mode().IsRegular() {
			files = append(files, arg)
		}
	}
	return files
}

func (s *standIn) fail(err error) int {
	fmt.Fprintf(s.Err, "%s: %v\n", s.name, err)
	return failed
}

// What only Kafka's own tool can do is handed to it, so that a link is never worse than the script it replaced.

// handOver runs Kafka's own tool, with the kafka-run-class beside the link, beside what it leads to, or in $KAFKA_HOME. It returns the exit
// code; why says what cannot be done here, and is the error when there is no Kafka to hand it to.
func (s *standIn) handOver(why error) int {
	script := s.runClass()
	if script == "" {
		return s.fail(fmt.Errorf("%w; there is no kafka-run-class.sh beside this link or in %s to do it", why, whichkafka.Home))
	}
	class := tools[s.name].class
	if s.name == "kafka-dump-log" && s.release >= release.V4_3 {
		class = "org.apache." + class
	}
	s.Progress.Stop() // the tool may prompt on the terminal
	cmd := exec.Command(script, append([]string{class}, s.args...)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.In, s.Out, s.Err
	err := cmd.Run()
	if exited, ok := errors.AsType[*exec.ExitError](err); ok && exited.ExitCode() > 0 {
		return exited.ExitCode()
	}
	if err != nil {
		return s.fail(fmt.Errorf("%w; and %s: %w", why, script, err))
	}
	return 0
}

// runClass returns the path of kafka-run-class; "" when there is none.
func (s *standIn) runClass() string {
	var folders []string
	for _, path := range whichkafka.Links(s.program()) {
		folders = append(folders, filepath.Dir(path))
	}
	if home, ok := s.LookupEnv(whichkafka.Home); ok && home != "" {
		folders = append(folders, filepath.Join(home, "bin"))
	}
	for _, folder := range folders {
		for _, name := range []string{"kafka-run-class.sh", "kafka-run-class"} {
			path := filepath.Join(folder, name)
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				return path
			}
		}
	}
	return ""
}

// grammar is how a command line is read. That of joptsimple is exact: it knows whole names of flags with one dash or two, and ignores
// other words. Argparse4j knows flags and commands by any unique beginning (--conf), and reads joined letters (-gc FILE, -cFILE); its
// values cannot look like flags.
type grammar struct{ exact bool }

// find reads the arguments of a tool: it sets the flags of the command that is called, and returns the other words. The error is
// [pflag.ErrHelp], or says what is wrong.
func (g grammar) find(cmd *cobra.Command, args []string) (called *cobra.Command, words []string, err error) {
	cmd.InitDefaultHelpFlag()
	if words, err = g.parse(cmd, args); err != nil {
		return cmd, nil, err
	}
	called = cmd
	if cmd.HasSubCommands() {
		var names []string
		var found []*cobra.Command
		for _, sub := range cmd.Commands() {
			names = append(names, sub.Name())
			if len(words) > 0 && words[0] != "" && strings.HasPrefix(sub.Name(), words[0]) {
				found = append(found, sub)
			}
		}
		if len(found) != 1 {
			return cmd, nil, fmt.Errorf("a command is needed: %s", strings.Join(names, ", "))
		}
		if called, words, err = g.find(found[0], words[1:]); err != nil {
			return called, nil, err
		}
	}
	return called, words, cli.InPlainWords(cmd, cmp.Or(cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups()))
}

// parse sets flags. What follows the name of a command belongs to that.
func (g grammar) parse(cmd *cobra.Command, args []string) (words []string, err error) {
	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		switch {
		case g.looksLikeFlag(word):
			if args, err = g.flag(cmd, word, args); err != nil {
				return nil, err
			}
		case cmd.HasSubCommands():
			return slices.Insert(args, 0, word), nil
		case word == "--":
			words, args = append(words, args...), nil
		default:
			words = append(words, word)
		}
		if len(words) > 0 && cmd.HasParent() {
			return nil, fmt.Errorf("there is no place for the argument %q", words[0])
		}
	}
	return words, nil
}

// looksLikeFlag reports whether a word begins with a dash, and is neither nothing but dashes nor, to argparse4j, a number.
func (g grammar) looksLikeFlag(word string) bool {
	number := strings.Trim(strings.TrimPrefix(word, "-"), "0123456789") == ""
	return strings.HasPrefix(word, "-") && strings.Trim(word, "-") != "" && (g.exact || !number)
}

// flag sets the flag that a word is, with its value, and returns the arguments after them.
func (g grammar) flag(cmd *cobra.Command, word string, args []string) ([]string, error) {
	name, value, attached := strings.Cut(word, "=")
	f, err := g.lookup(cmd.Flags(), name)
	if f == nil && err == nil {
		f, value, err = g.letters(cmd, word)
		attached = value != ""
	}
	switch {
	case err != nil:
		return nil, err
	case isSwitch(f) && attached && !g.exact:
		return nil, fmt.Errorf("--%s takes no value, but has %q", f.Name, value)
	case isSwitch(f):
		value = "true"
	case attached:
	case len(args) > 0 && (f.NoOptDefVal == "" && g.exact || args[0] != "--" && !g.looksLikeFlag(args[0])):
		value, args = args[0], args[1:]
	case f.NoOptDefVal == "":
		return nil, fmt.Errorf("--%s needs a value", f.Name)
	default:
		value = f.NoOptDefVal
	}
	return args, g.set(cmd, f, value)
}

func isSwitch(f *pflag.Flag) bool { return f.Value.Type() == "bool" }

func (g grammar) set(cmd *cobra.Command, f *pflag.Flag, value string) error {
	switch {
	case f.Name == "help":
		return pflag.ErrHelp
	case g.exact && !isSwitch(f) && f.Changed:
		return fmt.Errorf("--%s is given twice", f.Name)
	}
	return cli.InPlainWords(cmd, cmd.Flags().Set(f.Name, value))
}

// letters sets flags of one letter that are joined in a word, but for the last one, which is returned with the rest of the word.
func (g grammar) letters(cmd *cobra.Command, word string) (last *pflag.Flag, value string, err error) {
	for i := 1; ; i++ {
		f := cmd.Flags().ShorthandLookup(word[i : i+1])
		if f == nil || g.exact || strings.HasPrefix(word, "--") {
			return nil, "", fmt.Errorf("there is no option %s", word)
		}
		if !isSwitch(f) || i == len(word)-1 {
			return f, word[i+1:], nil
		}
		if err := g.set(cmd, f, "true"); err != nil {
			return nil, "", err
		}
	}
}

// lookup returns the flag that a name means; nil when there is none.
func (g grammar) lookup(flags *pflag.FlagSet, name string) (found *pflag.Flag, err error) {
	if g.exact {
		return flags.Lookup(strings.TrimPrefix(strings.TrimPrefix(name, "-"), "-")), nil
	}
	if f := flags.Lookup(strings.TrimPrefix(name, "--")); f != nil && strings.HasPrefix(name, "--") {
		return f, nil
	}
	if len(name) == 2 {
		return flags.ShorthandLookup(name[1:]), nil
	}
	flags.VisitAll(func(f *pflag.Flag) {
		switch {
		case !strings.HasPrefix("--"+f.Name, name): //nolint:gocritic // what was given is the beginning
		case found != nil:
			err = fmt.Errorf("%s can mean --%s or --%s", name, found.Name, f.Name)
		default:
			found = f
		}
	})
	return found, err
}

// maxFiles bounds how many files of arguments a command line may name; one that names itself would never end.
const maxFiles = 100

// expandFiles puts the lines of FILE in the place of the argument @FILE.
func expandFiles(args []string, read func(name string) ([]byte, error)) ([]string, error) {
	files := 0
	for i := 0; i < len(args); {
		name := strings.TrimLeft(args[i], "@")
		if name == args[i] || name == "" {
			i++
			continue
		}
		text, err := read(name)
		if files++; err == nil && files > maxFiles {
			err = errors.New("too many files of arguments; does it name itself?")
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", args[i], err)
		}
		var lines []string
		if len(text) > 0 {
			lines = strings.Split(strings.TrimSuffix(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n"), "\n")
		}
		args = slices.Concat(args[:i], lines, args[i+1:])
	}
	return args, nil
}
