package stage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Replace atomically changes the content of a file from before to after, preserving its
// owner, group and permissions. If the current content differs from before, Replace fails
// and changes nothing. path must be a regular file, not a symbolic link.
func Replace(fsys fsx.FS, path string, before, after []byte) error {
	info, err := fsys.Lstat(path)
	if err != nil {
		return WrapError("access", err)
	}
	if !info.Mode().IsRegular() {
		return operationError("replace", path, errors.New("not a regular file"))
	}

	// The new content goes to a locked temporary file, the draft, which stays private until
	// it receives the permissions of the original.
	part := path + partSuffix
	draft, err := openDraft(fsys, part, Secret)
	if err != nil {
		return err
	}
	isRenamed := false
	defer func() {
		// After the rename, the temporary name may belong to another process.
		if !isRenamed {
			_ = RemoveIfExists(fsys, part) // The next run replaces a leftover file.
		}
		_ = draft.Close() // The content was already synced.
	}()

	// Compare while holding the draft's lock, which excludes other kraftctl processes.
	current, err := fsys.ReadFile(path)
	if err != nil {
		return WrapError("read", err)
	}
	if !bytes.Equal(current, before) {
		return fmt.Errorf("file %s has changed since it was read; run the command again", path)
	}

	err = writeAndSync(context.Background(), part, draft, func(out io.Writer) error {
		_, err := out.Write(after)
		return err
	})
	if err != nil {
		return err
	}
	if err := draft.Own(info); err != nil {
		return fmt.Errorf("cannot preserve the owner and permissions of %s: %w", path, WrapError("change", err))
	}

	if err := rename(fsys.Rename, part, path); err != nil {
		return err
	}
	isRenamed = true

	checkErr := checkSameFile(draft, path)
	syncErr := syncDirs(fsys, fsx.Parent(path))
	return errors.Join(checkErr, syncErr)
}
