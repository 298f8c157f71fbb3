package stage

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

const programMode fs.FileMode = 0o755

// InstallProgram atomically creates or replaces the executable file at path with the content
// that open returns. It reports whether it wrote the file, which it does not do if the file is
// already executable and has that content.
//
// An existing file is replaced by a rename, so a process that is running it is not affected.
// Anything at path that is not a regular file, such as a symbolic link, is an error.
func InstallProgram(
	ctx context.Context, fsys fsx.FS, path string, open func() (io.ReadCloser, error),
) (changed bool, err error) {
	if installed, err := isInstalled(fsys, path, open); installed || err != nil {
		return false, err
	}

	part := path + partSuffix
	draft, err := openDraft(fsys, part, programMode)
	if err != nil {
		return false, err
	}
	defer func() { _ = draft.Close() }() // the content was synced

	err = writeAndSync(ctx, part, draft, func(out io.Writer) error {
		_, _, err := Copy(out, open)
		return err
	})
	if err == nil {
		err = rename(fsys.Rename, part, path)
	}
	if err != nil {
		_ = RemoveIfExists(fsys, part) // the next run replaces a leftover file
		return false, err
	}
	return true, errors.Join(checkSameFile(draft, path), syncDirs(fsys, fsx.Parent(path)))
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
	case info.Mode()&0o100 == 0: // not executable
		return false, nil
	}

	_, want, err := Copy(io.Discard, open)
	if err != nil {
		return false, WrapError("read", err)
	}
	_, got, err := Copy(io.Discard, func() (io.ReadCloser, error) { return fsys.Open(path) })
	return got == want, WrapError("read", err)
}
