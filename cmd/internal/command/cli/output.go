package cli

import (
	"cmp"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Values of the --output flag.
const (
	OutputText  = "text"
	OutputJSON  = "json"
	OutputYAML  = "yaml"
	OutputLines = "jsonl" // JSON Lines: one object for each record or event
)

// RegisterOutput adds the --output flag with the formats text, JSON and YAML, followed by
// any others that the command supports.
func (app *App) RegisterOutput(cmd *cobra.Command, others ...string) {
	app.RegisterFormats(cmd, append([]string{OutputText, OutputJSON, OutputYAML}, others...)...)
}

// RegisterFormats adds the --output flag with exactly the given formats. The first format is
// the default.
func (app *App) RegisterFormats(cmd *cobra.Command, formats ...string) {
	RegisterChoice(cmd, &app.Output, "output", "o", "output `format`: "+text.Or(formats), formats...)
}

// PrintSafely replaces app.Out and app.Err with writers that escape control characters and
// wrap long lines. The caller must call flush after the command has finished.
func (app *App) PrintSafely() (flush func()) {
	stdout := &output.SafeWriter{
		Out:     app.Out,
		Colored: output.Colored(app.Out, app.LookupEnv),
		Width:   cmp.Or(app.Width, output.Width(app.Out, app.LookupEnv)),
	}
	stderr := &output.SafeWriter{
		Out:   app.Err,
		Width: cmp.Or(app.Width, output.Width(app.Err, app.LookupEnv)),
	}

	app.rawErr = app.Err
	app.Out = stdout
	app.Err = output.Wrapped(stderr)

	return func() {
		// There is no stream left on which to report a failure.
		_ = stdout.Close()
		_ = stderr.Close()
	}
}

// Logf prints a note or a warning to standard error. It escapes the arguments, so that a file
// name with a line break cannot start a line of its own.
func (app *App) Logf(format string, args ...any) {
	_, _ = io.WriteString(app.Err, text.Escapef(format, args...)) // there is no other stream to report to
}

// RawOut returns standard output without the escaping of [App.PrintSafely], for data that
// another program parses. Output to a terminal is still escaped.
func (app *App) RawOut() io.Writer {
	if safe, ok := app.Out.(*output.SafeWriter); ok && !output.IsTerminal(safe) {
		return safe.Out
	}
	return app.Out
}

// isInteractive reports whether the user can answer prompts on a terminal.
func (app *App) isInteractive() bool {
	// IsTerminal takes a writer. Standard input is one if it is a file.
	in, ok := app.In.(io.Writer)
	return ok && output.IsTerminal(in) && output.IsTerminal(app.rawErr)
}

// Print prints a report in the format that --output selects. It encodes value for JSON and
// YAML, and calls writeText for any other format.
func (app *App) Print(value any, writeText func(io.Writer) error) error {
	switch app.Output {
	case OutputJSON:
		return encode.Indented(app.Out, value)
	case OutputYAML:
		return encode.YAML(app.Out, value)
	}
	return writeText(output.Highlighted(output.Wrapped(app.Out), app.LookupEnv))
}

// TableWidth returns the width to which tables on standard output are fitted, or 0 for a pipe.
func (app *App) TableWidth() int { return output.WrapWidth(app.Out) }

// Text returns a function for [App.Print] that writes s unchanged.
func Text(s string) func(io.Writer) error {
	return func(out io.Writer) error {
		_, err := io.WriteString(out, s)
		return err
	}
}

// Lines returns a function for [App.Print] that writes each line followed by a newline.
// Control characters within the lines are escaped.
func Lines(lines []string) func(io.Writer) error {
	var b strings.Builder
	for _, line := range text.Escaped(lines) {
		b.WriteString(line + "\n")
	}
	return Text(b.String())
}

// NewFile atomically creates a file at path with the content that write produces. It fails
// if the file exists.
//
// Ctrl-C takes effect only when write produces output, so any slow work must precede the call.
func NewFile(path string, mode fs.FileMode, write func(io.Writer) error) error {
	ctx, stop := Interruptible()
	defer stop()
	return stage.NewFile(ctx, fsx.OS{}, stage.Result{Path: path, Mode: mode, Write: write})
}

// Renderer returns the renderer for findings that are printed on standard output.
func (app *App) Renderer() output.Renderer {
	return output.Renderer{Colored: output.Colored(app.Out, app.LookupEnv), Verbose: app.IsVerbose()}
}

// VerboseRenderer is like [App.Renderer], but always explains what was not checked. It is for
// commands with so few checks that each one matters to the verdict.
func (app *App) VerboseRenderer() output.Renderer {
	renderer := app.Renderer()
	renderer.Verbose = true
	return renderer
}
