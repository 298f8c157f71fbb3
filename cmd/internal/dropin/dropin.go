// Package dropin makes kraftctl act as one of Kafka's Java tools when it is started under
// that tool's name, usually through a symbolic link.
//
// A command line that Kafka's tool accepts has the same meaning here, and package compat
// reproduces the output. For help screens and invalid command lines, only the exit code
// matches Kafka's. Work that requires Java, such as loading a custom class, is delegated to
// the original tool, so that the link can do everything that the replaced script could.
package dropin

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// exitFailure is the exit code of Kafka's tools for every kind of failure.
const exitFailure = 1

// tool describes one of Kafka's tools.
type tool struct {
	newCommand func(*invocation) *cobra.Command
	parser     argParser
	mainClass  string // the Java class that the tool's script runs
}

// tools maps the name of a script, without its extension, to the tool.
var tools = map[string]tool{
	"kafka-storage": {
		newCommand: (*invocation).storageCommand,
		parser:     argparse4j,
		mainClass:  "kafka.tools.StorageTool",
	},
	"kafka-dump-log": {
		newCommand: (*invocation).dumpLogCommand,
		parser:     joptSimple,
		mainClass:  "kafka.tools.DumpLogSegments",
	},
	"kafka-metadata-shell": {
		newCommand: (*invocation).shellCommand,
		parser:     argparse4j,
		mainClass:  "org.apache.kafka.shell.MetadataShell",
	},
	"kafka-metadata-quorum": {
		newCommand: (*invocation).quorumCommand,
		parser:     argparse4j,
		mainClass:  "org.apache.kafka.tools.MetadataQuorumCommand",
	},
}

// invocation is one run of kraftctl in place of a Kafka tool.
type invocation struct {
	*cli.App
	name    string          // a key of tools
	release release.Release // the Kafka version to imitate
	args    []string        // the command line without the program name
}

// needsJavaError reports a request that only Kafka's own tool can handle.
type needsJavaError struct{ error }

// Run runs the Kafka tool that program is named after and returns its exit code. If there
// is no such tool, it does nothing and ok is false.
func Run(app *cli.App, program string, args []string) (code int, ok bool) {
	name := strings.TrimSuffix(filepath.Base(program), ".exe")
	name = strings.TrimSuffix(name, ".sh")
	if _, isTool := tools[name]; !isTool {
		return 0, false
	}
	inv := &invocation{App: app, name: name, args: args}

	// Detect the Kafka version from the environment, or from the installation that contains
	// the program or a file argument. kraftctl's settings file does not apply to Kafka's tools.
	sources := whichkafka.Sources{
		LookupEnv: inv.LookupEnv,
		Paths:     append([]string{inv.programPath()}, sliceutil.Filter(args, isRegularFile)...),
	}
	detected, err := sources.Find()
	if err != nil {
		return inv.fail(err), true
	}
	inv.release = detected.Release

	// Guess explains why the version had to be assumed. If an installation was found
	// nevertheless, its version is unsupported, and its own tool is the safer choice.
	if detected.Guess != "" {
		isUnsupportedVersion := detected.From != ""
		if isUnsupportedVersion && inv.findRunClassScript() != "" {
			return inv.delegateToKafka(errors.New(detected.Guess)), true
		}
		fmt.Fprintf(inv.Err, "kraftctl: note: %s; assuming the latest version, %s. Set %s or %s\n",
			detected.Guess, inv.release, whichkafka.Variable, whichkafka.Home)
	}

	// Output is escaped only on a terminal. Elsewhere, it must be identical to Kafka's.
	if output.IsTerminal(app.Out) {
		restore := app.PrintSafely()
		defer restore()
	}
	return inv.run(), true
}

// run parses the arguments, runs the selected command and returns the exit code.
func (inv *invocation) run() int {
	root := tools[inv.name].newCommand(inv)
	root.Use = inv.name + strings.TrimPrefix(root.Use, root.Name())

	cmd, operands, err := inv.parseArgs(root)
	if errors.Is(err, pflag.ErrHelp) {
		return inv.printHelp(cmd)
	}
	if err != nil {
		fmt.Fprintf(inv.Err, "%s: %v\n  hint: %s --help lists the options of Kafka %s\n",
			cmd.CommandPath(), err, cmd.CommandPath(), inv.release)
		return exitFailure
	}

	err = cmd.RunE(cmd, operands)
	if err == nil {
		return cli.ExitOK
	}
	if reason, ok := errors.AsType[needsJavaError](err); ok {
		return inv.delegateToKafka(reason)
	}

	// An ExitError without a cause means that the command has already printed the problem.
	exit, isExit := errors.AsType[*cli.ExitError](err)
	isAlreadyPrinted := isExit && exit.Err == nil
	if !isAlreadyPrinted {
		fmt.Fprintln(inv.Err, err)
	}
	return exitFailure
}

// parseArgs calls [argParser.parse], after expanding @FILE for the tools that support it.
func (inv *invocation) parseArgs(root *cobra.Command) (selected *cobra.Command, operands []string, err error) {
	args := inv.args
	if inv.name == "kafka-storage" && inv.release >= release.V3_5 {
		args, err = expandArgFiles(args, inv.ReadFile)
		if err != nil {
			return root, nil, err
		}
	}
	return tools[inv.name].parser.parse(root, args)
}

// printHelp prints the usage of cmd and returns the exit code. The stream and the code are
// those of Kafka's tool, and most of the tools report a request for help as a failure.
func (inv *invocation) printHelp(cmd *cobra.Command) int {
	out := inv.Out
	if inv.name == "kafka-dump-log" {
		out = inv.Err
	}
	fmt.Fprintf(output.Wrapped(out), "%s\n\n%s\n", cmd.Short, strings.TrimSpace(cmd.UsageString()))

	switch {
	case inv.name == "kafka-metadata-quorum":
		return cli.ExitOK
	case inv.name == "kafka-storage" && inv.release >= release.V3_9:
		return cli.ExitOK
	default:
		return exitFailure
	}
}

// fail prints err and returns the exit code.
func (inv *invocation) fail(err error) int {
	fmt.Fprintf(inv.Err, "%s: %v\n", inv.name, err)
	return exitFailure
}

// delegateToKafka runs Kafka's own tool with the same arguments and returns its exit code.
// reason explains why this is necessary, and is printed only if the tool cannot be run.
func (inv *invocation) delegateToKafka(reason error) int {
	script := inv.findRunClassScript()
	if script == "" {
		return inv.fail(fmt.Errorf("%w; there is no kafka-run-class.sh beside this link or in %s to do it",
			reason, whichkafka.Home))
	}

	class := tools[inv.name].mainClass
	if inv.name == "kafka-dump-log" && inv.release >= release.V4_3 {
		class = "org.apache." + class // The class moved to another package in 4.3.
	}

	inv.Progress.Stop() // The tool may prompt on the terminal.
	cmd := exec.Command(script, append([]string{class}, inv.args...)...)
	cmd.Stdin = inv.In
	cmd.Stdout = inv.Out
	cmd.Stderr = inv.Err

	// A tool that was killed by a signal has no exit code, and is reported as an error.
	err := cmd.Run()
	if exited, ok := errors.AsType[*exec.ExitError](err); ok && exited.ExitCode() > 0 {
		return exited.ExitCode()
	}
	if err != nil {
		return inv.fail(fmt.Errorf("%w; and %s: %w", reason, script, err))
	}
	return cli.ExitOK
}

// findRunClassScript returns the path of kafka-run-class, or "" if there is none. It looks
// next to the program, next to its link targets, and in $KAFKA_HOME/bin.
func (inv *invocation) findRunClassScript() string {
	dirs := sliceutil.Map(whichkafka.Links(inv.programPath()), filepath.Dir)
	if home, ok := inv.LookupEnv(whichkafka.Home); ok && home != "" {
		dirs = append(dirs, filepath.Join(home, "bin"))
	}

	for _, dir := range dirs {
		for _, name := range []string{"kafka-run-class.sh", "kafka-run-class"} {
			if script := filepath.Join(dir, name); isRegularFile(script) {
				return script
			}
		}
	}
	return ""
}

// programPath returns the path that the program was started with, without resolving links.
func (inv *invocation) programPath() string {
	if !strings.ContainsRune(inv.Executable, filepath.Separator) {
		if found, err := exec.LookPath(inv.Executable); err == nil {
			return found
		}
	}
	return inv.Executable
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// requireFlags marks flags that cmd has already defined as required.
func requireFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		_ = cmd.MarkFlagRequired(name) // This fails only for an undefined flag.
	}
}
