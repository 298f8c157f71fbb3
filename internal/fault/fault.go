// Package fault attaches a kind and a hint to an error. The kind determines the exit code
// of a command, and the hint is printed below the error message. Commands can therefore
// report errors from any package in the same way.
package fault

import (
	"errors"
	"fmt"
	"io/fs"
)

// Kind classifies an error. Its value is the exit code of the process.
type Kind int

// The kinds of error. An error that has no kind counts as a Failure.
const (
	Findings Kind = iota + 1 // the command completed and found problems
	Usage                    // an argument, or a file that it names, is invalid
	Conflict                 // the state on disk contradicts the request; nothing was changed
	Failure                  // the command started but could not complete
)

// FinishRecoveryHint is the advice for a log directory in which a recovery was interrupted.
const FinishRecoveryHint = "run 'kraftctl recover apply' again to finish"

// Error is an error with its kind and a hint.
type Error struct {
	Code    Kind
	Err     error    // the cause; nil if the command has already reported it
	Details []string // further lines of explanation
	Hint    string   // what to do next; optional

	// HintFlag is the flag that Hint recommends. It needs to be set only for a flag that a caller
	// looks for, for example to avoid recommending it a second time.
	HintFlag string

	// HintCommand is the program and the arguments of the command that Hint ends with, if any.
	// Nothing may be appended to such a hint, because the command is meant to be pasted.
	HintCommand []string
}

// New returns an Error whose cause is formatted as by [fmt.Errorf].
func New(code Kind, hint, format string, args ...any) *Error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...), Hint: hint}
}

// Recommending sets e.HintFlag, and returns e.
func (e *Error) Recommending(flag string) *Error {
	e.HintFlag = flag
	return e
}

// Error returns the message of the cause, without the details and the hint.
func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the kind of the first [Error] in the chain of err. It returns Failure
// if there is none, and 0 if err is nil.
func KindOf(err error) Kind {
	if err == nil {
		return 0
	}
	if classified, ok := errors.AsType[*Error](err); ok {
		return classified.Code
	}
	return Failure
}

// As helps another error type to implement the As method, so that [errors.As] can
// convert it to an *Error. If target is an **Error, As stores an Error with the given
// fields in it and returns true.
func As(target any, code Kind, err error, hint string) bool {
	dst, ok := target.(**Error)
	if !ok {
		return false
	}
	*dst = &Error{Code: code, Err: err, Hint: hint}
	return true
}

// AsUsage wraps err in an [Error] for invalid arguments or configuration. It returns nil if
// err is nil. If hint is empty and err already has a kind, it returns err.
func AsUsage(err error, hint string) error {
	if err == nil {
		return nil
	}
	if _, hasKind := errors.AsType[*Error](err); hasKind && hint == "" {
		return err
	}
	return &Error{Code: Usage, Err: err, Hint: hint}
}

// Join combines errs into one error with the highest exit code and the last hint. It
// returns nil if errs is empty.
func Join(errs []error) error {
	if len(errs) == 0 {
		return nil
	}

	joined := &Error{Err: errors.Join(errs...)}
	for _, err := range errs {
		joined.Code = max(joined.Code, KindOf(err))
		if classified, ok := errors.AsType[*Error](err); ok && classified.Hint != "" {
			joined.Hint = classified.Hint
			joined.HintFlag = classified.HintFlag
			joined.HintCommand = classified.HintCommand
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
