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

// ForeignLinkError reports that root does not write where the link of somebody else leads.
type ForeignLinkError struct {
	// Link is the link, UID whose it is.
	Link string
	UID  int
}

func (e *ForeignLinkError) Error() string {
	return fmt.Sprintf("%s is a symbolic link owned by %s, and kraftctl does not follow it when running as root",
		e.Link, User{UID: e.UID})
}

// As makes it a conflict; see [fault.As].
func (e *ForeignLinkError) As(target any) bool {
	return fault.As(target, fault.Conflict, e,
		"specify the link's target directly, or run this command as the link's owner")
}

// reach calls do with the open directory that a path leads to, and the entry there; follow is for what acts on what a link leads to.
// For root, no other user can bend the path: each directory is opened from the one before it, only links of root are followed, and links
// is the flag that keeps the system from following one that has just appeared.
func (o OS) reach(name string, follow bool, do func(dir int, entry string, links int) error) error {
	if o.as != nil || os.Geteuid() != 0 || name == "" {
		return do(unix.AT_FDCWD, name, 0)
	}
	w := walk{dir: unix.AT_FDCWD, rest: name, links: unix.O_NOFOLLOW}
	defer w.leave()
	entry, err := w.to(follow)
	if err != nil {
		return err
	}
	return do(w.dir, entry, w.links)
}

// walk is the way along a path.
type walk struct {
	// dir is the directory it has come to, gone the path so far, and rest what is left.
	dir        int
	gone, rest string
	followed   int
	links      int
}

// maxLinks is how many links Linux follows in one path.
const maxLinks = 40

// to goes to the directory of the last entry, which is no link if links are to be followed.
func (w *walk) to(follow bool) (entry string, err error) {
	for {
		if strings.HasPrefix(w.rest, "/") {
			if err := w.enter("/", unix.O_NOFOLLOW); err != nil {
				return "", err
			}
			w.gone, w.rest = "/", strings.TrimLeft(w.rest, "/")
		}
		entry, after, _ := strings.Cut(w.rest, "/")
		after = strings.TrimLeft(after, "/")
		last := after == ""
		if entry = cmp.Or(entry, "."); last && !follow {
			return entry, nil
		}
		if !last {
			if err := w.enter(entry, unix.O_NOFOLLOW); !errors.Is(err, unix.ENOTDIR) && !errors.Is(err, unix.ELOOP) {
				if err != nil {
					return "", err
				}
				w.gone, w.rest = Join(w.gone, entry), after
				continue
			}
		}
		target, err := w.link(entry)
		switch {
		case err != nil:
			return "", err
		case target == magic && last:
			w.links = 0
			return entry, nil
		case target == magic:
			if err := w.enter(entry, 0); err != nil {
				return "", err
			}
			w.gone, w.rest = Join(w.gone, entry), after
		case target == "" && last:
			return entry, nil
		case target == "":
			return "", unix.ENOTDIR
		default:
			if w.followed++; w.followed > maxLinks {
				return "", unix.ELOOP
			}
			w.rest = target + "/" + after
		}
	}
}

// magic stands for the target of a link below /proc, which may be no path at all: that of an open pipe, for instance.
const magic = "/proc"

// link returns where an entry leads if it is a link of root's, and "" if it is no link.
func (w *walk) link(entry string) (string, error) {
	target, uid, err := readLink(w.dir, entry)
	if target != "" && uid != 0 {
		err = &ForeignLinkError{Join(w.gone, entry), uid}
	}
	return target, err
}

// enter goes into a directory.
func (w *walk) enter(entry string, links int) error {
	next, err := unix.Openat(w.dir, entry, searchOnly|unix.O_DIRECTORY|unix.O_CLOEXEC|links, 0)
	if err != nil {
		return err
	}
	w.leave()
	w.dir = next
	return nil
}

func (w *walk) leave() {
	if w.dir != unix.AT_FDCWD {
		_ = unix.Close(w.dir) // it was only looked through
	}
}

// openAs opens a file, and says with whose rights. Root reads what the link of another user leads to with that user's, and writes nothing there.
func (o OS) openAs(name string, flag int, perm fs.FileMode) (file *os.File, as OS, err error) {
	if o.as == nil && os.Geteuid() == 0 {
		if fd, ok := openDirect(name, flag, perm); ok {
			return os.NewFile(uintptr(fd), name), o, nil
		}
	}
	err = o.as.do(func() error {
		return o.reach(name, flag&(noFollow|os.O_EXCL) == 0, func(dir int, entry string, links int) error {
			for {
				fd, err := unix.Openat(dir, entry, flag|links|unix.O_CLOEXEC, uint32(perm.Perm()))
				if err == nil {
					file = os.NewFile(uintptr(fd), name)
				}
				if !errors.Is(err, unix.EINTR) {
					return err
				}
			}
		})
	})
	if foreign, ok := errors.AsType[*ForeignLinkError](err); ok && flag&(os.O_WRONLY|os.O_CREATE) == 0 {
		other, err := As(UserWithID(foreign.UID).Who("owns a symbolic link in the path"))
		if err == nil {
			return other.openAs(name, flag, perm)
		}
	}
	if err != nil {
		return nil, o, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return file, o, nil
}
