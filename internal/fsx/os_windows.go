package fsx

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/windows"
)

// Rename implements FS.
func (OS) Rename(from, to string) error { return os.Rename(from, to) }

// RenameNew is MoveFileEx without MOVEFILE_REPLACE_EXISTING.
func (OS) RenameNew(from, to string) error {
	old, err := windows.UTF16PtrFromString(from)
	target, invalid := windows.UTF16PtrFromString(to)
	if err = cmp.Or(err, invalid); err == nil {
		err = windows.MoveFileEx(old, target, windows.MOVEFILE_WRITE_THROUGH)
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// Writable implements FS.
func (OS) Writable(name string) error {
	info, err := os.Stat(cmp.Or(name, "."))
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return &fs.PathError{Op: "write to", Path: name, Err: windows.ERROR_DIRECTORY}
	}
	return nil
}

// SyncDir does nothing: Windows has no way to sync the entries of a directory, and NTFS logs them in order.
func (OS) SyncDir(string) error { return nil }

// LockDir holds nothing: on Windows, two runs at the same time are not kept apart.
func (OS) LockDir(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// LockFile only creates the file, in the place of what a run left that died. It is opened by an os.Root because that lets an open file be
// renamed.
func (OS) LockFile(name string, perm fs.FileMode) (Draft, error) {
	dir, err := os.OpenRoot(filepath.Dir(name))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	file, err := dir.OpenFile(filepath.Base(name), os.O_RDWR|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return nil, err
	}
	return draft{file}, nil
}

// Own does nothing: a new file inherits its access control list from the directory.
func (draft) Own(fs.FileInfo) error { return nil }

// Has takes the name for that of the file: who may write to the directory is a matter of access control lists.
func (draft) Has(string) (bool, error) { return true, nil }

// These have no counterpart: creating a symbolic link needs a privilege, and no file is a pipe.
const noFollow, noWait = 0, 0

func (o OS) openAs(name string, flag int, perm fs.FileMode) (*os.File, OS, error) {
	file, err := os.OpenFile(name, flag, perm)
	return file, o, err
}

// Resolve returns the path that a name leads to, without links.
func (o OS) Resolve(name string) (path string, err error) { return o.EvalSymlinks(name) }

// Mkdir implements FS.
func (OS) Mkdir(name string, perm fs.FileMode) error { return os.Mkdir(name, perm) }

// Remove implements FS.
func (OS) Remove(name string) error { return os.Remove(name) }

// LockNode takes the lock that java.nio.channels.FileChannel.tryLock takes on the whole of .lock.
func (OS) LockNode(dir string) (io.Closer, error) {
	file, err := os.OpenFile(Join(dir, NodeLockName), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return io.NopCloser(nil), nil // there is nothing to hold
	}
	if err != nil {
		return nil, err
	}
	err = windows.LockFileEx(windows.Handle(file.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY,
		0, math.MaxUint32, math.MaxInt32, new(windows.Overlapped))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return nil, errors.Join(&HeldError{Path: dir}, file.Close())
	}
	if err != nil {
		return nil, errors.Join(&fs.PathError{Op: "lock", Path: file.Name(), Err: err}, file.Close())
	}
	return file, nil
}

// OwnerOf returns the user ID that a file belongs to; ok is false where the system has none.
func OwnerOf(fs.FileInfo) (uid int, ok bool) { return 0, false }

// GroupOf returns the ID of a file's group; -1 where the system has none.
func GroupOf(fs.FileInfo) int { return -1 }

// Space is not known here.
func Space(string) (free, all uint64, err error) { return 0, 0, errors.ErrUnsupported }

// hasACL reports false: Windows has no POSIX access control lists.
func hasACL(*os.File) bool { return false }

// awaitInput returns immediately: reads always block on Windows.
func awaitInput(*os.File) error { return nil }

// ChangeTime is not available on Windows.
func ChangeTime(fs.FileInfo) (_ time.Time, ok bool) { return time.Time{}, false }
