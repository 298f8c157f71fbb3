//go:build unix

package fsx

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Resolve returns the path that a name leads to, without links. For root, only links of root lead anywhere.
func (o OS) Resolve(name string) (path string, err error) {
	if o.as != nil || os.Geteuid() != 0 {
		return o.EvalSymlinks(name)
	}
	w := walk{dir: unix.AT_FDCWD, rest: name}
	defer w.leave()
	entry, err := w.to(true)
	path = filepath.Join(w.gone, entry)
	if err == nil {
		_, err = os.Lstat(path)
		return path, err
	}
	return "", &fs.PathError{Op: "lstat", Path: name, Err: err}
}

// Mkdir implements FS.
func (o OS) Mkdir(name string, perm fs.FileMode) error {
	return o.at("mkdir", name, false, func(dir int, entry string) error { return unix.Mkdirat(dir, entry, uint32(perm.Perm())) })
}

// Remove implements FS.
func (o OS) Remove(name string) error {
	return o.at("remove", name, false, func(dir int, entry string) error {
		err := unix.Unlinkat(dir, entry, 0)
		if err == nil {
			return nil
		}
		if asDir := unix.Unlinkat(dir, entry, unix.AT_REMOVEDIR); !errors.Is(asDir, unix.ENOTDIR) {
			return asDir
		}
		return err
	})
}

// Writable implements FS.
func (o OS) Writable(name string) error {
	return o.at("write to", cmp.Or(name, "."), true, func(dir int, entry string) error {
		return unix.Faccessat(dir, entry, unix.W_OK|unix.X_OK, unix.AT_EACCESS)
	})
}

// at does something with an entry of a directory; see reach.
func (o OS) at(op, name string, follow bool, do func(dir int, entry string) error) error {
	err := o.as.do(func() error {
		return o.reach(name, follow, func(dir int, entry string, _ int) error { return do(dir, entry) })
	})
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// Rename is rename(2) alone: os.Rename first looks whether the target is a directory and invents an errno.
func (o OS) Rename(from, to string) error { return o.rename(unix.Renameat, from, to) }

// RenameNew has the system decide in one step, or where it or the file system cannot, asks first.
func (o OS) RenameNew(from, to string) error {
	err := o.rename(renameOnce, from, to)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.ENOTSUP) {
		if _, missing := o.Lstat(to); errors.Is(missing, fs.ErrNotExist) {
			return o.Rename(from, to)
		}
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: syscall.EEXIST}
	}
	return err
}

func (o OS) rename(how func(fromDir int, from string, toDir int, to string) error, from, to string) error {
	err := o.as.do(func() error {
		return o.reach(from, false, func(fromDir int, old string, _ int) error {
			return o.reach(to, false, func(toDir int, new string, _ int) error { return how(fromDir, old, toDir, new) })
		})
	})
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// SyncDir implements FS.
func (o OS) SyncDir(name string) error {
	dir, err := o.open(cmp.Or(name, "."), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOTSUP) {
		err = nil // some network and FUSE file systems have no sync for directories
	}
	return errors.Join(err, dir.Close())
}

// lockAttempts bounds how often a directory may be replaced under our hands before we give up.
const lockAttempts = 10

// LockDir takes flock(2) on the directory itself, so no lock file is left behind or has to be removed.
func (o OS) LockDir(name string) (io.Closer, error) {
	return o.flock(cmp.Or(name, "."), os.O_RDONLY, 0)
}

const (
	// noFollow makes a path that is a symbolic link an error: whoever may plant one must not choose what is written to.
	noFollow = syscall.O_NOFOLLOW
	// noWait opens a pipe without waiting for somebody who writes to it.
	noWait = syscall.O_NONBLOCK
)

// LockFile creates the file and takes flock(2) on it.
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

// removeLeftover removes what a run left that died. What belongs to somebody else, or has another name too, no run of ours can have left.
func (o OS) removeLeftover(name string) error {
	info, err := o.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); !info.Mode().IsRegular() || !ok || int(owner.Uid) != o.uid() || owner.Nlink != 1 {
		return &fs.PathError{Op: "create", Path: name, Err: syscall.EEXIST}
	}
	lock, err := o.flock(name, os.O_RDONLY|noFollow, 0)
	if err == nil {
		err = errors.Join(o.Remove(name), lock.Close())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // another run was quicker
	}
	return err
}

func (o OS) uid() int {
	if o.as != nil {
		return o.as.user.UID
	}
	return os.Geteuid()
}

func (d draft) Own(like fs.FileInfo) error {
	now, err := d.Stat()
	if err != nil {
		return err
	}
	is, _ := now.Sys().(*syscall.Stat_t)
	if want, ok := like.Sys().(*syscall.Stat_t); ok && is != nil && (want.Uid != is.Uid || want.Gid != is.Gid) {
		if err := d.Chown(int(want.Uid), int(want.Gid)); err != nil {
			return err
		}
	}
	return d.Chmod(like.Mode().Perm())
}

func (d draft) Has(name string) (bool, error) { return leadsTo(os.Lstat, name, d.File) }

// flock opens and locks. When a failing run removes what it created while another waits to lock it, the other one holds a
// lock on something that is gone: the path is compared with what was locked, and the work starts again.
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
			return file, nil //nolint:nilerr // NFS and some FUSE file systems cannot lock; there is nothing to be had then
		}
		same, err := leadsTo(os.Stat, name, file)
		if same {
			return file, nil
		}
		again := err == nil || flag&os.O_CREATE != 0 && errors.Is(err, fs.ErrNotExist)
		if closeErr := file.Close(); closeErr != nil || !again {
			return nil, errors.Join(err, closeErr)
		}
	}
	return nil, &LockedError{Path: name}
}

func leadsTo(stat func(string) (fs.FileInfo, error), name string, file *os.File) (bool, error) {
	held, err := file.Stat()
	if err != nil {
		return false, err
	}
	now, err := stat(name)
	if err != nil {
		return false, err
	}
	return os.SameFile(held, now), nil
}

// LockNode asks for the record lock that java.nio.channels.FileChannel.tryLock takes on the whole of .lock. The lock is
// taken where .lock may be written; where it may only be read, asking is all that can be done.
func (o OS) LockNode(dir string) (io.Closer, error) {
	name := Join(dir, NodeLockName)
	file, err := o.open(name, os.O_RDWR|noWait, 0)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		file, _, err = o.openRegular(name)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return io.NopCloser(nil), nil // there is nothing to hold
	}
	if err != nil {
		return nil, err
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	if err := syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock); err == nil && lock.Type != syscall.F_UNLCK {
		return nil, errors.Join(&HeldError{Path: dir, PID: max(int(lock.Pid), 0)}, file.Close())
	}
	lock = syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	err = syscall.FcntlFlock(file.Fd(), setRecordLock, &lock)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return nil, errors.Join(&HeldError{Path: dir}, file.Close())
	}
	return file, nil
}

// OwnerOf returns the user ID that a file belongs to; ok is false where the system has none.
func OwnerOf(info fs.FileInfo) (uid int, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, false
	}
	return int(stat.Uid), true
}

// GroupOf returns the ID of a file's group; -1 where the system has none.
func GroupOf(info fs.FileInfo) int {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(stat.Gid)
	}
	return -1
}

// Space returns how many bytes are free on the file system of a directory, for users other than root, and how many it has.
func Space(dir string) (free, all uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, 0, err
	}
	size := uint64(stat.Bsize) //nolint:unconvert // its type differs between systems
	return stat.Bavail * size, stat.Blocks * size, nil
}

// hasACL reports whether an open file has a POSIX access control list.
func hasACL(file *os.File) bool {
	_, err := unix.Fgetxattr(int(file.Fd()), "system.posix_acl_access", nil)
	return err == nil
}

// awaitInput waits until a stream that was opened with noWait has data or has ended. A
// named pipe would otherwise appear empty until its writer has opened it.
func awaitInput(file *os.File) error {
	fd := int(file.Fd())
	for {
		_, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
		if err == nil {
			return unix.SetNonblock(fd, false)
		}
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
