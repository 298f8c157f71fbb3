//go:build unix

package fsx

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// noFollow rejects a final symbolic link, so that whoever can create one cannot redirect a write.
	noFollow = syscall.O_NOFOLLOW

	// noWait opens a named pipe without waiting for a writer.
	noWait = syscall.O_NONBLOCK
)

// openAs opens a file, and returns the file system whose permissions were used. If root meets
// another user's link, it continues as that user, unless flag has O_WRONLY or O_CREATE.
func (o OS) openAs(name string, flag int, perm fs.FileMode) (*os.File, OS, error) {
	if err := injectedFault("open", name); err != nil {
		return nil, o, err
	}

	// Most paths have no links, and need not be walked.
	if o.isProtectedRoot() {
		if fd, ok := openDirect(name, flag, perm); ok {
			return os.NewFile(uintptr(fd), name), o, nil
		}
	}

	fd, err := o.walkAndOpen(name, flag, perm)
	if err == nil {
		return os.NewFile(uintptr(fd), name), o, nil
	}

	// If root cannot switch to the link's owner, the error about the link is returned.
	linkErr, isForeignLink := errors.AsType[*ForeignLinkError](err)
	createsOrOnlyWrites := flag&(os.O_WRONLY|os.O_CREATE) != 0
	if isForeignLink && !createsOrOnlyWrites {
		owner, switchErr := As(UserWithID(linkErr.UID).WithReason("owns a symbolic link in the path"))
		if switchErr == nil {
			return owner.openAs(name, flag, perm)
		}
	}
	return nil, o, &fs.PathError{Op: "open", Path: name, Err: err}
}

// walkAndOpen resolves name with withParent, and opens it with the permissions of o.
func (o OS) walkAndOpen(name string, flag int, perm fs.FileMode) (fd int, err error) {
	// As in open(2), each of these flags prevents following a link at the end of the path.
	const keepLinkFlags = noFollow | os.O_EXCL
	mode := followLastLink
	if flag&keepLinkFlags != 0 {
		mode = keepLastLink
	}

	openEntry := func(dir int, entry string, openFlags int) (openErr error) {
		fd, openErr = openAt(dir, entry, flag|openFlags, perm)
		return openErr
	}
	err = o.worker.do(func() error { return o.withParent(name, mode, openEntry) })
	return fd, err
}

// openAt calls openat(2), and retries if a signal interrupts it.
func openAt(dir int, entry string, flag int, perm fs.FileMode) (int, error) {
	for {
		fd, err := unix.Openat(dir, entry, flag|unix.O_CLOEXEC, uint32(perm.Perm()))
		if !errors.Is(err, unix.EINTR) {
			return fd, err
		}
	}
}

// awaitInput waits until a stream that was opened with noWait has data or has ended. A
// named pipe would otherwise appear empty until its writer has opened it.
func awaitInput(file *os.File) error {
	const noTimeout = -1

	fd := int(file.Fd())
	for {
		_, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, noTimeout)
		if err == nil {
			return unix.SetNonblock(fd, false)
		}
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
