// Package crash provides an in-memory file system for testing how code copes with I/O
// errors and power failures.
//
// A [Fault] makes chosen operations of a [Disk] fail. The disk also tracks which data has
// been synced, so that [Disk.States] can list what a power failure could leave behind.
package crash

import (
	"bytes"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Disk is an in-memory [fsx.FS] that distinguishes visible data from durable data.
//
// It assumes that a synced file keeps its contents and that a synced directory keeps its
// entries. All other changes are kept or lost independently of each other, and a rename
// is atomic. File modes are never lost, links are not supported, and paths are cleaned
// lexically. A Disk is not safe for concurrent use.
type Disk struct {
	// After, if not nil, is called after each operation that modifies or syncs the disk.
	After func(Operation)
	// Fault, if not nil, makes operations fail.
	Fault *Fault

	root   *node
	locked map[string]bool // by clean path
}

var _ fsx.FS = (*Disk)(nil)

// New returns an empty file system.
func New() *Disk {
	return &Disk{root: newDir(0o755), locked: map[string]bool{}}
}

// Settle makes all data durable, as the operating system eventually does without a sync.
func (d *Disk) Settle() { d.root.syncTree() }

// find returns the node at name. Any error is a bare [syscall.Errno].
func (d *Disk) find(name string) (*node, error) {
	current := d.root
	for element := range strings.SplitSeq(strings.Trim(cleanPath(name), "/"), "/") {
		if element == "" {
			break // name is the root
		}
		if !current.isDir {
			return nil, syscall.ENOTDIR
		}
		child, ok := current.entries[element]
		if !ok {
			return nil, syscall.ENOENT
		}
		current = child
	}
	return current, nil
}

// findParent returns the directory that contains name, and the last element of name.
// That element is empty if name is the root.
func (d *Disk) findParent(name string) (parent *node, base string, err error) {
	dir, base := path.Split(cleanPath(name))
	parent, err = d.find(dir)
	if err != nil {
		return nil, "", err
	}
	if !parent.isDir {
		return nil, "", syscall.ENOTDIR
	}
	return parent, base, nil
}

// cleanPath returns name as a clean absolute path. The working directory is the root.
func cleanPath(name string) string {
	name = filepath.ToSlash(name)
	if strings.HasPrefix(name, "/") {
		return path.Clean(name) // unlike Join, does not allocate if name is already clean
	}
	return path.Join("/", name)
}

// lookup returns the node of an existing file or directory for the operation op, unless
// d.Fault makes the operation fail.
func (d *Disk) lookup(op, name string) (*node, error) {
	if err := d.Fault.inject(op, name); err != nil {
		return nil, err
	}
	found, err := d.find(name)
	return found, wrapErrno(op, name, err)
}

// lookupDir is like lookup, but fails unless name is a directory.
func (d *Disk) lookupDir(op, name string) (*node, error) {
	found, err := d.lookup(op, name)
	if err != nil {
		return nil, err
	}
	if !found.isDir {
		return nil, wrapErrno(op, name, syscall.ENOTDIR)
	}
	return found, nil
}

// modify performs the operation op on the directory entry for name, unless d.Fault makes it
// fail. It calls apply with the results of findParent, and then the After hook.
func (d *Disk) modify(op, name string, apply func(parent *node, base string) error) error {
	if err := d.Fault.inject(op, name); err != nil {
		return err
	}
	parent, base, err := d.findParent(name)
	if err != nil {
		return wrapErrno(op, name, err)
	}
	if err := apply(parent, base); err != nil {
		return wrapErrno(op, name, err)
	}

	d.notify(op, name)
	return nil
}

// notify calls the After hook.
func (d *Disk) notify(op, name string) {
	if d.After != nil {
		d.After(Operation{Name: op, Path: name})
	}
}

// wrapErrno wraps a bare errno in an [fs.PathError], and returns other errors unchanged.
func wrapErrno(op, name string, err error) error {
	if errno, ok := err.(syscall.Errno); ok { //nolint:errorlint // a wrapped errno already has its path
		return &fs.PathError{Op: op, Path: name, Err: errno}
	}
	return err
}

// Stat implements [fsx.FS].
func (d *Disk) Stat(name string) (fs.FileInfo, error) {
	found, err := d.lookup("stat", name)
	if err != nil {
		return nil, err
	}
	return nodeInfo{name: path.Base(name), node: found}, nil
}

// Lstat implements [fsx.FS].
func (d *Disk) Lstat(name string) (fs.FileInfo, error) { return d.Stat(name) }

// ReadFile implements [fsx.FS].
func (d *Disk) ReadFile(name string) ([]byte, error) {
	found, err := d.lookup("read", name)
	if err != nil {
		return nil, err
	}
	if found.isDir {
		return nil, wrapErrno("read", name, syscall.EISDIR)
	}
	return slices.Clone(found.data), nil
}

// Open implements [fsx.FS]. The reader does not see later changes to the file.
func (d *Disk) Open(name string) (io.ReadCloser, error) {
	data, err := d.ReadFile(name)
	if err != nil {
		return nil, err
	}
	contents := io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
	return &reader{SectionReader: contents, disk: d, name: name}, nil
}

// ReadDir implements [fsx.FS].
func (d *Disk) ReadDir(name string) ([]fs.DirEntry, error) {
	found, err := d.lookupDir("readdir", name)
	if err != nil {
		return nil, err
	}

	var list []fs.DirEntry
	for _, base := range slices.Sorted(maps.Keys(found.entries)) {
		list = append(list, fs.FileInfoToDirEntry(nodeInfo{name: base, node: found.entries[base]}))
	}
	return list, nil
}

// Writable implements [fsx.FS].
func (d *Disk) Writable(name string) error {
	_, err := d.ReadDir(name)
	return err
}

// Mkdir implements [fsx.FS].
func (d *Disk) Mkdir(name string, perm fs.FileMode) error {
	return d.modify("mkdir", name, func(parent *node, base string) error {
		isRoot := base == ""
		if isRoot || parent.entries[base] != nil {
			return syscall.EEXIST
		}
		parent.update(entryUpdate{base: newDir(perm)})
		return nil
	})
}

// OpenFile implements [fsx.FS]. Writes always append to the file.
func (d *Disk) OpenFile(name string, flag int, perm fs.FileMode) (fsx.File, error) {
	var target *node
	err := d.modify("open", name, func(parent *node, base string) (err error) {
		target, err = openEntry(parent, base, flag, perm)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &file{disk: d, node: target, name: name}, nil
}

// openEntry returns the file base in parent, after creating or truncating it as flag
// requires. Any error is a bare errno.
func openEntry(parent *node, base string, flag int, perm fs.FileMode) (*node, error) {
	if base == "" {
		return nil, syscall.EISDIR // the root
	}

	target := parent.entries[base]
	if target == nil {
		if flag&os.O_CREATE == 0 {
			return nil, syscall.ENOENT
		}
		target = &node{perm: perm}
		parent.update(entryUpdate{base: target})
		return target, nil
	}

	if target.isDir {
		return nil, syscall.EISDIR
	}
	if flag&os.O_EXCL != 0 {
		return nil, syscall.EEXIST
	}
	if flag&os.O_TRUNC != 0 {
		target.data = nil
	}
	return target, nil
}

// Rename implements [fsx.FS]. Both names must be in the same directory.
func (d *Disk) Rename(from, to string) error {
	return d.rename(from, to, replaceTarget)
}

// RenameNew implements [fsx.FS]. Both names must be in the same directory.
func (d *Disk) RenameNew(from, to string) error {
	return d.rename(from, to, keepTarget)
}

// renameMode determines what a rename does if its target exists.
type renameMode int

const (
	replaceTarget renameMode = iota
	keepTarget               // fail with EEXIST
)

func (d *Disk) rename(from, to string, mode renameMode) error {
	return d.modify("rename", from, func(parent *node, base string) error {
		if err := d.moveEntry(parent, base, to, mode); err != nil {
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
		}
		return nil
	})
}

// moveEntry moves the entry base of parent to the path to. Any error is a bare errno.
func (d *Disk) moveEntry(parent *node, base, to string, mode renameMode) error {
	targetParent, targetBase, err := d.findParent(to)
	if err != nil {
		return err
	}

	source := parent.entries[base]
	target := targetParent.entries[targetBase]
	switch {
	case source == nil:
		return syscall.ENOENT
	case targetParent != parent:
		return syscall.EXDEV
	case target != nil && mode == keepTarget:
		return syscall.EEXIST
	case target != nil && target.isDir && !source.isDir:
		return syscall.EISDIR
	}

	parent.update(entryUpdate{base: nil, targetBase: source})
	return nil
}

// Remove implements [fsx.FS].
func (d *Disk) Remove(name string) error {
	return d.modify("remove", name, func(parent *node, base string) error {
		target := parent.entries[base]
		switch {
		case target == nil:
			return syscall.ENOENT
		case len(target.entries) > 0:
			return syscall.ENOTEMPTY
		}
		parent.update(entryUpdate{base: nil})
		return nil
	})
}

// SyncDir implements [fsx.FS].
func (d *Disk) SyncDir(name string) error {
	found, err := d.lookupDir("sync", name)
	if err != nil {
		return err
	}
	found.syncEntries()
	d.notify("sync", name)
	return nil
}
