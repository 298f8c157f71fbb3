// Package crash is a file system in memory, for tests: its operations fail on demand, and it knows what a power cut may leave behind.
package crash

import (
	"bytes"
	"errors"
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

// Disk is a file system in memory that distinguishes what is there from what is durable. It is a double for tests:
// after each operation States gives every state in which a power cut at that moment may leave the disk.
//
// What it assumes of a disk: an fsynced file keeps its content, an fsynced directory keeps its entries. Everything else is
// kept or lost one by one and in any combination, except that a rename is kept or lost as a whole. Modes are not modelled
// as lost, there are no links, and paths are cleaned.
type Disk struct {
	// After, if set, is called after each operation that changes something.
	After func(Operation)
	// Fault, if set, makes operations fail.
	Fault *Fault

	root   *node
	locked map[string]bool
}

var _ fsx.FS = (*Disk)(nil)

// node is a file or a directory.
type node struct {
	dir  bool
	perm fs.FileMode

	data    []byte // what a reader sees
	durable []byte // what fsync has seen

	entries map[string]*node // what a reader sees
	settled map[string]*node // what the directory's fsync has seen
	pending []change         // what came since, in order
}

// change is one change of a directory's entries, which is kept or lost as a whole; a nil node is a removed name.
type change map[string]*node

// New returns an empty file system.
func New() *Disk { return &Disk{root: newDir(0o755), locked: map[string]bool{}} }

func newDir(perm fs.FileMode) *node {
	return &node{dir: true, perm: perm, entries: map[string]*node{}, settled: map[string]*node{}}
}

func (n *node) apply(c change) {
	applyChange(n.entries, c)
	n.pending = append(n.pending, c)
}

func applyChange(entries map[string]*node, c change) {
	for name, target := range c {
		if target == nil {
			delete(entries, name)
		} else {
			entries[name] = target
		}
	}
}

// Settle makes everything durable, as a disk left alone does in time.
func (c *Disk) Settle() { c.root.settle() }

func (n *node) settle() {
	n.durable = slices.Clone(n.data)
	n.pending = nil
	clear(n.settled)
	for name, child := range n.entries {
		n.settled[name] = child
		child.settle()
	}
}

// find walks to name. The error is an errno.
func (c *Disk) find(name string) (*node, error) {
	at := c.root
	for step := range strings.SplitSeq(strings.Trim(cleaned(name), "/"), "/") {
		if step == "" {
			break
		}
		if !at.dir {
			return nil, syscall.ENOTDIR
		}
		next, ok := at.entries[step]
		if !ok {
			return nil, syscall.ENOENT
		}
		at = next
	}
	return at, nil
}

// parent returns the directory name stands in, and its last element.
func (c *Disk) parent(name string) (*node, string, error) {
	dir, base := path.Split(cleaned(name))
	parent, err := c.find(dir)
	if err == nil && !parent.dir {
		err = syscall.ENOTDIR
	}
	return parent, base, err
}

func cleaned(name string) string {
	if name = filepath.ToSlash(name); strings.HasPrefix(name, "/") {
		return path.Clean(name) // which takes no memory where there is nothing to clean
	}
	return path.Join("/", name)
}

// look finds what name leads to, for an operation that changes nothing.
func (c *Disk) look(op, name string, dir bool) (*node, error) {
	if err := c.Fault.fail(op, name); err != nil {
		return nil, err
	}
	found, err := c.find(name)
	if err == nil && found.dir != dir {
		err = map[bool]syscall.Errno{true: syscall.ENOTDIR, false: syscall.EISDIR}[dir]
	}
	return found, named(op, name, err)
}

// change runs an operation that changes something, and informs After.
func (c *Disk) change(op, name string, do func(parent *node, base string) error) error {
	if err := c.Fault.fail(op, name); err != nil {
		return err
	}
	parent, base, err := c.parent(name)
	if err == nil {
		err = do(parent, base)
	}
	if err == nil {
		c.done(op, name)
	}
	return named(op, name, err)
}

func (c *Disk) done(op, name string) {
	if c.After != nil {
		c.After(Operation{op, name})
	}
}

// named adds to an errno what it is about.
func named(op, name string, err error) error {
	if errno, ok := err.(syscall.Errno); ok { //nolint:errorlint // it is wrapped here
		return &fs.PathError{Op: op, Path: name, Err: errno}
	}
	return err
}

// Stat implements FS.
func (c *Disk) Stat(name string) (fs.FileInfo, error) {
	if err := c.Fault.fail("stat", name); err != nil {
		return nil, err
	}
	found, err := c.find(name)
	if err != nil {
		return nil, named("stat", name, err)
	}
	return nodeInfo{path.Base(name), found}, nil
}

// Lstat implements FS.
func (c *Disk) Lstat(name string) (fs.FileInfo, error) { return c.Stat(name) }

// ReadFile implements FS.
func (c *Disk) ReadFile(name string) ([]byte, error) {
	found, err := c.look("read", name, false)
	if err != nil {
		return nil, err
	}
	return slices.Clone(found.data), nil
}

// Open implements FS. What is read is the content at this moment. Each reading can fail.
func (c *Disk) Open(name string) (io.ReadCloser, error) {
	data, err := c.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return &reader{io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), c, name}, nil
}

// ReadDir implements FS.
func (c *Disk) ReadDir(name string) ([]fs.DirEntry, error) {
	found, err := c.look("readdir", name, true)
	if err != nil {
		return nil, err
	}
	var list []fs.DirEntry
	for _, base := range slices.Sorted(maps.Keys(found.entries)) {
		list = append(list, fs.FileInfoToDirEntry(nodeInfo{base, found.entries[base]}))
	}
	return list, nil
}

// Writable implements FS.
func (c *Disk) Writable(name string) error {
	_, err := c.ReadDir(name)
	return err
}

// Mkdir implements FS.
func (c *Disk) Mkdir(name string, perm fs.FileMode) error {
	return c.change("mkdir", name, func(parent *node, base string) error {
		if base == "" || parent.entries[base] != nil {
			return syscall.EEXIST
		}
		parent.apply(change{base: newDir(perm)})
		return nil
	})
}

// OpenFile implements FS.
func (c *Disk) OpenFile(name string, flag int, perm fs.FileMode) (fsx.File, error) {
	file := &file{fsys: c, name: name}
	err := c.change("open", name, func(parent *node, base string) error {
		file.node = parent.entries[base]
		switch {
		case base == "" || file.node != nil && file.node.dir:
			return syscall.EISDIR
		case file.node == nil && flag&os.O_CREATE == 0:
			return syscall.ENOENT
		case file.node != nil && flag&os.O_EXCL != 0:
			return syscall.EEXIST
		case file.node == nil:
			file.node = &node{perm: perm}
			parent.apply(change{base: file.node})
		}
		if flag&os.O_TRUNC != 0 {
			file.node.data = nil
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return file, nil
}

// Rename implements FS. Old and new name must be in one directory.
func (c *Disk) Rename(from, to string) error { return c.rename(from, to, false) }

// RenameNew implements FS. Old and new name must be in one directory.
func (c *Disk) RenameNew(from, to string) error { return c.rename(from, to, true) }

func (c *Disk) rename(from, to string, free bool) error {
	return c.change("rename", from, func(parent *node, base string) error {
		target, targetBase, err := c.parent(to)
		moved := parent.entries[base]
		switch {
		case err != nil:
		case moved == nil:
			err = syscall.ENOENT
		case target != parent:
			err = syscall.EXDEV
		case free && target.entries[targetBase] != nil:
			err = syscall.EEXIST
		case target.entries[targetBase] != nil && target.entries[targetBase].dir && !moved.dir:
			err = syscall.EISDIR
		}
		if err != nil {
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
		}
		parent.apply(change{base: nil, targetBase: moved})
		return nil
	})
}

// Remove implements FS.
func (c *Disk) Remove(name string) error {
	return c.change("remove", name, func(parent *node, base string) error {
		switch target := parent.entries[base]; {
		case target == nil:
			return syscall.ENOENT
		case len(target.entries) > 0:
			return syscall.ENOTEMPTY
		}
		parent.apply(change{base: nil})
		return nil
	})
}

// SyncDir implements FS.
func (c *Disk) SyncDir(name string) error {
	found, err := c.look("sync", name, true)
	if err != nil {
		return err
	}
	for _, pending := range found.pending {
		applyChange(found.settled, pending)
	}
	found.pending = nil
	c.done("sync", name)
	return nil
}

// LockDir implements FS.
func (c *Disk) LockDir(name string) (io.Closer, error) {
	_, err := c.look("lock", name, true)
	return c.lock(name, err)
}

// LockFile implements FS.
func (c *Disk) LockFile(name string, perm fs.FileMode) (fsx.Draft, error) {
	d := &draft{file: file{fsys: c, name: name, node: &node{perm: perm}}}
	err := c.change("lock", name, func(parent *node, base string) (err error) {
		if d.lock, err = c.lock(name, nil); err != nil {
			return err
		}
		if parent.entries[base] != nil {
			parent.apply(change{base: nil})
		}
		parent.apply(change{base: d.node})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return d, nil
}

// lock notes that a path is locked, unless there was an error.
func (c *Disk) lock(name string, err error) (io.Closer, error) {
	if err == nil && c.locked[cleaned(name)] {
		err = &fsx.LockedError{Path: name}
	}
	if err != nil {
		return nil, err
	}
	c.locked[cleaned(name)] = true
	return closerFunc(func() error {
		delete(c.locked, cleaned(name))
		return nil
	}), nil
}

// LockNode implements FS. Whoever has the lock is a node to all others.
func (c *Disk) LockNode(name string) (io.Closer, error) {
	path := fsx.Join(name, fsx.NodeLockName)
	lock, err := c.lock(path, c.Fault.fail("lock", path))
	if _, held := errors.AsType[*fsx.LockedError](err); held {
		return nil, &fsx.HeldError{Path: name}
	}
	return lock, err
}

type closerFunc func() error

func (c closerFunc) Close() error { return c() }
