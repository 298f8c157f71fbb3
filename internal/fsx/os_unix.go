//go:build unix

package fsx

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Resolve returns name with all symbolic links resolved. For root, another user's link causes
// a [*ForeignLinkError].
func (o OS) Resolve(name string) (string, error) {
	if !o.isProtectedRoot() {
		return o.EvalSymlinks(name)
	}

	w := pathWalker{dir: unix.AT_FDCWD, remaining: name}
	defer w.close()
	entry, err := w.walk(followLastLink)
	if err != nil {
		return "", &fs.PathError{Op: "lstat", Path: name, Err: err}
	}

	// The result must exist, as with EvalSymlinks.
	resolved := filepath.Join(w.resolved, entry)
	_, err = os.Lstat(resolved)
	return resolved, err
}

// Mkdir implements [FS].
func (o OS) Mkdir(name string, perm fs.FileMode) error {
	return o.withEntry("mkdir", name, keepLastLink, func(dir int, entry string) error {
		return unix.Mkdirat(dir, entry, uint32(perm.Perm()))
	})
}

// Remove implements [FS].
func (o OS) Remove(name string) error {
	return o.withEntry("remove", name, keepLastLink, func(dir int, entry string) error {
		err := unix.Unlinkat(dir, entry, 0)
		if err == nil {
			return nil
		}

		// The entry may be a directory. If it is not, the first error is the relevant one.
		rmdirErr := unix.Unlinkat(dir, entry, unix.AT_REMOVEDIR)
		if !errors.Is(rmdirErr, unix.ENOTDIR) {
			return rmdirErr
		}
		return err
	})
}

// Writable implements [FS].
func (o OS) Writable(name string) error {
	return o.withEntry("write to", dotIfEmpty(name), followLastLink, func(dir int, entry string) error {
		return unix.Faccessat(dir, entry, unix.W_OK|unix.X_OK, unix.AT_EACCESS)
	})
}

// withEntry is like withParent, but runs with the permissions of o and wraps an error in a
// [*fs.PathError] for the operation op.
func (o OS) withEntry(op, name string, mode lastLinkMode, do func(dir int, entry string) error) error {
	err := o.worker.do(func() error {
		return o.withParent(name, mode, func(dir int, entry string, _ int) error { return do(dir, entry) })
	})
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// Rename implements [FS]. Unlike [os.Rename], it does not check whether the target is a
// directory, so the error is always that of the system call.
func (o OS) Rename(from, to string) error { return o.rename(unix.Renameat, from, to) }

// RenameNew implements [FS].
func (o OS) RenameNew(from, to string) error {
	err := o.rename(renameNoReplace, from, to)
	isUnsupported := errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.ENOTSUP)
	if !isUnsupported {
		return err
	}

	// The kernel or the file system lacks the atomic operation, so check the target first.
	// This is only a best effort: a file that appears after the check is overwritten. A
	// target that cannot be examined is assumed to exist.
	if _, err := o.Lstat(to); errors.Is(err, fs.ErrNotExist) {
		return o.Rename(from, to)
	}
	return &os.LinkError{Op: "rename", Old: from, New: to, Err: syscall.EEXIST}
}

// rename resolves both paths and passes them to renameAt.
func (o OS) rename(renameAt func(fromDir int, from string, toDir int, to string) error, from, to string) error {
	err := o.worker.do(func() error {
		return o.withParent(from, keepLastLink, func(fromDir int, fromEntry string, _ int) error {
			return o.withParent(to, keepLastLink, func(toDir int, toEntry string, _ int) error {
				return renameAt(fromDir, fromEntry, toDir, toEntry)
			})
		})
	})
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// SyncDir implements [FS].
func (o OS) SyncDir(name string) error {
	dir, err := o.open(dotIfEmpty(name), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOTSUP) {
		err = nil // some network and FUSE file systems have no sync for directories
	}
	return errors.Join(err, dir.Close())
}
