package cli

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Notes prints the notes and warnings of a library on standard error.
type Notes struct {
	app *App
}

// Notes returns the Notes that write to app.Err.
func (app *App) Notes() Notes { return Notes{app: app} }

// Note prints a note, followed by one indented line for each of the details.
func (n Notes) Note(message string, details ...string) {
	lines := text.Escaped(append([]string{message}, details...))
	fmt.Fprintf(n.app.Err, "kraftctl: note: %s\n", strings.Join(lines, "\n  "))
}

// Warn prints a warning.
func (n Notes) Warn(message string) {
	n.app.warn(n.withVariables(message))
}

// WarnInLines is like Warn, but starts a line for each sentence. It wraps all but the first one, which
// must stay searchable. Warn suits the log of a service, in which one line is one entry.
func (n Notes) WarnInLines(message string) {
	const width, indent = 80, "  "

	message = n.withVariables(message)
	n.app.warnings = append(n.app.warnings, message)

	headline, advice, hasAdvice := strings.Cut(text.Escape(message), ". ")
	fmt.Fprintln(n.app.Err, warningPrefix+headline)
	if hasAdvice {
		fmt.Fprintln(n.app.Err, output.Wrap(indent+strings.ReplaceAll(advice, ". ", ".\n"+indent), width))
	}
}

// withVariables appends the environment variables that set the keys in message, if there are any.
func (n Notes) withVariables(message string) string {
	if variables := n.app.Opener.DescribeVariables(message); variables != "" {
		return message + " (" + variables + ")"
	}
	return message
}

// Advise prints a warning that a correct setup can cause too.
func (n Notes) Advise(message string) {
	n.Warn(message)
	n.app.adviceCount++
}

// WarningCount returns how many warnings the command has printed, not counting those of Advise.
func (n Notes) WarningCount() int { return len(n.app.warnings) - n.app.adviceCount }

// WarnAbout prints an error as a warning; see [App.Warn].
func (n Notes) WarnAbout(err error, consequence string) {
	n.app.Warn(err, consequence)
}
