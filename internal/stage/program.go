package stage

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

const (
	programMode  fs.FileMode = 0o755 // the permissions of a new program, before the umask
	ownerExecute fs.FileMode = 0o100
)

// InstallProgram atomically creates or replaces the executable file at path with the content
// that open returns. If the file is already executable and has that content, InstallProgram
// leaves it alone and changed is false.
//
// An existing file is replaced by a rename, so a process that is running it is not affected.
// Anything at path that is not a regular file, such as a symbolic link, is an error.
// If a step after the rename fails, InstallProgram returns the error and changed is true.
func InstallProgram(
	ctx context.Context, fsys fsx.FS, path string, open func() (io.ReadCloser, error),
) (changed bool, err error) {
	installed, err := isInstalled(fsys, path, open)
	if err != nil || installed {
		return false, err
	}

	return replaceWithDraft(fsys, path, programMode, func(draft fsx.Draft) error {
		return writeAndSync(ctx, path+partSuffix, draft, func(out io.Writer) error {
			_, _, err := Copy(out, open)
			return err
		})
	})
}

// isInstalled reports whether path is an executable file with the content that open returns.
func isInstalled(fsys fsx.FS, path string, open func() (io.ReadCloser, error)) (bool, error) {
	info, err := fsys.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, WrapError("access", err)
	case !info.Mode().IsRegular():
		return false, operationError("replace", path, fsx.ErrNotRegular)
	case info.Mode()&ownerExecute == 0:
		return false, nil
	}

	_, wantSum, err := Copy(io.Discard, open)
	if err != nil {
		return false, WrapError("read", err)
	}
	_, gotSum, err := Copy(io.Discard, func() (io.ReadCloser, error) { return fsys.Open(path) })
	if err != nil {
		return false, WrapError("read", err)
	}
	return gotSum == wantSum, nil
}
