package fsx

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// OS is the real file system. The zero value has the permissions of the process; see [As] for
// those of another user. The package documentation describes how root treats symbolic links.
type OS struct {
	worker *worker // nil for the permissions of the process
}

var _ FS = OS{}

// Stat implements [FS].
func (o OS) Stat(name string) (fs.FileInfo, error) {
	return callAs(o.worker, os.Stat, cmp.Or(name, "."))
}

// Lstat implements [FS].
func (o OS) Lstat(name string) (fs.FileInfo, error) {
	return callAs(o.worker, os.Lstat, cmp.Or(name, "."))
}

// EvalSymlinks is [filepath.EvalSymlinks] with the permissions of o.
func (o OS) EvalSymlinks(name string) (string, error) {
	return callAs(o.worker, filepath.EvalSymlinks, name)
}

// callAs calls operation(name) with the permissions of w.
func callAs[T any](w *worker, operation func(string) (T, error), name string) (result T, err error) {
	err = w.do(func() (err error) {
		result, err = operation(name)
		return err
	})
	return result, err
}

// MaxRead is the size limit of [OS.ReadFile] and [ReadAll] in bytes. It is far above the size
// of any configuration file.
const MaxRead = 16 << 20

// ReadFile implements [FS]. The restrictions of [OS.Open] and [MaxRead] apply.
func (o OS) ReadFile(name string) ([]byte, error) {
	file, info, _, err := o.openWithInfo(name)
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

// ReadAll reads in to its end, and fails if it has more than [MaxRead] bytes. name is used
// in the error.
func ReadAll(in io.Reader, name string) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, MaxRead+1))
	if err == nil && len(data) > MaxRead {
		cause := fmt.Errorf("the file exceeds the size limit of %d MiB", MaxRead>>20)
		err = &fs.PathError{Op: "read", Path: name, Err: cause}
	}
	return data, err
}

// Open implements [FS]. It accepts only regular files and directories, because a pipe could
// block forever and a device may have no end. Root follows another user's symbolic link with
// the permissions of that user.
func (o OS) Open(name string) (io.ReadCloser, error) {
	file, _, err := o.openRegular(name)
	if err != nil {
		return nil, err
	}
	return file, nil
}

// openRegular is like Open, and also returns the file system whose permissions were used.
func (o OS) openRegular(name string) (*os.File, OS, error) {
	file, _, opener, err := o.openWithInfo(name)
	return file, opener, err
}

// openWithInfo is like openRegular, and also returns the description of the file.
func (o OS) openWithInfo(name string) (*os.File, fs.FileInfo, OS, error) {
	file, opener, err := o.openAs(name, os.O_RDONLY|noWait, 0)
	if err != nil {
		return nil, nil, opener, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		err = notRegular(name, info)
	}
	if err != nil {
		_ = file.Close() // nothing was read
		return nil, nil, opener, err
	}
	if !info.IsDir() {
		notifyRead(name)
	}
	return file, info, opener, nil
}

// open is like [os.OpenFile], with root's restrictions on symbolic links.
func (o OS) open(name string, flag int, perm fs.FileMode) (*os.File, error) {
	file, _, err := o.openAs(name, flag, perm)
	return file, err
}

// ErrNotRegular reports a special file, such as a pipe or a device.
var ErrNotRegular = errors.New("not a regular file")

func notRegular(name string, info fs.FileInfo) error {
	return &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("%w (%s)", ErrNotRegular, info.Mode().Type())}
}

// ReadDir implements [FS].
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

// OpenFile implements [FS].
func (o OS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	file, err := o.open(name, flag|noFollow, perm)
	if err != nil {
		return nil, err
	}
	return file, nil
}

// draft implements [Draft]. Its methods depend on the operating system.
type draft struct{ *os.File }

// As returns the file system with the permissions of u. Only root can switch users, so the
// result is OS{} if the process is not root, or if u is. An error means that the operating
// system or the container does not allow the switch.
func As(u User) (OS, error) {
	if os.Geteuid() != 0 || u.UID == 0 {
		return OS{}, nil
	}
	slices.Sort(u.Groups)
	w, err := workerFor(u)
	if err != nil {
		return OS{}, fmt.Errorf("cannot switch from root to %s (%w); run this command as that user", u, err)
	}
	return OS{worker: w}, nil
}

// User returns the name of the user whose permissions o has, or "" for those of the process.
func (o OS) User() string {
	if o.worker == nil {
		return ""
	}
	return o.worker.user.String()
}
