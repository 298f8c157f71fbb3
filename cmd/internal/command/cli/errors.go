package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Exit codes of kraftctl's own commands. A command that replaces a Kafka tool, such as
// kafka-storage, uses the exit codes of that tool instead.
const (
	ExitOK       = 0
	ExitFindings = fault.Findings // the command ran and found a problem
	ExitUsage    = fault.Usage    // invalid arguments or configuration
	ExitConflict = fault.Conflict // the state of the node or cluster forbids the action
	ExitFailure  = fault.Failure  // the command could not complete its work
)

// ExitError is an error with an exit code and a hint that tells the user what to do next.
type ExitError = fault.Error

// ExitCode returns the exit code of the process for err.
func ExitCode(err error) int { return int(fault.KindOf(err)) }

// UsageError returns an [ExitError] for invalid arguments or configuration; see [fault.AsUsage].
func UsageError(err error, hint string) error { return fault.AsUsage(err, hint) }

// Verdict returns the result of a command that has printed its report. It returns err if
// that is not nil. Otherwise, unless ok is true, it returns an error with exit code
// [ExitFindings] and no message.
func Verdict(err error, ok bool) error {
	if err == nil && !ok {
		return &ExitError{Code: ExitFindings}
	}
	return err
}

// Warn prints an error that does not end the command. consequence describes its effect on
// the result.
func (app *App) Warn(err error, consequence string) {
	details := []string{consequence}
	if exitErr, ok := errors.AsType[*ExitError](err); ok && exitErr.Hint != "" {
		details = append(details, "hint: "+exitErr.Hint)
	}
	app.warn(err.Error(), details...)
}

// warn prints a warning, followed by one indented line for each of the details, and keeps it
// for [App.Warnings].
func (app *App) warn(message string, details ...string) {
	lines := append([]string{message}, details...)
	app.warnings = append(app.warnings, strings.Join(lines, "\n"))
	fmt.Fprintln(app.Err, warningPrefix+strings.Join(text.Escaped(lines), "\n  "))
}

const warningPrefix = "kraftctl: warning: "

// Warnings returns the warnings that app has printed so far, for a report to repeat: automation
// often hides standard error after a success. The result is never nil.
func (app *App) Warnings() []string {
	return append([]string{}, app.warnings...)
}
