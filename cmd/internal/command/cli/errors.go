package cli

import (
	"errors"

	"github.com/kraftctl/kraftctl/internal/fault"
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
	app.Logf("kraftctl: warning: %s\n  %s\n", err.Error(), consequence)
	if exitErr, ok := errors.AsType[*ExitError](err); ok && exitErr.Hint != "" {
		app.Logf("  hint: %s\n", exitErr.Hint)
	}
}
