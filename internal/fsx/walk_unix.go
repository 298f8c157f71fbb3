//go:build unix

package fsx

import (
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
	// link, because its target need not have a path. An open pipe is an example. The NUL
	// byte ensures that no ordinary link has this target.
	procLink = "\x00proc"
)

// isRoot reports whether o has root's permissions.
func (o OS) isRoot() bool {
	return o.worker == nil && os.Geteuid() == rootID
}

// withParent calls do with a directory descriptor and an entry that together identify name.
// If do opens the entry, it must include openFlags, which keep the kernel from following a
// link that was created after the check. For users other than root, the kernel resolves name.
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
	linksFollowed int    // at most maxLinks
	openFlags     int    // the flags with which the caller must open the last element
}

// walk advances to the directory that contains the last element, and returns that element.
func (w *pathWalker) walk(mode lastLinkMode) (string, error) {
	for {
		if err := w.enterRootIfAbsolute(); err != nil {
			return "", err
		}

		entry, rest := cutFirstElement(w.remaining)
		if rest != "" {
			if err := w.traverse(entry, rest); err != nil {
				return "", err
			}
			continue
		}

		// entry is the last element. The walk ends here, unless it is a link to follow.
		if mode == keepLastLink {
			return entry, nil
		}
		target, err := w.readRootLink(entry)
		switch {
		case err != nil:
			return "", err
		case target == "": // not a link
			return entry, nil
		case target == procLink:
			w.openFlags = 0 // let the kernel follow the link
			return entry, nil
		}
		if err := w.followLink(target, rest); err != nil {
			return "", err
		}
	}
}

// cutFirstElement splits a relative path after its first element. An empty path yields ".".
func cutFirstElement(path string) (first, rest string) {
	first, rest, _ = strings.Cut(path, "/")
	return dotIfEmpty(first), strings.TrimLeft(rest, "/")
}

// enterRootIfAbsolute moves to the root directory if the remaining path is absolute.
func (w *pathWalker) enterRootIfAbsolute() error {
	if !strings.HasPrefix(w.remaining, "/") {
		return nil
	}
	if err := w.enter("/", unix.O_NOFOLLOW); err != nil {
		return err
	}
	w.resolved = "/"
	w.remaining = strings.TrimLeft(w.remaining, "/")
	return nil
}

// traverse resolves entry, an element in the middle of the path that is followed by rest.
// It must be a directory or a symbolic link.
func (w *pathWalker) traverse(entry, rest string) error {
	err := w.descend(entry, rest, unix.O_NOFOLLOW)
	mayBeLink := errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
	if !mayBeLink {
		return err
	}

	target, err := w.readRootLink(entry)
	switch {
	case err != nil:
		return err
	case target == "": // neither a directory nor a link
		return unix.ENOTDIR
	case target == procLink:
		return w.descend(entry, rest, 0) // let the kernel follow the link
	default:
		return w.followLink(target, rest)
	}
}

// followLink continues the walk with the target of a symbolic link, followed by rest.
func (w *pathWalker) followLink(target, rest string) error {
	w.linksFollowed++
	if w.linksFollowed > maxLinks {
		return unix.ELOOP
	}
	w.remaining = target + "/" + rest
	return nil
}

// readRootLink returns the target of entry, or "" if entry is not a symbolic link. It fails
// if the link does not belong to root.
func (w *pathWalker) readRootLink(entry string) (string, error) {
	target, uid, err := readLink(w.dir, entry)
	if target != "" && uid != rootID {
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

	// If root cannot switch to the link's owner, the error about the link is returned.
	linkErr, isForeignLink := errors.AsType[*ForeignLinkError](err)
	if isForeignLink && flag&(os.O_WRONLY|os.O_CREATE) == 0 {
		owner, switchErr := As(UserWithID(linkErr.UID).WithReason("owns a symbolic link in the path"))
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
