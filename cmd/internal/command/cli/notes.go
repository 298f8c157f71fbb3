package cli

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Notes prints the notes and warnings of a library on standard error. It implements
// [resume.Notes].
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
	n.app.Logf("kraftctl: warning: %s\n", message)
}

// WarnAbout prints an error as a warning; see [App.Warn].
func (n Notes) WarnAbout(err error, consequence string) {
	n.app.Warn(err, consequence)
}

// Diagnose prints what was not checked, the warnings and the blockers. The blockers come last,
// because a pod's status shows only the end of the log.
func (n Notes) Diagnose(decision check.Decision, notChecked []finding.Skipped) {
	for _, skipped := range text.Escaped(notChecked) {
		fmt.Fprintf(n.app.Err, "not checked: %s\n  reason: %s\n", skipped.What, skipped.Because)
	}

	findings := append([]finding.Finding{}, decision.Warnings...)
	for _, blocker := range decision.Blockers {
		findings = append(findings, blocker.Finding)
	}
	const colored = false
	fmt.Fprint(n.app.Err, output.Findings(findings, colored))
}
