package fsx

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// OS is the file system of the machine, with the rights of whoever runs kraftctl, or of another user: see [As]. For root, nobody else
// decides what a path leads to: see [OS.Open] and [ForeignLinkError]. The methods in which systems differ stand in other files.
type OS struct{ as *worker }

var _ FS = OS{}

// Stat implements FS.
func (o OS) Stat(name string) (info fs.FileInfo, err error) {
	err = o.as.do(func() (err error) { info, err = os.Stat(cmp.Or(name, ".")); return err })
	return info, err
}

// Lstat implements FS.
func (o OS) Lstat(name string) (info fs.FileInfo, err error) {
	err = o.as.do(func() (err error) { info, err = os.Lstat(cmp.Or(name, ".")); return err })
	return info, err
}

// EvalSymlinks returns the path that a name leads to.
func (o OS) EvalSymlinks(name string) (path string, err error) {
	err = o.as.do(func() (err error) { path, err = filepath.EvalSymlinks(name); return err })
	return path, err
}

// MaxRead is the size of the largest file that ReadFile reads, far above that of any configuration.
const MaxRead = 16 << 20

// ReadFile implements FS. It reads what Open opens.
func (o OS) ReadFile(name string) ([]byte, error) {
	file, info, _, err := o.openDescribed(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return readSized(file, info.Size(), name)
}

// readSized reads a file that probably has the given size. If it does, a single read is
// enough, which matters for the thousands of small files of a broker.
func readSized(in io.Reader, size int64, name string) ([]byte, error) {
	if size <= 0 || size > MaxRead {
		return ReadAll(in, name) // files in /proc have content, but no size
	}

	// The extra byte reveals a file that has grown.
	data := make([]byte, size+1)
	n, err := in.Read(data)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if int64(n) == size {
		return data[:n], nil
	}
	return ReadAll(io.MultiReader(bytes.NewReader(data[:n]), in), name)
}

// ReadAll reads a file, or a stream, of which nobody knows the size.
func ReadAll(in io.Reader, name string) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, MaxRead+1))
	if err == nil && len(data) > MaxRead {
		err = &fs.PathError{Op: "read", Path: name, Err: fmt.Errorf("the file exceeds the size limit of %d MiB",
			MaxRead>>20)}
	}
	return data, err
}

// Open implements FS. What a link of another user leads to is read with that user's rights. Anything but a file is refused: opening a pipe
// could wait forever, and a device has no end.
func (o OS) Open(name string) (io.ReadCloser, error) {
	file, _, err := o.openRegular(name)
	if err != nil {
		return nil, err
	}
	return file, nil
}

func (o OS) openRegular(name string) (*os.File, OS, error) {
	file, _, as, err := o.openDescribed(name)
	return file, as, err
}

// openDescribed is like openRegular, and also returns the description of the file.
func (o OS) openDescribed(name string) (*os.File, fs.FileInfo, OS, error) {
	file, as, err := o.openAs(name, os.O_RDONLY|noWait, 0)
	if err != nil {
		return nil, nil, as, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		err = notRegular(name, info)
	}
	if err != nil {
		_ = file.Close() // nothing was read
		return nil, nil, as, err
	}
	if !info.IsDir() {
		notifyRead(name)
	}
	return file, info, as, nil
}

func (o OS) open(name string, flag int, perm fs.FileMode) (*os.File, error) {
	file, _, err := o.openAs(name, flag, perm)
	return file, err
}

// ErrNotRegular reports that something is no file, but a pipe or a device, for instance.
var ErrNotRegular = errors.New("not a regular file")

func notRegular(name string, info fs.FileInfo) error {
	return &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("%w (%s)", ErrNotRegular, info.Mode().Type())}
}

// ReadDir implements FS.
func (o OS) ReadDir(name string) ([]fs.DirEntry, error) {
	dir, err := o.open(cmp.Or(name, "."), os.O_RDONLY|noWait, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

// OpenFile implements FS.
func (o OS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	file, err := o.open(name, flag|noFollow, perm)
	if err != nil {
		return nil, err
	}
	return file, nil
}

type draft struct{ *os.File }

// User is a user of the machine as the system knows it.
type User struct {
	UID, GID int
	Groups   []int // the groups besides GID

	// Reason explains in errors why root acts as this user. It completes the phrase
	// "that user, who ...", as in "owns the configuration file".
	Reason string
}

// nobody is the ID of the user and the group that have no permissions of their own.
const nobody = 65534

// UserWithID returns the user with an ID, with the groups that the machine has for it.
func UserWithID(uid int) User {
	u := User{UID: uid, GID: nobody}
	known, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return u
	}
	if gid, err := strconv.Atoi(known.Gid); err == nil {
		u.GID = gid
	}
	groups, _ := known.GroupIds() // without them there is less that the user may do
	for _, text := range groups {
		if gid, err := strconv.Atoi(text); err == nil && gid != u.GID {
			u.Groups = append(u.Groups, gid)
		}
	}
	return u
}

// Who returns u with the given Reason.
func (u User) Who(reason string) User {
	u.Reason = reason
	return u
}

// String is the user's name, or else "user 1000".
func (u User) String() string {
	if known, err := user.LookupId(strconv.Itoa(u.UID)); err == nil {
		return known.Username
	}
	return fmt.Sprintf("user %d", u.UID)
}

// May reports whether the permissions of a file let a user read it, or read and write it. It knows no access control lists.
func (u User) May(info fs.FileInfo, write bool) bool {
	uid, ok := OwnerOf(info)
	if !ok || u.UID == 0 {
		return true
	}
	needed, mode := fs.FileMode(4), info.Mode().Perm()
	if write {
		needed = 6
	}
	if group := GroupOf(info); uid == u.UID {
		mode >>= 6
	} else if group == u.GID || slices.Contains(u.Groups, group) {
		mode >>= 3
	}
	return mode&needed == needed
}

// denied says in an error of the file system whose rights did not suffice.
func (u User) denied(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if at, ok := errors.AsType[*fs.PathError](err); ok {
		return &fs.PathError{Op: at.Op, Path: at.Path, Err: u.denied(at.Err)}
	}
	return &DeniedError{User: u, Err: err}
}

// DeniedError reports that root acted with the permissions of another user, and that those
// were not sufficient.
type DeniedError struct {
	User User
	Err  error
}

func (e *DeniedError) Error() string {
	who := "that user"
	if e.User.Reason != "" {
		who += ", who " + e.User.Reason
	}
	return fmt.Sprintf("%v for %s (when run as root, kraftctl uses the permissions of %s)", e.Err, e.User, who)
}

func (e *DeniedError) hint() string {
	return fmt.Sprintf("give %[1]s access to the path and its parent directories, or use a path that %[1]s can access", e.User)
}

func (e *DeniedError) Unwrap() error { return e.Err }

// As makes the error a failure with a hint; see [fault.As].
func (e *DeniedError) As(target any) bool {
	return fault.As(target, fault.Failure, e, e.hint())
}

// PermissionHintFor returns the advice for the permission error err. If root already acted
// as another user, running the command as that user would not help.
func PermissionHintFor(err error) string {
	if denied, ok := errors.AsType[*DeniedError](err); ok {
		return denied.hint()
	}
	return PermissionHint
}

// As returns the file system of the machine with the rights of a user. Only root can act for others; for anybody else it is OS{}, as for root
// itself. The error says that this system, or this container, does not let root do it.
func As(u User) (OS, error) {
	if os.Geteuid() != 0 || u.UID == 0 {
		return OS{}, nil
	}
	slices.Sort(u.Groups)
	as, err := workerFor(u)
	if err != nil {
		return OS{}, fmt.Errorf("cannot switch from root to %s (%w); run this command as that user", u, err)
	}
	return OS{as}, nil
}

// User returns the name of the user whose rights are used; empty for those of whoever runs kraftctl.
func (o OS) User() string {
	if o.as == nil {
		return ""
	}
	return o.as.user.String()
}
