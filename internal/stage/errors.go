package stage

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// ErrExists reports that the path of a result or a report is already in use.
var ErrExists = errors.New("already exists and will not be overwritten")

// retryHint is the advice for a failure that has no more specific hint.
const retryHint = "fix the cause and run the same command again"

// existsError returns a conflict that wraps [ErrExists].
func existsError(path string) error {
	return fault.New(fault.Conflict, "choose another name, or move the existing file or directory",
		"path %s %w", path, ErrExists)
}

// checkInterrupted returns an error if ctx was canceled before path could be written.
func checkInterrupted(ctx context.Context, path string) error {
	if ctx.Err() == nil {
		return nil
	}
	return fault.New(fault.Failure, "run the same command again",
		"interrupted before %s was written: %w", path, context.Cause(ctx))
}

// nothingWritten returns err with a detail line that tells the user that no file was
// created. The kind and the hint of err are preserved.
func nothingWritten(err error) error {
	result := &fault.Error{Code: fault.Failure, Err: err}
	if classified, ok := errors.AsType[*fault.Error](err); ok {
		result.Code = classified.Code
		result.Hint = classified.Hint
		result.Details = append(result.Details, classified.Details...)
	}
	result.Details = append(result.Details, "nothing was written")
	return result
}

// WrapError converts a file system error to "cannot OP PATH: REASON" with a hint, using the
// path in err. Other errors, such as a [*fsx.LockedError], and nil are returned unchanged.
func WrapError(op string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return operationError(op, pathErr.Path, pathErr.Err)
	}
	if linkErr, ok := errors.AsType[*os.LinkError](err); ok {
		return operationError(op, linkErr.Old, linkErr.Err)
	}
	return err
}

// operationError returns the error for a failed operation on path. It keeps the kind and
// the hint of a [*fault.Error]. Otherwise, an invalid path is a usage error.
func operationError(op, path string, reason error) error {
	code := fault.Failure
	hint := retryHint

	classified, isFault := errors.AsType[*fault.Error](reason)
	switch {
	case isFault:
		code = classified.Code
		hint = classified.Hint
	case errors.Is(reason, fs.ErrNotExist):
		code = fault.Usage
		hint = "choose a path in an existing, writable directory"
	case errors.Is(reason, syscall.ENOTDIR):
		code = fault.Usage
		hint = "part of the path is a file, not a directory; choose a different path"
	case errors.Is(reason, syscall.ENAMETOOLONG):
		code = fault.Usage
		hint = "choose a shorter path"
	case errors.Is(reason, fs.ErrPermission):
		hint = fsx.PermissionHint
	}
	return fault.New(code, hint, "cannot %s %s: %w", op, path, reason)
}
