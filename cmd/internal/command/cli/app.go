// Package cli is what all commands of kraftctl share: the world they run in, the error that carries a hint and an exit code,
// and the flags and inputs that mean the same everywhere.
package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// App is the world a command runs in. Commands take everything from here instead of from globals,
// so that a test can run one without touching the process.
type App struct {
	In         io.Reader
	Out        io.Writer
	Err        io.Writer
	LookupEnv  func(key string) (string, bool)
	Now        func() time.Time
	Rand       io.Reader
	Executable string // the path the process was started as, for finding Kafka's jars beside a drop-in link
	// Width is the number of columns that text is wrapped to; 0 for those of the terminal, if there is one.
	Width int
	// GivesWay lowers the priority of the whole process for good when a command reads for long. A test that goes on afterwards leaves it out.
	GivesWay bool

	Output   string // the form that --output names
	Progress *progress
	remote   remoteFlags
	hosts    hostFlags
	opened   *[]io.Closer              // the sources and files that are read; see Scope
	archives map[string]*openedArchive // by path or address

	replicaSpool *source.Spool // nil unless SpillReplicas was called
	kubernetes   *kubernetesState

	verbose *verboseLog // nil without --verbose
	rawErr  io.Writer   // Err without the wrapping of PrintSafely, which is not safe for concurrent use
}

// Scope returns the App for a command, or for a step that it repeats. The targets that are opened through it stay open until end is called.
func (app *App) Scope() (scope *App, end func()) {
	scope = new(*app)
	scope.opened = new([]io.Closer)
	scope.archives = map[string]*openedArchive{}
	isOutermost := scope.kubernetes == nil
	if isOutermost {
		scope.kubernetes = &kubernetesState{}
	}
	return scope, func() {
		for _, c := range slices.Backward(*scope.opened) {
			_ = c.Close() // it was only read
		}
		if isOutermost {
			scope.kubernetes.closeForwards()
		}
	}
}

func (app *App) keep(c io.Closer) { *app.opened = append(*app.opened, c) }

// PrintSafely keeps control characters away from the terminal, whatever a command prints to Out and Err. The caller calls flush at the
// end.
func (app *App) PrintSafely() (flush func()) {
	out := &output.SafeWriter{Out: app.Out, Colored: output.Colored(app.Out, app.LookupEnv), Width: cmp.Or(app.Width, output.Width(app.Out, app.LookupEnv))}
	err := &output.SafeWriter{Out: app.Err, Width: cmp.Or(app.Width, output.Width(app.Err, app.LookupEnv))}
	app.rawErr = app.Err
	app.Out, app.Err = out, output.Wrapped(err)
	return func() { _ = errors.Join(out.Close(), err.Close()) } // nobody is left to hear of it
}

// Data is standard output for what a program reads and no escape may change, such as YAML. A terminal is protected all the same.
func (app *App) Data() io.Writer {
	if safe, ok := app.Out.(*output.SafeWriter); ok && !output.Terminal(safe) {
		return safe.Out
	}
	return app.Out
}

// System returns the App of a real process.
func System() *App {
	app := &App{
		In:         os.Stdin,
		Out:        os.Stdout,
		Err:        os.Stderr,
		LookupEnv:  os.LookupEnv,
		Now:        time.Now,
		Rand:       rand.Reader,
		Executable: os.Args[0],
	}
	app.showProgress()
	return app
}

// Exit codes of the native commands: the kinds of errors. A drop-in (kafka-storage, kafka-dump-log, …) exits as Kafka's tool does.
const (
	ExitOK       = 0
	ExitFindings = fault.Findings
	ExitUsage    = fault.Usage
	ExitConflict = fault.Conflict
	ExitFailure  = fault.Failure
)

// ExitError is an error that knows the exit code it deserves and what the person can do next.
type ExitError = fault.Error

// UsageError returns an ExitError for arguments or configuration that cannot be used; nil for no error. Without a hint, an error that has a code
// keeps it, with its own hint.
func UsageError(err error, hint string) error {
	if _, explained := errors.AsType[*ExitError](err); err == nil || explained && hint == "" {
		return err
	}
	return &ExitError{Code: ExitUsage, Err: err, Hint: hint}
}

// Verdict returns the error of a command that has printed its report: err, else exit code 1 unless all is well.
func Verdict(err error, well bool) error {
	if err == nil && !well {
		return &ExitError{Code: ExitFindings}
	}
	return err
}

// ExitCode maps an error to the exit code of the process.
func ExitCode(err error) int { return int(fault.KindOf(err)) }

// Interruptible returns a context that ends at an interrupt (Ctrl-C) or SIGTERM, so that work under way can undo what it began.
// Until stop is called, neither ends the process.
func Interruptible() (ctx context.Context, stop context.CancelFunc) {
	signalHandlers.Add(1)
	ctx, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	return ctx, sync.OnceFunc(func() {
		if ctx.Err() == nil {
			signalHandlers.Add(-1)
		}
		release()
	})
}

// NewFile writes a file that must not exist, whole or not at all. One with secrets is for its owner alone.
func NewFile(path string, secrets bool, write func(io.Writer) error) error {
	ctx, stop := Interruptible()
	defer stop()
	file := stage.Result{Path: path, Mode: stage.Shared, Write: write}
	if secrets {
		file.Mode = stage.Secret
	}
	return stage.NewFile(ctx, fsx.OS{}, file)
}

// What the linker stamps into a release build (-X github.com/kraftctl/kraftctl/cmd/internal/command/cli.version=…).
// A build without stamps falls back to what the Go toolchain recorded about the checkout.
var version, commit, date string

// VersionInfo reports which build of kraftctl this is. Its JSON form is part of the command's contract.
type VersionInfo struct {
	// Version is the release tag without its leading v, or the module version Go derived from the checkout.
	Version   string `json:"kraftctlVersion"`
	Commit    string `json:"commit"`         // the full hash of the commit the build was made from; empty when unknown
	Date      string `json:"time,omitempty"` // the commit's time in RFC 3339; empty when unknown
	Modified  bool   `json:"localChanges"`   // reports that the checkout had changes no commit holds
	GoVersion string `json:"goVersion"`
	Platform  string `json:"platform"`
	// KafkaOldest and KafkaNewest bound the Kafka releases this build knows.
	KafkaOldest string `json:"kafkaOldest"`
	KafkaNewest string `json:"kafkaNewest"`
}

// CurrentVersion combines the linker's stamps with what the toolchain recorded, if anything; stamps win.
func CurrentVersion(build *debug.BuildInfo) VersionInfo {
	if build == nil {
		build = &debug.BuildInfo{}
	}
	recorded := map[string]string{}
	for _, setting := range build.Settings {
		recorded[setting.Key] = setting.Value
	}
	return VersionInfo{
		Version:     cmp.Or(version, build.Main.Version, "(devel)"),
		Commit:      cmp.Or(commit, recorded["vcs.revision"]),
		Date:        cmp.Or(date, recorded["vcs.time"]),
		Modified:    recorded["vcs.modified"] == "true",
		GoVersion:   runtime.Version(),
		Platform:    runtime.GOOS + "/" + runtime.GOARCH,
		KafkaOldest: release.Oldest().Observed(),
		KafkaNewest: release.Newest().Observed(),
	}
}

// WriteText prints it for people.
func (v VersionInfo) WriteText(out io.Writer) error {
	state := ""
	if v.Modified {
		state = ", modified"
	}
	_, err := fmt.Fprintf(out, "kraftctl %s (commit %s%s, %s)\nbuilt with %s for %s\nsupports Kafka %s to %s\n",
		v.Version, cmp.Or(v.Commit, "unknown"), state, cmp.Or(v.Date, "unknown"), v.GoVersion, v.Platform, v.KafkaOldest, v.KafkaNewest)
	return err
}

// VersionText is kraftctl's own version, for formats that name the tool.
func VersionText() string {
	build, _ := debug.ReadBuildInfo()
	return CurrentVersion(build).Version
}

// The forms of --output.
const (
	OutputText  = "text"
	OutputJSON  = "json"
	OutputYAML  = "yaml"
	OutputLines = "jsonl" // JSON Lines, for what may be long: an object for each record or event
)

// RegisterOutput adds the flag that chooses the form of a report: text, JSON or YAML, or one of the others that a command has.
func (app *App) RegisterOutput(cmd *cobra.Command, others ...string) {
	app.RegisterForms(cmd, append([]string{OutputText, OutputJSON, OutputYAML}, others...)...)
}

// RegisterForms is RegisterOutput for commands that print in other forms; the first is text, the default.
func (app *App) RegisterForms(cmd *cobra.Command, forms ...string) {
	RegisterChoice(cmd, &app.Output, "output", "o", "output `format`: "+text.Or(forms), forms...)
}

// Print prints a report in the form that --output names: as text, or the value as JSON or YAML.
func (app *App) Print(value any, text func(io.Writer) error) error {
	switch app.Output {
	case OutputJSON:
		return encode.Indented(app.Out, value)
	case OutputYAML:
		return encode.YAML(app.Out, value)
	}
	return text(output.Highlighted(app.Out, app.LookupEnv))
}

// Stream is where commands print one thing after the other: text, JSON Lines, or one JSON array of the same objects.
type Stream struct {
	*bufio.Writer
	end *streamEnd
}

// NewStream begins the output of such a command, which closes it.
func NewStream(app *App) Stream {
	end := &streamEnd{out: app.Out, array: app.Output == OutputJSON, before: "["}
	return Stream{bufio.NewWriterSize(end, 64<<10), end}
}

// Close writes what is left.
func (s Stream) Close() error {
	if err := s.Flush(); err != nil || !s.end.array {
		return err
	}
	_, err := fmt.Fprintln(s.end.out, strings.TrimSuffix(s.end.before, ",")+"]")
	return err
}

// Empty reports, after Close, that nothing was printed.
func (s Stream) Empty() bool { return !s.end.wrote }

type streamEnd struct {
	out    io.Writer
	wrote  bool
	array  bool   // the lines are to be an array
	before string // what stands in the array before the next byte: the bracket, a comma, or nothing within a line
	buf    []byte
}

func (e *streamEnd) Write(b []byte) (int, error) {
	if e.wrote = e.wrote || len(b) > 0; !e.array {
		return e.out.Write(b)
	}
	e.buf = e.buf[:0]
	for line := range bytes.Lines(b) {
		e.buf, e.before = append(append(e.buf, e.before...), line...), ""
		if bytes.HasSuffix(line, []byte("\n")) {
			e.before = ","
		}
	}
	_, err := e.out.Write(e.buf)
	return len(b), err
}

// Text prints a text that is ready.
func Text(text string) func(io.Writer) error {
	return func(out io.Writer) error { _, err := io.WriteString(out, text); return err }
}

// Lines prints lines, whatever names they hold.
func Lines(lines []string) func(io.Writer) error {
	return Text(strings.Join(append(text.Escaped(lines), ""), "\n"))
}
