package cli

import (
	"errors"
	"fmt"
	"io/fs"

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

// UsageError wraps err in an [ExitError] for invalid arguments or configuration. It returns
// nil if err is nil. If hint is empty and err already has an exit code, it returns err.
func UsageError(err error, hint string) error {
	if err == nil {
		return nil
	}
	if _, hasCode := errors.AsType[*ExitError](err); hasCode && hint == "" {
		return err
	}
	return &ExitError{Code: ExitUsage, Err: err, Hint: hint}
}

// Verdict returns the result of a command that has printed its report. It returns err if
// that is not nil. Otherwise, unless ok is true, it returns an error with exit code
// [ExitFindings] and no message.
func Verdict(err error, ok bool) error {
	if err == nil && !ok {
		return &ExitError{Code: ExitFindings}
	}
	return err
}

// JoinErrors combines errs into one error with the highest exit code and the last hint. It
// returns nil if errs is empty.
func JoinErrors(errs []error) error {
	if len(errs) == 0 {
		return nil
	}

	joined := &ExitError{Err: errors.Join(errs...)}
	for _, err := range errs {
		joined.Code = max(joined.Code, fault.KindOf(err))
		if exitErr, ok := errors.AsType[*ExitError](err); ok && exitErr.Hint != "" {
			joined.Hint = exitErr.Hint
		}
	}
	return joined
}

// FlagFileError returns the error for a failure to access the file that a flag names. verb is
// the operation that failed, such as "read". If err is an [fs.PathError] for that file, only
// its cause is kept, so that the message contains the path once.
func FlagFileError(verb, flag, file string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Path == file {
		err = pathErr.Err
	}
	return fmt.Errorf("cannot %s %s file %s: %w", verb, flag, file, err)
}

// Warn prints an error that does not end the command. consequence describes its effect on
// the result.
func (app *App) Warn(err error, consequence string) {
	app.Logf("kraftctl: warning: %s\n  %s\n", err.Error(), consequence)
	if exitErr, ok := errors.AsType[*ExitError](err); ok && exitErr.Hint != "" {
		app.Logf("  hint: %s\n", exitErr.Hint)
	}
}
