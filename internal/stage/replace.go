package stage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Replace atomically changes the content of a file from before to after, preserving its
// owner, group and permissions. If the current content differs from before, Replace fails
// and changes nothing. path must be a regular file, not a symbolic link.
func Replace(fsys fsx.FS, path string, before, after []byte) error {
	return ReplaceIf(fsys, path, after, func() error {
		current, err := fsys.ReadFile(path)
		if err != nil {
			return WrapError("read", err)
		}
		if !bytes.Equal(current, before) {
			return fmt.Errorf("file %s has changed since it was read; run the command again", path)
		}
		return nil
	})
}

// ReplaceIf is like [Replace], but lets check examine the current file. If check returns an error,
// ReplaceIf fails with it and changes nothing.
func ReplaceIf(fsys fsx.FS, path string, after []byte, check func() error) error {
	info, err := fsys.Lstat(path)
	if err != nil {
		return WrapError("access", err)
	}
	if !info.Mode().IsRegular() {
		return operationError("replace", path, fsx.ErrNotRegular)
	}

	// The draft stays private until it receives the permissions of the original.
	_, err = replaceWithDraft(fsys, path, Secret, func(draft fsx.Draft) error {
		// Check while holding the draft's lock, which excludes other kraftctl processes.
		if err := check(); err != nil {
			return err
		}

		if _, err := draft.Write(after); err != nil {
			return WrapError("write", err)
		}
		if err := draft.Sync(); err != nil {
			return WrapError("sync", err)
		}
		if err := draft.Own(info); err != nil {
			return fmt.Errorf("cannot preserve the owner and permissions of %s: %w", path, WrapError("change", err))
		}
		return nil
	})
	return err
}

// replaceWithDraft creates a draft, which fill must write and sync, and renames it to path.
// replaced can be true with an error, if a step after the rename has failed.
func replaceWithDraft(
	fsys fsx.FS, path string, mode fs.FileMode, fill func(fsx.Draft) error,
) (replaced bool, err error) {
	part := path + partSuffix
	draft, err := openDraft(fsys, part, mode)
	if err != nil {
		return false, err
	}
	defer func() {
		// After the rename, the temporary name may belong to another process.
		if !replaced {
			_ = RemoveIfExists(fsys, part) // The next run replaces a leftover file.
		}
		_ = draft.Close() // The content is either synced or removed.
	}()

	if err := fill(draft); err != nil {
		return false, err
	}
	if err := rename(fsys.Rename, part, path); err != nil {
		return false, err
	}

	checkErr := checkSameFile(draft, path)
	syncErr := syncDirs(fsys, fsx.Parent(path))
	return true, errors.Join(checkErr, syncErr)
}
