package crash

import (
	"bytes"
	"io"
	"io/fs"
	"slices"
)

// file is a file of a [Disk] that is open for writing.
type file struct {
	disk *Disk
	node *node
	name string
}

// Write appends data to the file. A failing write stores half of data, as on a full disk.
func (f *file) Write(data []byte) (int, error) {
	err := f.disk.Fault.inject("write", f.name)
	if err != nil {
		data = data[:len(data)/2]
	}

	// The disks that [Disk.States] returns share memory with this file. Clip forces append
	// to copy the contents, so that those disks are not affected.
	f.node.data = append(slices.Clip(f.node.data), data...)
	f.disk.notify("write", f.name)
	return len(data), err
}

// Sync implements [fsx.File].
func (f *file) Sync() error {
	if err := f.disk.Fault.inject("sync", f.name); err != nil {
		return err
	}
	f.node.syncData()
	f.disk.notify("sync", f.name)
	return nil
}

// Close implements [fsx.File].
func (f *file) Close() error { return f.disk.Fault.inject("close", f.name) }

// draft implements [fsx.Draft]. It is the new, locked file that [Disk.LockFile] returns.
type draft struct {
	file
	lock io.Closer
}

// ReadAt implements [io.ReaderAt]. Each call is an operation that can fail.
func (d *draft) ReadAt(p []byte, offset int64) (int, error) {
	if err := d.disk.Fault.inject("read", d.name); err != nil {
		return 0, err
	}
	return bytes.NewReader(d.node.data).ReadAt(p, offset)
}

// Own implements [fsx.Draft]. It copies only the permissions of original, because a Disk
// does not model owners.
func (d *draft) Own(original fs.FileInfo) error {
	if err := d.disk.Fault.inject("chmod", d.name); err != nil {
		return err
	}
	d.node.perm = original.Mode().Perm()
	d.disk.notify("chmod", d.name)
	return nil
}

// Has implements [fsx.Draft]. It reports whether name currently refers to this file.
func (d *draft) Has(name string) (bool, error) {
	found, err := d.disk.find(name)
	return found == d.node, err
}

// Close releases the lock. It never fails, because closing cannot lose synced data.
func (d *draft) Close() error { return d.lock.Close() }

// reader is a file of a [Disk] that is open for reading.
type reader struct {
	*io.SectionReader
	disk *Disk
	name string
}

// Stat describes the file that currently has the reader's name.
func (r *reader) Stat() (fs.FileInfo, error) { return r.disk.Stat(r.name) }

// Close never fails, because closing cannot affect data that was already read.
func (*reader) Close() error { return nil }

// Read implements [io.Reader]. A failing call reads no data.
func (r *reader) Read(p []byte) (int, error) {
	if err := r.disk.Fault.inject("read", r.name); err != nil {
		return 0, err
	}
	return r.SectionReader.Read(p)
}
