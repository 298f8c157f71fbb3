package stage

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// dirTxn is the transaction that creates the files of one directory.
type dirTxn struct {
	Work
	ctx  context.Context
	fsys fsx.FS

	lastFile   File   // the file that completes the directory
	otherFiles []File // all files except lastFile

	// marker is the temporary path of lastFile. It is created before all other files and
	// exists until they are durable, so it identifies an unfinished directory.
	marker string

	locks     dirLocks
	resumed   bool           // the marker of an interrupted run was found
	undoLog   []func() error // the inverse of each completed step, oldest first
	committed bool           // the directory is complete and durable
}

func newDirTxn(ctx context.Context, fsys fsx.FS, work Work) *dirTxn {
	last := len(work.Files) - 1
	txn := &dirTxn{
		Work:       work,
		ctx:        ctx,
		fsys:       fsys,
		lastFile:   work.Files[last],
		otherFiles: work.Files[:last],
	}
	txn.marker = txn.tempPath(txn.lastFile)
	return txn
}

// path returns the full path of name, which is relative to the directory.
func (t *dirTxn) path(name string) string {
	if name == "." {
		return t.Dir
	}
	return fsx.Join(t.Dir, name)
}

// tempPath returns the full path that file has until it is committed.
func (t *dirTxn) tempPath(file File) string {
	if t.TempSuffix != "" {
		return t.path(file.Path) + t.TempSuffix
	}
	return t.path(file.Path) + partSuffix
}

// onRollBack registers the inverse of a step.
func (t *dirTxn) onRollBack(undo func() error) {
	t.undoLog = append(t.undoLog, undo)
}

// rollBack undoes the steps in reverse order. It stops at the first error, because undoing
// an earlier step is safe only if the later ones are undone.
func (t *dirTxn) rollBack() error {
	for _, undo := range slices.Backward(t.undoLog) {
		if err := undo(); err != nil {
			return err
		}
	}
	return nil
}

// prepare creates the directories, writes all files under temporary names, and writes the
// reports.
func (t *dirTxn) prepare() error {
	if err := t.makeDir(t.Dir); err != nil {
		return err
	}
	if err := t.writeMarker(); err != nil {
		return err
	}

	for _, file := range t.otherFiles {
		if err := t.makeDir(fsx.Parent(t.path(file.Path))); err != nil {
			return err
		}
		if err := t.writeTemp(t.tempPath(file), file); err != nil {
			return err
		}
	}

	return t.writeReports()
}

// writeReports writes the reports under their final names, and creates their directories.
func (t *dirTxn) writeReports() error {
	for _, report := range t.Reports {
		if err := t.makeDir(fsx.Parent(report.Path)); err != nil {
			return err
		}
		placed, err := writeReport(t.ctx, t.fsys, report, t.resumed)
		if placed {
			t.onRollBack(func() error {
				removeErr := RemoveIfExists(t.fsys, report.Path)
				syncErr := t.fsys.SyncDir(fsx.Parent(report.Path))
				return errors.Join(removeErr, syncErr)
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// maxMkdirAttempts limits the retries when a concurrent run removes a new directory.
const maxMkdirAttempts = 5

// makeDir durably creates dir and its parents, and locks t.Dir if it is not locked yet.
func (t *dirTxn) makeDir(dir string) error {
	perm := fs.FileMode(0o777)
	if t.RequireEmpty && dir == t.Dir {
		perm = 0o700
	}

	for attempt := 1; ; attempt++ {
		created, err := t.createAndLock(dir, perm)
		if err == nil {
			return syncParents(t.fsys, created)
		}

		// Try again only if a concurrent run has rolled back and removed the directory.
		if !errors.Is(err, fs.ErrNotExist) || attempt == maxMkdirAttempts {
			return WrapError("create the directory", err)
		}
	}
}

// createAndLock is one attempt of makeDir. It returns the directories that it created.
func (t *dirTxn) createAndLock(dir string, perm fs.FileMode) ([]string, error) {
	// MkdirAll may have created some of the directories even if it fails.
	created, err := fsx.MkdirAll(t.fsys, dir, perm)
	for _, newDir := range created {
		t.onRollBack(func() error {
			_ = t.fsys.Remove(newDir) // Another process may have started to use it.
			return nil
		})
	}
	if err != nil {
		return created, err
	}
	return created, t.lockAndExamine()
}

// syncParents makes new directories durable. It skips a parent that is writable but not
// readable, because such a directory cannot be opened for syncing.
func syncParents(fsys fsx.FS, created []string) error {
	for _, dir := range created {
		if err := syncDirs(fsys, fsx.Parent(dir)); err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// writeMarker writes the last file under its temporary name. The marker of an interrupted
// run is replaced atomically and survives a rollback.
func (t *dirTxn) writeMarker() error {
	newMarker := t.marker + partSuffix
	if err := t.writeTemp(newMarker, t.lastFile); err != nil {
		return err
	}
	if err := rename(t.fsys.Rename, newMarker, t.marker); err != nil {
		return err
	}

	if !t.resumed {
		t.onRollBack(func() error {
			// The removal of the other files must be durable before the marker is removed.
			if err := t.fsys.SyncDir(t.Dir); err != nil {
				return err
			}
			return t.fsys.Remove(t.marker)
		})
	}
	return syncDirs(t.fsys, t.Dir)
}

// writeTemp writes file to tempPath, replacing any leftover.
func (t *dirTxn) writeTemp(tempPath string, file File) error {
	if err := RemoveIfExists(t.fsys, tempPath); err != nil {
		return err
	}
	t.onRollBack(func() error { return RemoveIfExists(t.fsys, tempPath) })
	return file.create(t.ctx, t.fsys, tempPath, t.path(file.Path))
}

// commit gives all files their final names.
func (t *dirTxn) commit() error {
	if err := t.publishOtherFiles(); err != nil {
		return err
	}

	// A rollback must durably withdraw the last file before it removes the others.
	// Otherwise, a power failure could make an incomplete directory look complete.
	t.onRollBack(func() error { return t.fsys.SyncDir(t.Dir) })
	if err := t.publish(t.lastFile, t.canReplaceLastFile()); err != nil {
		return err
	}
	if err := syncDirs(t.fsys, t.Dir); err != nil {
		return err
	}
	t.committed = true

	// The replaced files were kept only for a rollback.
	for _, file := range t.Files {
		if err := RemoveIfExists(t.fsys, t.path(file.Path)+replacedSuffix); err != nil {
			return err
		}
	}
	return nil
}

// publishOtherFiles durably gives all files but the last their final names.
func (t *dirTxn) publishOtherFiles() error {
	dirs := []string{t.Dir}
	for _, file := range t.otherFiles {
		if err := t.publish(file, t.canReplace(file)); err != nil {
			return err
		}
		dirs = append(dirs, t.path(path.Dir(file.Path)))
	}

	// Reverse order syncs subdirectories before their parents.
	slices.Sort(dirs)
	slices.Reverse(dirs)
	return syncDirs(t.fsys, slices.Compact(dirs)...)
}

// publish renames a temporary file to its final name. If replace is set, an existing file
// is first moved aside, so that a rollback can restore it.
func (t *dirTxn) publish(file File, replace bool) error {
	finalPath := t.path(file.Path)
	if replace {
		backup := finalPath + replacedSuffix
		if err := RemoveIfExists(t.fsys, backup); err != nil {
			return err
		}
		if err := t.move(finalPath, backup); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return t.move(t.tempPath(file), finalPath)
}

// move renames a file without overwriting, and registers the inverse.
func (t *dirTxn) move(from, to string) error {
	if err := rename(t.fsys.RenameNew, from, to); err != nil {
		return err
	}
	t.onRollBack(func() error { return t.fsys.Rename(to, from) })
	return nil
}
