// Package dropin makes kraftctl act as one of Kafka's Java tools when it is started under
// that tool's name, usually by the script in docs/reference/drop-in.md.
//
// A command line that Kafka's tool accepts has the same meaning here, and package compat
// reproduces the output. For help screens and invalid command lines, only the exit code
// matches Kafka's. Work that requires Java, such as loading a custom class, is delegated to
// the original tool, so that a drop-in can do everything that the replaced script could.
package dropin

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// exitFailure is the exit code of Kafka's tools for every kind of failure.
const exitFailure = 1

// invocation is one run of kraftctl in place of a Kafka tool.
type invocation struct {
	*cli.App
	detected kafkaversion.Result // the result of version detection, which may be a guess
	name     string              // a key of tools
	release  release.Release     // the Kafka version to imitate
	args     []string            // the command line without the program name
}

// tool returns the description of the imitated tool.
func (inv *invocation) tool() tool {
	return tools[inv.name](inv.release)
}

// Run runs the Kafka tool that program is named after and returns its exit code. If there
// is no such tool, it does nothing and ok is false.
func Run(app *cli.App, program string, args []string) (code int, ok bool) {
	name := strings.TrimSuffix(filepath.Base(program), ".exe")
	name = strings.TrimSuffix(name, ".sh")
	if _, isTool := tools[name]; !isTool {
		return 0, false
	}
	app.RemoveProgress() // Kafka's tools show no progress, and those that run instead may prompt.
	app.GuardMemory(exitFailure)

	// Provisioning tools run Kafka's tools as root on files of any owner, and correct the owners afterwards.
	if app.OwnsProcess {
		fsx.KeepProcessPermissions()
	}

	inv := &invocation{App: app, name: name, args: args}
	return inv.main(), true
}

// main selects the Kafka version to imitate, runs the tool and returns the exit code.
func (inv *invocation) main() int {
	detected, err := inv.detectVersion()
	if err != nil {
		return inv.fail(err)
	}
	inv.detected = detected
	inv.Opener.UseVersion(detected)
	inv.release = detected.Release.Known()

	// If the installed Kafka has an unsupported version, its own tool is the safer choice.
	isUnsupportedVersion := inv.versionDoubt() != "" && detected.From != ""
	if isUnsupportedVersion && inv.findRunClassScript() != "" {
		return inv.delegateToKafka(errors.New(inv.versionDoubt()))
	}

	// Output is escaped only on a terminal. Elsewhere, it must be identical to Kafka's.
	if output.IsTerminal(inv.Out) {
		flush := inv.PrintSafely()
		defer flush()
	}
	return inv.runCommand()
}

// versionDoubt explains why inv.release may not be the version of the replaced tool. It returns
// "" if there is no doubt.
func (inv *invocation) versionDoubt() string {
	if inv.detected.Release.IsFuture() {
		// A drop-in promises the exact behavior of Kafka's tool, which is unknown for this version.
		return fmt.Sprintf("Kafka %s (from %s) is newer than this kraftctl", inv.detected.Release, inv.detected.From)
	}
	return inv.detected.Guess
}

// noteAssumedVersion tells the user if inv.release is only an assumption.
func (inv *invocation) noteAssumedVersion() {
	if doubt := inv.versionDoubt(); doubt != "" {
		fmt.Fprintf(inv.Err, "kraftctl: note: %s; assuming the latest version, %s. Set %s or %s\n",
			doubt, inv.release, kafkaversion.Variable, kafkaversion.Home)
	}
}

// detectVersion finds the Kafka version in the environment, or in the installation that
// contains the program or a file argument.
func (inv *invocation) detectVersion() (kafkaversion.Result, error) {
	program := inv.programPath()
	files := sliceutil.Filter(inv.args, isRegularFile)
	sources := kafkaversion.Sources{LookupEnv: inv.LookupEnv, Paths: append([]string{program}, files...), IsLocal: true}
	return sources.Find()
}

// runCommand parses the arguments, runs the selected command and returns the exit code.
func (inv *invocation) runCommand() int {
	root := inv.tool().newCommand(inv)
	cmd, operands, err := inv.parseArgs(root)
	willFormat := err == nil && cmd.Name() == formatName
	if !willFormat {
		inv.noteAssumedVersion() // format has its own note, because it never writes on an assumption
	}
	if errors.Is(err, pflag.ErrHelp) {
		return inv.printHelp(cmd)
	}
	if err != nil {
		hint := cmp.Or(cli.EquivalentFlagHint(cmd, inv.args),
			fmt.Sprintf("%s --help lists the options of Kafka %s", cmd.CommandPath(), inv.release))
		message := cli.MaskArguments(err.Error(), inv.args)
		fmt.Fprintf(inv.Err, "%s: %s\n  hint: %s\n", cmd.CommandPath(), message, hint)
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
		if hintsAtOwnFlags(cmd, err) {
			err = withHint(err)
		}
		fmt.Fprintln(inv.Err, cli.MaskArguments(err.Error(), inv.args))
	}
	return exitFailure
}

// parseArgs calls [argParser.parse], after expanding @FILE for the tools that support it.
func (inv *invocation) parseArgs(root *cobra.Command) (selected *cobra.Command, operands []string, err error) {
	args := inv.args
	if inv.tool().expandsArgFiles {
		args, err = expandArgFiles(args, inv.Opener.ReadFile)
		if err != nil {
			return root, nil, err
		}
	}
	return inv.tool().parser.parse(root, args)
}

// printHelp prints the usage of cmd and returns the exit code. The stream and the code are
// those of Kafka's tool.
func (inv *invocation) printHelp(cmd *cobra.Command) int {
	out := inv.Out
	if inv.tool().printsHelpToStderr {
		out = inv.Err
	}
	fmt.Fprintf(output.Wrapped(out), "%s\n\n%s\n", cmd.Short, strings.TrimSpace(cmd.UsageString()))
	return inv.tool().helpExitCode
}

// printLines writes lines to standard output, with their control characters escaped.
func (inv *invocation) printLines(lines ...string) error {
	write := cli.Lines(lines)
	return write(inv.Out)
}

// fail prints err and returns the exit code.
func (inv *invocation) fail(err error) int {
	fmt.Fprintf(inv.Err, "%s: %v\n", inv.name, err)
	return exitFailure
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
