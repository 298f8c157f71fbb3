package recovery

import "github.com/kraftctl/kraftctl/internal/fault"

// conflictError returns the error for a recovery that the state of the disks or of the
// cluster does not allow. The hint tells the operator what to do instead.
func conflictError(hint, format string, args ...any) *fault.Error {
	return fault.New(fault.Conflict, hint, format, args...)
}

// usageError returns the error for invalid arguments. The hint tells the operator how to
// correct them.
func usageError(hint, format string, args ...any) *fault.Error {
	return fault.New(fault.Usage, hint, format, args...)
}

// withDetails adds lines that are printed below the message of err, and returns err.
func withDetails(err *fault.Error, details ...string) error {
	err.Details = append(err.Details, details...)
	return err
}
