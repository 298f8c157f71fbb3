//go:build unix

package fsx

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file resolves paths for root in a way that other users cannot redirect.

// ForeignLinkError reports that root refused to follow another user's symbolic link.
type ForeignLinkError struct {
	Link string // the path of the link
	UID  int    // the owner of the link
}

func (e *ForeignLinkError) Error() string {
	return fmt.Sprintf("%s is a symbolic link owned by %s, and kraftctl does not follow it when running as root",
		e.Link, User{UID: e.UID})
}

// As classifies the error as a conflict; see [fault.As].
func (e *ForeignLinkError) As(target any) bool {
	return fault.As(target, fault.Conflict, e,
		"specify the link's target directly, or run this command as the link's owner")
}

// lastLinkMode determines whether a symbolic link at the end of a path is followed.
type lastLinkMode int

const (
	keepLastLink lastLinkMode = iota
	followLastLink
)

const (
	// maxLinks is the number of symbolic links that Linux follows in one path.
	maxLinks = 40

	// procLink stands for the target of a link in /proc. Only the kernel can follow such a
	// symlinkAs, because its target need not have a path. An open pipe is an example.
	procLink = "/proc"
)

// isRoot reports whether o has root's permissions.
func (o OS) isRoot() bool {
	return o.worker == nil && os.Geteuid() == 0
}

// withParent calls do with a directory descriptor and an entry that together identify name.
// If do opens the entry, it must include openFlags, which keep the kernel from following a
// symlinkAs that was created after the check. For users other than root, the kernel resolves name.
func (o OS) withParent(name string, mode lastLinkMode, do func(dir int, entry string, openFlags int) error) error {
	if !o.isRoot() || name == "" {
		return do(unix.AT_FDCWD, name, 0)
	}

	w := pathWalker{dir: unix.AT_FDCWD, remaining: name, openFlags: unix.O_NOFOLLOW}
	defer w.close()
	entry, err := w.walk(mode)
	if err != nil {
		return err
	}
	return do(w.dir, entry, w.openFlags)
}

// pathWalker resolves a path one element at a time, and follows only links that root owns.
// Each directory is opened relative to the previous one, so replacing an element that has
// already been checked has no effect.
type pathWalker struct {
	dir           int    // the descriptor of the current directory
	resolved      string // the path of dir
	remaining     string // the rest of the path, relative to dir unless it is absolute
	linksFollowed int
	openFlags     int // for opening the last element
}

// walk advances to the directory that contains the last element, and returns that element.
func (w *pathWalker) walk(mode lastLinkMode) (string, error) {
	for {
		if strings.HasPrefix(w.remaining, "/") {
			if err := w.enter("/", unix.O_NOFOLLOW); err != nil {
				return "", err
			}
			w.resolved = "/"
			w.remaining = strings.TrimLeft(w.remaining, "/")
		}

		entry, rest, _ := strings.Cut(w.remaining, "/")
		entry = cmp.Or(entry, ".")
		rest = strings.TrimLeft(rest, "/")
		isLast := rest == ""
		if isLast && mode == keepLastLink {
			return entry, nil
		}

		if !isLast {
			err := w.descend(entry, rest, unix.O_NOFOLLOW)
			if err == nil {
				continue
			}
			mayBeLink := errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
			if !mayBeLink {
				return "", err
			}
		}

		target, err := w.readRootLink(entry)
		switch {
		case err != nil:
			return "", err
		case target == procLink && isLast:
			w.openFlags = 0
			return entry, nil
		case target == procLink:
			if err := w.descend(entry, rest, 0); err != nil {
				return "", err
			}
		case target == "" && isLast:
			return entry, nil
		case target == "":
			return "", unix.ENOTDIR
		default:
			w.linksFollowed++
			if w.linksFollowed > maxLinks {
				return "", unix.ELOOP
			}
			w.remaining = target + "/" + rest
		}
	}
}

// readRootLink returns the target of entry, or "" if entry is not a symbolic link. It fails
// if the link does not belong to root.
func (w *pathWalker) readRootLink(entry string) (string, error) {
	target, uid, err := readLink(w.dir, entry)
	if target != "" && uid != 0 {
		return "", &ForeignLinkError{Link: Join(w.resolved, entry), UID: uid}
	}
	return target, err
}

// descend enters the subdirectory entry, after which rest remains to be resolved.
func (w *pathWalker) descend(entry, rest string, flags int) error {
	if err := w.enter(entry, flags); err != nil {
		return err
	}
	w.resolved = Join(w.resolved, entry)
	w.remaining = rest
	return nil
}

// enter replaces the current directory descriptor with one for entry.
func (w *pathWalker) enter(entry string, flags int) error {
	next, err := unix.Openat(w.dir, entry, searchOnly|unix.O_DIRECTORY|unix.O_CLOEXEC|flags, 0)
	if err != nil {
		return err
	}
	w.close()
	w.dir = next
	return nil
}

func (w *pathWalker) close() {
	if w.dir != unix.AT_FDCWD {
		_ = unix.Close(w.dir) // nothing was written
	}
}

// openAs opens a file, and returns the file system whose permissions were used. If root meets
// another user's link, it continues as that user, unless flag has O_WRONLY or O_CREATE.
func (o OS) openAs(name string, flag int, perm fs.FileMode) (*os.File, OS, error) {
	// Most paths have no links, and need not be walked.
	if o.isRoot() {
		if fd, ok := openDirect(name, flag, perm); ok {
			return os.NewFile(uintptr(fd), name), o, nil
		}
	}

	mode := followLastLink
	if flag&(noFollow|os.O_EXCL) != 0 {
		mode = keepLastLink
	}
	var fd int
	err := o.worker.do(func() error {
		return o.withParent(name, mode, func(dir int, entry string, openFlags int) (err error) {
			fd, err = openAt(dir, entry, flag|openFlags, perm)
			return err
		})
	})
	if err == nil {
		return os.NewFile(uintptr(fd), name), o, nil
	}

	if symlinkAs, ok := errors.AsType[*ForeignLinkError](err); ok && flag&(os.O_WRONLY|os.O_CREATE) == 0 {
		owner, switchErr := As(UserWithID(symlinkAs.UID).WithReason("owns a symbolic link in the path"))
		if switchErr == nil {
			return owner.openAs(name, flag, perm)
		}
	}
	return nil, o, &fs.PathError{Op: "open", Path: name, Err: err}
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
