//go:build unix

package fsx

import (
	"errors"
	"fmt"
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

// maxLinks is the number of symbolic links that Linux follows in one path.
const maxLinks = 40

// linkKind determines how a directory entry is followed.
type linkKind int

const (
	notLink linkKind = iota
	ordinaryLink

	// procLink is a link in /proc. Only the kernel can follow such a link, because its
	// target need not have a path. An open pipe is an example.
	procLink
)

// linkInfo describes a directory entry that may be a symbolic link.
type linkInfo struct {
	kind   linkKind
	target string // set only for an ordinaryLink
	uid    int    // the owner; set only for an ordinaryLink
}

// newLinkInfo describes a symbolic link outside /proc. A link with an empty target cannot be
// followed, so it is treated like any other file.
func newLinkInfo(target string, uid int) linkInfo {
	if target == "" {
		return linkInfo{kind: notLink}
	}
	return linkInfo{kind: ordinaryLink, target: target, uid: uid}
}

// isProtectedRoot reports whether o has root's permissions, and [protectsRoot] applies.
func (o OS) isProtectedRoot() bool {
	return o.worker == nil && protectsRoot()
}

// withParent calls do with a directory descriptor and an entry that together identify name.
// If do opens the entry, it must include openFlags, which keep the kernel from following a
// link that was created after the check. For users other than root, the kernel resolves name.
func (o OS) withParent(name string, mode lastLinkMode, do func(dir int, entry string, openFlags int) error) error {
	if !o.isProtectedRoot() || name == "" {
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
		link, err := w.readRootLink(entry)
		switch {
		case err != nil:
			return "", err
		case link.kind == notLink:
			return entry, nil
		case link.kind == procLink:
			w.openFlags = 0 // let the kernel follow the link
			return entry, nil
		}
		if err := w.followLink(link.target, rest); err != nil {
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

	link, err := w.readRootLink(entry)
	switch {
	case err != nil:
		return err
	case link.kind == notLink: // neither a directory nor a link
		return unix.ENOTDIR
	case link.kind == procLink:
		return w.descend(entry, rest, 0) // let the kernel follow the link
	default:
		return w.followLink(link.target, rest)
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

// readRootLink examines entry, and fails if it is an ordinary link that root does not own.
func (w *pathWalker) readRootLink(entry string) (linkInfo, error) {
	link, err := readLink(w.dir, entry)
	if err != nil {
		return linkInfo{}, err
	}
	if link.kind == ordinaryLink && link.uid != rootID {
		return linkInfo{}, &ForeignLinkError{Link: Join(w.resolved, entry), UID: link.uid}
	}
	return link, nil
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
