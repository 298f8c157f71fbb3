package crash

import (
	"bytes"
	"io"
	"io/fs"
	"slices"
	"time"
)

// file is an open file of a Disk.
type file struct {
	fsys *Disk
	node *node
	name string
}

// Write appends. When it fails, half is written, as on a full disk.
func (f *file) Write(data []byte) (int, error) {
	fault := f.fsys.Fault.fail("write", f.name)
	if fault != nil {
		data = data[:len(data)/2]
	}
	f.node.data = append(slices.Clip(f.node.data), data...)
	f.fsys.done("write", f.name)
	return len(data), fault
}

// Sync implements File.
func (f *file) Sync() error {
	if err := f.fsys.Fault.fail("sync", f.name); err != nil {
		return err
	}
	f.node.durable = slices.Clone(f.node.data)
	f.fsys.done("sync", f.name)
	return nil
}

// Close implements File.
func (f *file) Close() error { return f.fsys.Fault.fail("close", f.name) }

// draft is a file of LockFile.
type draft struct {
	file
	lock io.Closer
}

// ReadAt reads what was written. Each reading can fail.
func (d *draft) ReadAt(into []byte, at int64) (int, error) {
	if err := d.fsys.Fault.fail("read", d.name); err != nil {
		return 0, err
	}
	return bytes.NewReader(d.node.data).ReadAt(into, at)
}

// Own has no owners to change.
func (d *draft) Own(like fs.FileInfo) error {
	if err := d.fsys.Fault.fail("chmod", d.name); err != nil {
		return err
	}
	d.node.perm = like.Mode().Perm()
	d.fsys.done("chmod", d.name)
	return nil
}

func (d *draft) Has(name string) (bool, error) {
	found, err := d.fsys.find(name)
	return found == d.node, err
}

// Close lets go of the file. What was synced is safe, so that closing it never fails.
func (d *draft) Close() error { return d.lock.Close() }

// reader is a file that is open for reading. What was read is not in doubt, so that closing it never fails.
type reader struct {
	*io.SectionReader
	fsys *Disk
	name string
}

func (r *reader) Stat() (fs.FileInfo, error) { return r.fsys.Stat(r.name) }
func (*reader) Close() error                 { return nil }

// Read reads nothing when it fails.
func (r *reader) Read(into []byte) (int, error) {
	if err := r.fsys.Fault.fail("read", r.name); err != nil {
		return 0, err
	}
	return r.SectionReader.Read(into)
}

// nodeInfo describes a node.
type nodeInfo struct {
	name string
	node *node
}

func (i nodeInfo) Name() string       { return i.name }
func (i nodeInfo) Size() int64        { return int64(len(i.node.data)) }
func (i nodeInfo) IsDir() bool        { return i.node.dir }
func (i nodeInfo) ModTime() time.Time { return time.Time{} }
func (i nodeInfo) Sys() any           { return nil }

func (i nodeInfo) Mode() fs.FileMode {
	if i.node.dir {
		return i.node.perm | fs.ModeDir
	}
	return i.node.perm
}
