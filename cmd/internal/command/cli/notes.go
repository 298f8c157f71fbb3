package cli

import (
	"fmt"
	"strings"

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
	if variables := n.app.Opener.DescribeVariables(message); variables != "" {
		message += " (" + variables + ")"
	}
	n.app.warn(message)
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
