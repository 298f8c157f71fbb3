//go:build unix

package fsx

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// lockAttempts limits the retries when a file is replaced while it is being locked.
const lockAttempts = 10

// lockedFile is an open file whose lock ends when Close returns.
//
// Closing the descriptor is not enough, because the lock lasts as long as any copy of the
// descriptor. A child process that another goroutine is starting has a copy between fork and
// exec, even with O_CLOEXEC.
type lockedFile struct {
	*os.File
	unlock func(*os.File) error
}

// Close releases the lock and closes the file.
func (f *lockedFile) Close() error {
	_ = f.unlock(f.File) // fails if the file system does not support locks
	return f.File.Close()
}

// LockDir implements [FS]. It calls flock(2) on the directory itself, so there is no lock file.
func (o OS) LockDir(name string) (io.Closer, error) {
	lock, err := o.flock(dotIfEmpty(name), os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	return lock, nil
}

// LockFile implements [FS] with flock(2).
func (o OS) LockFile(name string, perm fs.FileMode) (Draft, error) {
	for range lockAttempts {
		lock, err := o.flock(name, os.O_RDWR|os.O_CREATE|os.O_EXCL|noFollow, perm)
		if err == nil {
			return draft{lock}, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		if err := o.removeLeftover(name); err != nil {
			return nil, err
		}
	}
	return nil, &LockedError{Path: name}
}

// removeLeftover removes a file that a crashed process has left behind. It fails if the file
// is locked, or if LockFile cannot have created it for this user.
func (o OS) removeLeftover(name string) error {
	info, err := o.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	if !o.couldHaveCreated(info) {
		return &fs.PathError{Op: "create", Path: name, Err: syscall.EEXIST}
	}

	// The lock is available only if the process that created the file is gone.
	lock, err := o.flock(name, os.O_RDONLY|noFollow, 0)
	if err == nil {
		err = errors.Join(o.Remove(name), lock.Close())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // another process has removed it
	}
	return err
}

// couldHaveCreated reports whether a file looks like one from LockFile: it is a regular
// file that belongs to the user of o and has no other hard links.
func (o OS) couldHaveCreated(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() {
		return false
	}
	return int(stat.Uid) == o.uid() && stat.Nlink == 1
}

// uid returns the owner of the files that o creates.
func (o OS) uid() int {
	if o.worker != nil {
		return o.worker.user.UID
	}
	return os.Geteuid()
}

// draft implements [Draft].
type draft struct{ *lockedFile }

// Own implements [Draft].
func (d draft) Own(like fs.FileInfo) error {
	current, err := d.Stat()
	if err != nil {
		return err
	}

	currentUID, hasCurrentOwner := OwnerOf(current)
	uid, hasOwner := OwnerOf(like)
	gid := GroupOf(like)
	ownerDiffers := uid != currentUID || gid != GroupOf(current)
	if hasOwner && hasCurrentOwner && ownerDiffers {
		if err := d.Chown(uid, gid); err != nil {
			return err
		}
	}
	return d.Chmod(like.Mode().Perm())
}

// Has implements [Draft].
func (d draft) Has(name string) (bool, error) { return refersTo(os.Lstat, name, d.File) }

// flock opens a file and locks it exclusively, without waiting. If the file system does not
// support locks, flock succeeds and the file is not locked.
func (o OS) flock(name string, flag int, perm fs.FileMode) (*lockedFile, error) {
	for range lockAttempts {
		file, err := o.open(name, flag, perm)
		if err != nil {
			return nil, err
		}
		lock := &lockedFile{File: file, unlock: releaseFlock}
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		switch {
		case errors.Is(err, syscall.EWOULDBLOCK):
			return nil, errors.Join(&LockedError{Path: name}, file.Close())
		case err != nil:
			return lock, nil //nolint:nilerr // NFS and some FUSE file systems do not support locks
		}

		// The previous holder may have removed the file after it was opened here. A lock on
		// a removed file excludes no other process, so start over in that case.
		same, err := refersTo(os.Stat, name, file)
		if same {
			return lock, nil
		}
		closeErr := lock.Close()
		if closeErr != nil || !canReopen(err, flag) {
			return nil, errors.Join(err, closeErr)
		}
	}
	return nil, &LockedError{Path: name}
}

// releaseFlock releases the flock(2) lock on file.
func releaseFlock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_UN)
}

// canReopen reports whether a name that no longer refers to the opened file can be opened
// again with flag. statErr is the error from looking up the name.
func canReopen(statErr error, flag int) bool {
	if errors.Is(statErr, fs.ErrNotExist) {
		return flag&os.O_CREATE != 0
	}
	return statErr == nil // another file has the name now
}

// refersTo reports whether name, as resolved by stat, is the open file.
func refersTo(stat func(string) (fs.FileInfo, error), name string, file *os.File) (bool, error) {
	opened, err := file.Stat()
	if err != nil {
		return false, err
	}
	current, err := stat(name)
	if err != nil {
		return false, err
	}
	return os.SameFile(opened, current), nil
}

// LockNode implements [FS]. It takes the same record lock as Java's FileChannel.tryLock. If
// the lock file is read-only, LockNode can only test the lock.
func (o OS) LockNode(dir string) (io.Closer, error) {
	file, err := o.openNodeLock(dir)
	if err != nil {
		return nil, err
	}
	if file == nil {
		return io.NopCloser(nil), nil
	}

	// Test the lock first, because only F_GETLK reports the process that holds it.
	if held, _ := testRecordLock(file, dir); held != nil {
		return nil, errors.Join(held, file.Close())
	}
	return takeRecordLock(file, dir)
}

// CheckNodeLock implements [FS].
func (o OS) CheckNodeLock(dir string) error {
	file, err := o.openNodeLock(dir)
	if file == nil {
		return err
	}

	held, isTested := testRecordLock(file, dir)
	if held != nil {
		return errors.Join(held, file.Close())
	}
	if isTested {
		return file.Close()
	}

	lock, err := takeRecordLock(file, dir)
	if err != nil {
		return err
	}
	return lock.Close()
}

// takeRecordLock locks the lock file of dir. It closes the file if a node holds the lock.
func takeRecordLock(file *os.File, dir string) (io.Closer, error) {
	lock := wholeFileLock()
	err := syscall.FcntlFlock(file.Fd(), setRecordLock, &lock)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return nil, errors.Join(&HeldError{Path: dir}, file.Close())
	}

	// Any other error means that the file cannot be locked, for example because it is
	// read-only. No running node was found, so the caller may proceed.
	return &lockedFile{File: file, unlock: releaseRecordLock}, nil
}

// releaseRecordLock releases the lock that [OS.LockNode] has taken on file.
func releaseRecordLock(file *os.File) error {
	unlock := syscall.Flock_t{Type: syscall.F_UNLCK, Whence: io.SeekStart}
	return syscall.FcntlFlock(file.Fd(), setRecordLock, &unlock)
}

// wholeFileLock describes an exclusive record lock on an entire file.
func wholeFileLock() syscall.Flock_t {
	return syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
}

// testRecordLock describes the holder of the lock file of dir, if there is one. isTested is false
// if the file system cannot test a lock.
func testRecordLock(file *os.File, dir string) (held *HeldError, isTested bool) {
	lock := wholeFileLock()
	isTested = syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock) == nil
	if !isTested || lock.Type == syscall.F_UNLCK {
		return nil, isTested
	}

	// The kernel reports the PID -1 if no single process owns the lock.
	return &HeldError{Path: dir, PID: max(int(lock.Pid), 0)}, true
}

// openNodeLock opens Kafka's lock file in dir for writing if possible, and otherwise for reading.
// It returns nil if there is no such file, in which case no node is running.
func (o OS) openNodeLock(dir string) (*os.File, error) {
	name := Join(dir, NodeLockName)
	file, err := o.open(name, os.O_RDWR|noWait, 0)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		readOnly, readErr := o.openRegular(name)
		file, err = readOnly.file, readErr
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return file, err
}
