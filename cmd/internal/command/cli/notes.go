package cli

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/loading"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate"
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

// Diagnose prints what was not checked, and then the findings.
func (n Notes) Diagnose(report finding.Report) {
	renderer := output.Renderer{Verbose: n.app.IsVerbose()}
	if danger, _ := report.GreatestDanger(); !renderer.Verbose && danger.Prohibits(finding.Start()) {
		renderer.IsBrief = func(f finding.Finding) bool { return f.Severity < danger.Severity && canWait(f) }
	}
	fmt.Fprint(n.app.Err, renderer.NotChecked(report.NotChecked), renderer.Findings(report.Findings))
}

// canWait reports whether the advice of a warning would only distract from a refused start. The
// evidence, which describes what a damaged log has lost, is still printed.
func canWait(f finding.Finding) bool {
	return check.HasRule(f, loading.Damage, &validate.DuplicateNodeID.Rule) && len(f.Procedures) == 0
}
