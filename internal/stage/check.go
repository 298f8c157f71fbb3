package stage

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file implements the first pass of Make, which examines a directory without writing.
// The "marker" is the temporary name of the directory's last file. If it exists, an earlier
// run was interrupted, and this run resumes the work.

// lostAndFound is the directory that mkfs creates in the root of a file system.
const lostAndFound = "lost+found"

// check verifies that the files and the reports can be created.
func (t *dirTxn) check() error {
	if err := t.checkDir(); err != nil {
		setOwnerHint(err, t.Dir)
		return err
	}

	for _, report := range t.Reports {
		err := checkFree(t.fsys, report.Path)
		isLeftover := t.resumed && errors.Is(err, ErrExists)
		if err != nil && !isLeftover {
			return err
		}
		if err := checkCreatable(t.fsys, fsx.Parent(report.Path)); err != nil {
			return err
		}
	}
	return nil
}

// checkDir locks and examines an existing directory, or verifies that it can be created.
func (t *dirTxn) checkDir() error {
	info, err := t.fsys.Stat(t.Dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return checkCreatable(t.fsys, t.Dir)
	case err != nil:
		return WrapError("access", err)
	case !info.IsDir():
		return existsError(t.Dir)
	}

	err = t.lockAndExamine()
	if errors.Is(err, fs.ErrNotExist) {
		return nil // Another run has just rolled the directory back. prepare recreates it.
	}
	return err
}

// lockAndExamine locks the existing directory and verifies that no file is in the way. It
// does nothing if this transaction already holds the locks. After an error, it holds none.
//
// If another run has locked the directory, lockAndExamine also clears the undo log, so that
// a rollback does not remove a directory that is in use.
func (t *dirTxn) lockAndExamine() error {
	if len(t.locks) > 0 {
		return nil
	}
	if err := checkWritable(t.fsys, t.Dir); err != nil {
		return err
	}

	if err := t.locks.acquire(t.fsys, t.Dir); err != nil {
		if _, isLocked := errors.AsType[*fsx.LockedError](err); isLocked {
			t.undoLog = nil
		}
		t.locks.release()
		return err
	}
	if err := t.examine(); err != nil {
		t.locks.release()
		return err
	}
	return nil
}

// examine sets t.resumed if the marker exists, and returns an error if a file is in the way.
func (t *dirTxn) examine() error {
	_, err := t.fsys.Lstat(t.marker)
	t.resumed = err == nil

	if t.RequireEmpty {
		if err := t.checkEmpty(); err != nil {
			return err
		}
	}

	for _, file := range t.otherFiles {
		exists, err := t.examineFile(file)
		if err != nil {
			return err
		}
		if exists && !t.canReplace(file) {
			return existsError(t.path(file.Path))
		}
	}

	exists, err := t.examineFile(t.lastFile)
	if err != nil {
		return err
	}
	if exists && !t.canReplaceLastFile() {
		return existsError(t.path(t.lastFile.Path))
	}
	return nil
}

// examineFile reports whether the final path of file exists. It returns an error if a
// directory occupies the temporary or the final path.
func (t *dirTxn) examineFile(file File) (exists bool, err error) {
	if info, err := t.fsys.Lstat(t.tempPath(file)); err == nil && info.IsDir() {
		return false, operationError("create", t.tempPath(file), syscall.EISDIR)
	}

	finalPath := t.path(file.Path)
	info, err := t.fsys.Lstat(finalPath)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, WrapError("access", err)
	case info.IsDir():
		return false, operationError("create", finalPath, syscall.EISDIR)
	}
	return true, nil
}

// canReplace reports whether file, which is not the last file, may overwrite an existing
// one. The files of an interrupted run may always be overwritten.
func (t *dirTxn) canReplace(file File) bool {
	return file.Replace || t.resumed
}

// canReplaceLastFile reports whether the last file has Replace set and its path is missing
// or a broken symbolic link.
func (t *dirTxn) canReplaceLastFile() bool {
	_, err := t.fsys.Stat(t.path(t.lastFile.Path))
	return t.lastFile.Replace && errors.Is(err, fs.ErrNotExist)
}

// checkEmpty returns a conflict if the directory contains files that are not part of the
// work.
func (t *dirTxn) checkEmpty() error {
	unexpected, err := t.unexpectedEntries(".")
	if err != nil || len(unexpected) == 0 {
		return err
	}

	if t.resumed {
		return fault.New(fault.Conflict,
			"move those files away and run the same command again, or remove the directory",
			"directory %q is left over from an interrupted run and contains unexpected files: %s",
			t.Dir, text.JoinFirstTen(unexpected))
	}
	return fault.New(fault.Conflict, "specify an empty or new directory",
		"directory %q is not empty: it contains %s", t.Dir, text.JoinFirstTen(unexpected))
}

// unexpectedEntries returns the entries below subdir that an earlier run of the same work
// cannot have created. All paths are relative to t.Dir.
func (t *dirTxn) unexpectedEntries(subdir string) ([]string, error) {
	entries, err := t.fsys.ReadDir(t.path(subdir))
	if err != nil {
		return nil, WrapError("read", err)
	}

	var unexpected []string
	for _, entry := range entries {
		name := path.Join(subdir, entry.Name())
		isLostAndFound := entry.IsDir() && name == lostAndFound
		if isLostAndFound || t.isLeftoverFile(name) {
			continue
		}
		if !t.isLeftoverDir(name) {
			unexpected = append(unexpected, name)
			continue
		}

		nested, err := t.unexpectedEntries(name)
		if err != nil {
			return nil, err
		}
		unexpected = append(unexpected, nested...)
	}
	return unexpected, nil
}

// isLeftoverFile reports whether name is a planned file that an interrupted run wrote.
func (t *dirTxn) isLeftoverFile(name string) bool {
	finalName, _, isTemporary := strings.Cut(name, ownSuffix)
	isPlanned := slices.ContainsFunc(t.Files, func(file File) bool { return file.Path == finalName })
	if !isPlanned {
		return false
	}

	// A file with its final name is a leftover only if the directory has the marker.
	return isTemporary || t.resumed
}

// isLeftoverDir reports whether name is a subdirectory that an interrupted run created.
func (t *dirTxn) isLeftoverDir(name string) bool {
	return t.resumed && slices.ContainsFunc(t.Files, func(file File) bool {
		return strings.HasPrefix(file.Path, name+"/")
	})
}
