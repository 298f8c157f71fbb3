//go:build unix

package fsx

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// lockAttempts limits the retries when a file is replaced while it is being locked.
const lockAttempts = 10

// LockDir implements [FS]. It calls flock(2) on the directory itself, so there is no lock file.
func (o OS) LockDir(name string) (io.Closer, error) {
	return o.flock(cmp.Or(name, "."), os.O_RDONLY, 0)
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

	stat, ok := info.Sys().(*syscall.Stat_t)
	couldBeOurs := ok && info.Mode().IsRegular() && int(stat.Uid) == o.uid() && stat.Nlink == 1
	if !couldBeOurs {
		return &fs.PathError{Op: "create", Path: name, Err: syscall.EEXIST}
	}

	lock, err := o.flock(name, os.O_RDONLY|noFollow, 0)
	if err == nil {
		err = errors.Join(o.Remove(name), lock.Close())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // another process has removed it
	}
	return err
}

// uid returns the owner of the files that o creates.
func (o OS) uid() int {
	if o.worker != nil {
		return o.worker.user.UID
	}
	return os.Geteuid()
}

// Own implements [Draft].
func (d draft) Own(like fs.FileInfo) error {
	current, err := d.Stat()
	if err != nil {
		return err
	}
	have, _ := current.Sys().(*syscall.Stat_t)
	want, ok := like.Sys().(*syscall.Stat_t)
	if ok && have != nil && (want.Uid != have.Uid || want.Gid != have.Gid) {
		if err := d.Chown(int(want.Uid), int(want.Gid)); err != nil {
			return err
		}
	}
	return d.Chmod(like.Mode().Perm())
}

// Has implements [Draft].
func (d draft) Has(name string) (bool, error) { return refersTo(os.Lstat, name, d.File) }

// flock opens a file and locks it exclusively, without waiting.
func (o OS) flock(name string, flag int, perm fs.FileMode) (*os.File, error) {
	for range lockAttempts {
		file, err := o.open(name, flag, perm)
		if err != nil {
			return nil, err
		}
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		switch {
		case errors.Is(err, syscall.EWOULDBLOCK):
			return nil, errors.Join(&LockedError{Path: name}, file.Close())
		case err != nil:
			return file, nil //nolint:nilerr // NFS and some FUSE file systems do not support locks
		}

		// The previous holder may have removed the file after it was opened here. A lock on
		// a removed file excludes no other process, so start over in that case.
		same, err := refersTo(os.Stat, name, file)
		if same {
			return file, nil
		}
		wasReplaced := err == nil || flag&os.O_CREATE != 0 && errors.Is(err, fs.ErrNotExist)
		if closeErr := file.Close(); closeErr != nil || !wasReplaced {
			return nil, errors.Join(err, closeErr)
		}
	}
	return nil, &LockedError{Path: name}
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
	name := Join(dir, NodeLockName)
	file, err := o.open(name, os.O_RDWR|noWait, 0)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		file, _, err = o.openRegular(name)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return io.NopCloser(nil), nil // without a lock file, no node is running
	}
	if err != nil {
		return nil, err
	}

	// Test the lock first, because only F_GETLK reports the process that holds it.
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	err = syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock)
	if err == nil && lock.Type != syscall.F_UNLCK {
		return nil, errors.Join(&HeldError{Path: dir, PID: max(int(lock.Pid), 0)}, file.Close())
	}

	lock = syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	err = syscall.FcntlFlock(file.Fd(), setRecordLock, &lock)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return nil, errors.Join(&HeldError{Path: dir}, file.Close())
	}
	return file, nil
}
