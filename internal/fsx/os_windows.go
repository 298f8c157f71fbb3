package fsx

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/windows"
)

// These open flags are not needed on Windows, where creating a symbolic link requires a
// privilege and directories cannot contain pipes.
const (
	noFollow = 0
	noWait   = 0
)

// Rename implements [FS].
func (OS) Rename(from, to string) error { return os.Rename(from, to) }

// RenameNew implements [FS].
func (OS) RenameNew(from, to string) error {
	if err := moveNoReplace(from, to); err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// moveNoReplace calls MoveFileEx without MOVEFILE_REPLACE_EXISTING.
func moveNoReplace(from, to string) error {
	fromUTF16, err := windows.UTF16PtrFromString(from)
	if err != nil {
		return err
	}
	toUTF16, err := windows.UTF16PtrFromString(to)
	if err != nil {
		return err
	}
	return windows.MoveFileEx(fromUTF16, toUTF16, windows.MOVEFILE_WRITE_THROUGH)
}

// Writable implements [FS]. It checks only that name is a directory.
func (OS) Writable(name string) error {
	info, err := os.Stat(dotIfEmpty(name))
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return &fs.PathError{Op: "write to", Path: name, Err: windows.ERROR_DIRECTORY}
	}
	return nil
}

// SyncDir does nothing. Windows cannot sync a directory, and NTFS journals its entries in order.
func (OS) SyncDir(string) error { return nil }

// LockDir does nothing. On Windows, concurrent kraftctl processes do not exclude each other.
func (OS) LockDir(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// LockFile creates or truncates the file without locking it. It uses an [os.Root], because a
// file that was opened through one can be renamed while it is open.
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

// draft implements [Draft].
type draft struct{ *os.File }

// Own does nothing: a new file inherits its access control list from the directory.
func (draft) Own(fs.FileInfo) error { return nil }

// Has always reports true. Windows relies on access control lists to protect the directory.
func (draft) Has(string) (bool, error) { return true, nil }

// openAs opens a file, always with the permissions of o.
func (o OS) openAs(name string, flag int, perm fs.FileMode) (*os.File, OS, error) {
	file, err := os.OpenFile(name, flag, perm)
	return file, o, err
}

// Resolve returns name with all symbolic links resolved.
func (o OS) Resolve(name string) (string, error) { return o.EvalSymlinks(name) }

// Mkdir implements [FS].
func (OS) Mkdir(name string, perm fs.FileMode) error { return os.Mkdir(name, perm) }

// Remove implements [FS].
func (OS) Remove(name string) error { return os.Remove(name) }

// LockNode implements [FS]. It takes the same lock as Java's FileChannel.tryLock.
func (OS) LockNode(dir string) (io.Closer, error) {
	file, err := os.OpenFile(Join(dir, NodeLockName), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return io.NopCloser(nil), nil // without a lock file, no node is running
	}
	if err != nil {
		return nil, err
	}

	err = lockWholeFile(file)
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return nil, errors.Join(&HeldError{Path: dir}, file.Close())
	}
	if err != nil {
		return nil, errors.Join(&fs.PathError{Op: "lock", Path: file.Name(), Err: err}, file.Close())
	}
	return file, nil
}

// CheckNodeLock implements [FS]. Windows cannot test a lock without taking it.
func (o OS) CheckNodeLock(dir string) error {
	lock, err := o.LockNode(dir)
	if err != nil {
		return err
	}
	return lock.Close()
}

// lockWholeFile locks file exclusively, without waiting.
func lockWholeFile(file *os.File) error {
	const (
		flags    = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
		reserved = 0

		// Java locks Long.MAX_VALUE bytes. Windows takes that length as two 32-bit halves.
		lengthLow  = math.MaxUint32
		lengthHigh = math.MaxInt32
	)
	var start windows.Overlapped // the locked range starts at offset 0
	return windows.LockFileEx(windows.Handle(file.Fd()), flags, reserved, lengthLow, lengthHigh, &start)
}

// OwnerOf always reports false, because Windows has no numeric user IDs.
func OwnerOf(fs.FileInfo) (uid int, ok bool) { return 0, false }

// GroupOf always returns -1, because Windows has no numeric group IDs.
func GroupOf(fs.FileInfo) int { return -1 }

// Space is not supported on Windows.
func Space(string) (free, total uint64, err error) { return 0, 0, errors.ErrUnsupported }

// hasACL reports false: Windows has no POSIX access control lists.
func hasACL(*os.File) bool { return false }

// awaitInput returns immediately: reads always block on Windows.
func awaitInput(*os.File) error { return nil }

// ChangeTime is not available on Windows.
func ChangeTime(fs.FileInfo) (_ time.Time, ok bool) { return time.Time{}, false }
