// Package fsx is the seam through which kraftctl writes: the few operations that make a file appear whole and stay
// after a power cut. OS is the real file system; tests have one that loses power, in internal/testkit/crash.
//
// A file that must be whole or absent is written like this; anything less loses it there:
//
//	create D/x.tmp → write → Sync → Rename to D/x → SyncDir(D)
package fsx

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// FS is a file system one can write to. Errors are *fs.PathError or *os.LinkError around an errno, as package os makes them,
// and name the paths as given. Paths are used as written, without lexical cleaning, because x/../d is no directory
// while x is missing.
type FS interface {
	// Stat describes what name leads to, following links.
	Stat(name string) (fs.FileInfo, error)
	// Lstat describes name itself.
	Lstat(name string) (fs.FileInfo, error)
	// ReadFile is the content of a file.
	ReadFile(name string) ([]byte, error)
	// Open opens a file for reading, for content too large for ReadFile.
	Open(name string) (io.ReadCloser, error)
	// ReadDir lists a directory by name.
	ReadDir(name string) ([]fs.DirEntry, error)
	// Writable reports, by permissions and without writing, why entries cannot be made in the directory name; nil if they can.
	Writable(name string) error

	Mkdir(name string, perm fs.FileMode) error
	// OpenFile opens a file for writing; flag takes the O_ constants of package os. A symbolic link is not followed.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	// Rename moves within a file system, replacing a file that is there.
	Rename(from, to string) error
	// RenameNew moves a file within a file system to a name nothing has, and fails with fs.ErrExist where something has it. The system
	// decides that in one step (renameat2, renamex_np, MoveFileEx). File systems that know no such call (some network and FUSE ones) are
	// asked first and then renamed on: there a name that another process makes between the two steps is replaced.
	RenameNew(from, to string) error
	Remove(name string) error
	// SyncDir makes the entries of a directory durable. It does nothing where the system has no such call (Windows).
	SyncDir(name string) error

	// LockDir takes the directory name for this process' work until the result is closed, leaving nothing behind in it.
	// Another holder makes it fail at once with a *LockedError.
	LockDir(name string) (io.Closer, error)
	// LockFile creates the file name, empty and with the permissions perm before the umask, and takes it for this process' work until the
	// result is closed. What a run of the same user left there that died is replaced; anything else, such as a link or the file of another
	// user, makes it fail with fs.ErrExist, and another holder at once with a *LockedError. The lock stays with the file when it is renamed.
	LockFile(name string, perm fs.FileMode) (Draft, error)
	// LockNode takes the lock a Kafka node holds while it runs, on the file .lock in the log directory name. Where there
	// is no such file nothing is created and nothing held. A running node makes it fail with a *HeldError.
	LockNode(name string) (io.Closer, error)
}

// File is a file open for writing.
type File interface {
	io.Writer
	Sync() error
	io.Closer
}

// Draft is a file that is being made, held by its descriptor: others who may write to its directory can give its name to something else.
type Draft interface {
	File
	io.ReaderAt // reads what was written
	// Own gives the file the owner, the group and the permissions of another.
	Own(like fs.FileInfo) error
	// Has reports whether a name leads to the file.
	Has(name string) (bool, error)
}

// NodeLockName is the file in a log directory that a running Kafka node keeps locked (kafka.log.LogManager.LockFileName).
const NodeLockName = ".lock"

// LockedError reports that another run works on the directory or file.
type LockedError struct{ Path string }

func (e *LockedError) Error() string {
	return fmt.Sprintf("%s is locked by another kraftctl process; nothing was changed there. Try again when that "+
		"process has finished", e.Path)
}

// As makes it a conflict; see [fault.As].
func (e *LockedError) As(target any) bool { return fault.As(target, fault.Conflict, e, "") }

// HeldError reports that a running Kafka node holds the log directory.
type HeldError struct {
	Path string
	PID  int // the process that holds it, 0 when the system does not say
}

func (e *HeldError) Error() string {
	holder := "a running Kafka node"
	if e.PID > 0 {
		holder = fmt.Sprintf("a running Kafka node (process %d)", e.PID)
	}
	return fmt.Sprintf("%s is locked by %s; stop the node first", e.Path, holder)
}

// As makes it a conflict; see [fault.As].
func (e *HeldError) As(target any) bool { return fault.As(target, fault.Conflict, e, "") }

// PermissionHint reports what to do where files may not be read or written.
const PermissionHint = "run this command as the user that owns the files (usually kafka)"

// MkdirAll creates directory name, and what is missing above it for everybody that the umask allows. It returns what it created, outermost first,
// also on error.
func MkdirAll(fsys FS, name string, perm fs.FileMode) ([]string, error) {
	if there, err := isDir(fsys, name); there || err != nil {
		return nil, err
	}
	created, err := MkdirAll(fsys, Parent(name), 0o777)
	if err != nil {
		return created, err
	}
	err = fsys.Mkdir(name, perm)
	if err == nil {
		return append(created, name), nil
	}
	if there, _ := isDir(fsys, name); there { // somebody else was quicker
		err = nil
	}
	return created, err
}

// isDir reports whether a directory is there; that something else is, is an error.
func isDir(fsys FS, name string) (bool, error) {
	info, err := fsys.Stat(cmp.Or(name, "."))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err == nil && !info.IsDir():
		return false, &fs.PathError{Op: "mkdir", Path: name, Err: syscall.ENOTDIR}
	}
	return err == nil, err
}

// Same reports whether two paths lead to one file or directory.
func Same(fsys FS, a, b string) bool {
	one, err := fsys.Stat(a)
	other, err2 := fsys.Stat(b)
	return err == nil && err2 == nil && os.SameFile(one, other)
}

// Parent is name without its last element, by text alone: the parent of x/.. is x.
func Parent(name string) string {
	trimmed := strings.TrimRight(filepath.ToSlash(name), "/")
	cut := strings.LastIndexByte(trimmed, '/')
	switch {
	case cut > 0:
		return name[:len(strings.TrimRight(filepath.ToSlash(name[:cut]), "/"))]
	case cut == 0 || trimmed == "":
		return name[:1]
	}
	return "."
}

// Within reports whether a path is that of a directory or leads below it, going by the names alone.
func Within(name, dir string) bool {
	name, dir = filepath.ToSlash(filepath.Clean(name)), filepath.ToSlash(filepath.Clean(dir))
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// Join puts base into directory dir; the empty directory is the working directory.
func Join(dir, base string) string {
	if dir == "" {
		return base
	}
	if strings.HasSuffix(filepath.ToSlash(dir), "/") {
		return dir + base
	}
	return dir + string(os.PathSeparator) + base
}

// Dir returns the tree below a directory for packages that read through io/fs. Its files are io.ReaderAt.
func Dir(fsys FS, root string) fs.FS { return dirFS{fsys, root} }

type dirFS struct {
	fsys FS
	root string
}

var (
	_ fs.ReadDirFS  = dirFS{}
	_ fs.StatFS     = dirFS{}
	_ fs.ReadFileFS = dirFS{}
)

// below does something with a name in the tree. An error names what was asked for, as those of os.DirFS do.
func below[T any](root, name string, do func(string) (T, error)) (T, error) {
	if name != "." {
		root = Join(root, name)
	}
	result, err := do(root)
	if at, ok := errors.AsType[*fs.PathError](err); ok {
		err = &fs.PathError{Op: at.Op, Path: name, Err: at.Err}
	}
	return result, err
}

// Stat implements fs.StatFS.
func (d dirFS) Stat(name string) (fs.FileInfo, error) { return below(d.root, name, d.fsys.Stat) }

// ReadFile implements fs.ReadFileFS.
func (d dirFS) ReadFile(name string) ([]byte, error) { return below(d.root, name, d.fsys.ReadFile) }

// ReadDir implements fs.ReadDirFS.
func (d dirFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return below(d.root, name, d.fsys.ReadDir)
}

// Open implements fs.FS.
func (d dirFS) Open(name string) (fs.File, error) {
	r, err := below(d.root, name, d.fsys.Open)
	if err != nil {
		return nil, err
	}
	return r.(fs.File), nil // every FS opens files that can be described
}

// Owned is the file system of the machine, on which everything that is made belongs to somebody else: a user and a group by their IDs, of
// which -1 leaves the one it is.
type Owned struct {
	OS
	UID, GID int
}

var _ FS = Owned{}

// Mkdir implements FS.
func (o Owned) Mkdir(name string, perm fs.FileMode) error {
	if err := o.OS.Mkdir(name, perm); err != nil {
		return err
	}
	dir, err := o.open(name, os.O_RDONLY|noFollow, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	// Who may write above it may have put another directory in its place.
	if _, err := dir.Readdirnames(1); !errors.Is(err, io.EOF) {
		return &fs.PathError{Op: "mkdir", Path: name, Err: fmt.Errorf("another process replaced the new directory: %w",
			fs.ErrExist)}
	}
	return dir.Chown(o.UID, o.GID)
}

// OpenFile implements FS.
func (o Owned) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	file, err := o.open(name, flag|noFollow, perm)
	if err != nil {
		return nil, err
	}
	if flag&os.O_EXCL != 0 { // it is new
		if err := file.Chown(o.UID, o.GID); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return file, nil
}
