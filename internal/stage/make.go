package stage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Work describes the files to create in one directory.
type Work struct {
	// Dir is the directory. It is created if necessary.
	Dir string

	// RequireEmpty requires Dir to be empty, apart from lost+found and the leftovers of an
	// interrupted run. A new Dir is then accessible only to its owner, because a metadata
	// log contains credentials.
	RequireEmpty bool

	// TempSuffix overrides the suffix of temporary files, so that the leftovers of another tool
	// are replaced.
	TempSuffix string

	// Files must not be empty. The last file marks the directory as complete.
	Files []File

	// Reports are written outside Dir. Their paths are not relative to Dir.
	Reports []File
}

// Make creates the files of one or more directories, atomically for each directory. It
// makes three passes over all directories:
//
//   - check locks and examines them, so that predictable errors occur before any write;
//   - prepare writes and syncs all files under temporary names, so that a full disk is
//     detected before the first directory is complete;
//   - commit renames the files, the last one only when all others are durable.
//
// An error or the cancellation of ctx rolls back every incomplete directory. The error
// names the directories that were completed or could not be rolled back. In addition to
// the errors of [Check], Make returns write errors and checksum mismatches.
func Make(ctx context.Context, fsys fsx.FS, work ...Work) error {
	txns := make([]*dirTxn, len(work))
	for i := range work {
		txns[i] = newDirTxn(ctx, fsys, work[i])
		defer txns[i].locks.release()
	}

	passes := []func(*dirTxn) error{(*dirTxn).check, (*dirTxn).prepare, (*dirTxn).commit}
	for _, pass := range passes {
		for _, txn := range txns {
			if err := checkInterrupted(ctx, txn.Dir); err != nil {
				return abort(txns, err)
			}
			if err := pass(txn); err != nil {
				return abort(txns, err)
			}
		}
	}
	return nil
}

// abort rolls back the uncommitted directories. It returns cause, extended by the names of
// the directories that remain changed.
func abort(txns []*dirTxn, cause error) error {
	var dirty []string
	for _, txn := range slices.Backward(txns) {
		if txn.committed {
			continue
		}
		if err := txn.rollBack(); err != nil {
			dirty = append(dirty, txn.Dir)
		}
	}

	summary := describeProgress(txns, dirty)
	if summary == "" {
		return cause
	}
	if classified, ok := errors.AsType[*fault.Error](cause); ok {
		return fault.New(classified.Code, classified.Hint, "%w%s", cause, summary)
	}
	return fault.New(fault.Failure, retryHint, "%w%s", cause, summary)
}

// describeProgress returns a suffix for an error message that lists the committed
// directories and the dirty ones, whose rollback failed. It returns "" if there are none.
func describeProgress(txns []*dirTxn, dirty []string) string {
	var completed, incomplete []string
	for _, txn := range txns {
		if txn.committed {
			completed = append(completed, txn.Dir)
		} else {
			incomplete = append(incomplete, txn.Dir)
		}
	}

	var summary string
	if len(completed) > 0 {
		summary = fmt.Sprintf("; completed: %s; not completed: %s",
			strings.Join(completed, ", "), strings.Join(incomplete, ", "))
	}
	if len(dirty) > 0 {
		summary += "; incomplete files remain in " + strings.Join(dirty, ", ")
	}
	return summary
}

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
		created, err := fsx.MkdirAll(t.fsys, dir, perm)
		for _, newDir := range created {
			t.onRollBack(func() error {
				_ = t.fsys.Remove(newDir) // Another process may have started to use it.
				return nil
			})
		}
		if err == nil {
			err = t.lockAndExamine()
		}
		if err == nil {
			return syncParents(t.fsys, created)
		}

		// Try again only if a concurrent run has rolled back and removed the directory.
		if !errors.Is(err, fs.ErrNotExist) || attempt == maxMkdirAttempts {
			return WrapError("create the directory", err)
		}
	}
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
	if err := syncDirs(t.fsys, slices.Compact(dirs)...); err != nil {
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
