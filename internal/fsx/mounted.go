package fsx

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"
	"syscall"
)

// Mount maps a directory that another container sees at Path to its location in this one.
type Mount struct {
	Path   string `json:"path"`   // the directory in the other container
	Actual string `json:"actual"` // the same directory in this container
}

// Mounted is a file system that reads shared volumes by the paths that another container
// uses for them. Only the methods declared here translate paths, and only within Mounts. Those
// promoted from OS do not: all writes, and reads such as [OS.ReadConfig] that [FS] lacks.
type Mounted struct {
	OS
	Mounts []Mount
}

// Actual translates name to a path in this container. If mounts are nested, the innermost
// one applies.
func (m Mounted) Actual(name string) string {
	var innermost Mount
	for _, mount := range m.Mounts {
		if Within(name, mount.Path) && len(mount.Path) > len(innermost.Path) {
			innermost = mount
		}
	}
	if innermost.Path == "" {
		return name
	}
	relative := strings.TrimPrefix(path.Clean(name), path.Clean(innermost.Path))
	return path.Join(innermost.Actual, relative)
}

// inMount calls read with the actual path of name. An error names the path that was asked for.
func inMount[T any](m Mounted, name string, read func(string) (T, error)) (T, error) {
	actual := m.Actual(name)
	result, err := read(actual)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Path == actual {
		err = &fs.PathError{Op: pathErr.Op, Path: name, Err: pathErr.Err}
	}
	return result, err
}

// Stat implements [FS].
func (m Mounted) Stat(name string) (fs.FileInfo, error) { return inMount(m, name, m.OS.Stat) }

// Lstat implements [FS].
func (m Mounted) Lstat(name string) (fs.FileInfo, error) { return inMount(m, name, m.OS.Lstat) }

// ReadFile implements [FS].
func (m Mounted) ReadFile(name string) ([]byte, error) { return inMount(m, name, m.OS.ReadFile) }

// Open implements [FS].
func (m Mounted) Open(name string) (io.ReadCloser, error) { return inMount(m, name, m.OS.Open) }

// ReadDir implements [FS].
func (m Mounted) ReadDir(name string) ([]fs.DirEntry, error) { return inMount(m, name, m.OS.ReadDir) }

// LockNode implements [FS].
func (m Mounted) LockNode(name string) (io.Closer, error) { return inMount(m, name, m.OS.LockNode) }

// CheckNodeLock implements [FS].
func (m Mounted) CheckNodeLock(name string) error {
	_, err := inMount(m, name, func(dir string) (struct{}, error) { return struct{}{}, m.OS.CheckNodeLock(dir) })
	return err
}

// Writable implements [FS]. A read-only mount is not an error, because it says nothing about
// how the other container has mounted the volume. Without Mounts, m is like [OS] and reports it.
func (m Mounted) Writable(name string) error {
	err := m.OS.Writable(m.Actual(name))
	if len(m.Mounts) > 0 && errors.Is(err, syscall.EROFS) {
		return nil
	}
	return err
}

// SpaceOf is like [Space], but first translates dir if fsys is a [Mounted].
func SpaceOf(fsys FS, dir string) (free, total uint64, err error) {
	if mounted, ok := fsys.(Mounted); ok {
		dir = mounted.Actual(dir)
	}
	return Space(dir)
}
