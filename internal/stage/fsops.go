package stage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// This file wraps the file system operations that the package is built from, and converts
// their errors to messages for users.

// RemoveIfExists removes a file. A missing file is not an error.
func RemoveIfExists(fsys fsx.FS, path string) error {
	if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return WrapError("remove", err)
	}
	return nil
}

// checkFree returns an error if path exists or is inaccessible.
func checkFree(fsys fsx.FS, path string) error {
	_, err := fsys.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return WrapError("access", err)
	}
	return existsError(path)
}

// checkWritable returns an error if no file can be created in dir.
func checkWritable(fsys fsx.FS, dir string) error {
	return WrapError("write to the directory", fsys.Writable(dir))
}

// checkCreatable returns an error if dir, or its nearest existing parent, is not writable.
func checkCreatable(fsys fsx.FS, dir string) error {
	for {
		err := fsys.Writable(dir)
		if !errors.Is(err, fs.ErrNotExist) || !hasUsableParent(dir) {
			return WrapError("write to the directory", err)
		}

		// A broken link appears to be missing, but no directory can be created in its place.
		if info, err := fsys.Lstat(dir); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return operationError("write to the directory", dir, errors.New("the path is a broken symbolic link"))
		}
		dir = fsx.Parent(dir)
	}
}

// hasUsableParent reports whether the missing directory dir could be created in a parent.
// A path such as "x/.." cannot even be resolved while x is missing.
func hasUsableParent(dir string) bool {
	return dir != fsx.Parent(dir) && !strings.HasSuffix(dir, "..")
}

// openDraft creates and locks the temporary file part. Such a file is called a draft until
// it is renamed to its final name.
func openDraft(fsys fsx.FS, part string, mode fs.FileMode) (fsx.Draft, error) {
	draft, err := fsys.LockFile(part, mode)
	if errors.Is(err, fs.ErrExist) {
		return nil, existsError(part)
	}
	return draft, WrapError("lock", err)
}

// checkSameFile verifies that path refers to the open draft. Another user with write access
// to the directory could have substituted a different file before the rename.
func checkSameFile(draft fsx.Draft, path string) error {
	isSame, err := draft.Has(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return WrapError("access", err)
	}
	if isSame {
		return nil
	}
	return fault.New(fault.Conflict, "remove the file, and use a directory that other users cannot write to",
		"%s was changed by another process while kraftctl was writing it", path)
}

// writeAndSync calls write with a writer for file, and then syncs the file. The writer
// fails once ctx is canceled.
func writeAndSync(ctx context.Context, path string, file fsx.File, write func(io.Writer) error) error {
	if err := write(interruptibleWriter{ctx: ctx, path: path, out: file}); err != nil {
		return err
	}
	return WrapError("sync", file.Sync())
}

// interruptibleWriter is a writer that fails once its context is canceled.
type interruptibleWriter struct {
	ctx  context.Context
	path string // for error messages
	out  io.Writer
}

// Write implements [io.Writer].
func (w interruptibleWriter) Write(data []byte) (int, error) {
	if err := checkInterrupted(w.ctx, w.path); err != nil {
		return 0, err
	}
	n, err := w.out.Write(data)
	return n, WrapError("write", err)
}

// syncDirs makes the entries of the directories durable, in the order given.
func syncDirs(fsys fsx.FS, dirs ...string) error {
	for _, dir := range dirs {
		if err := fsys.SyncDir(dir); err != nil {
			return WrapError("sync the directory", err)
		}
	}
	return nil
}

// rename calls renameFunc, which is the Rename or RenameNew method of an [fsx.FS].
func rename(renameFunc func(from, to string) error, from, to string) error {
	err := renameFunc(from, to)
	if errors.Is(err, fs.ErrExist) {
		return existsError(to)
	}
	return WrapError("rename", err)
}

// dirLocks holds the locks that keep Kafka and other kraftctl processes out of a directory.
type dirLocks []io.Closer

// acquire locks dir. The caller must call release even after an error.
func (l *dirLocks) acquire(fsys fsx.FS, dir string) error {
	kraftctlLock, err := fsys.LockDir(dir)
	if err != nil {
		return WrapError("lock", err)
	}
	*l = append(*l, kraftctlLock)

	kafkaLock, err := fsys.LockNode(dir)
	if err != nil {
		return WrapError("lock", err)
	}
	*l = append(*l, kafkaLock)
	return nil
}

// release releases all locks. Errors are ignored, because a lock ends with the process.
func (l *dirLocks) release() {
	for _, lock := range *l {
		_ = lock.Close()
	}
	*l = nil
}
