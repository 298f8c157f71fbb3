package cli

import (
	"io"
	"io/fs"
)

// This file counts the bytes that a command reads, for the progress bar.

// count returns a file system that adds the bytes read from fsys to the progress bar.
func (p *progress) count(fsys fs.FS) fs.FS {
	if p == nil {
		return fsys
	}
	return countedFS{FS: fsys, p: p}
}

// countedFS is a file system whose opened files count toward the progress bar.
type countedFS struct {
	fs.FS
	p *progress
}

// Open opens a file and, if it is a regular file, adds its size to the total.
func (c countedFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	at, ok := f.(io.ReaderAt)
	info, err := f.Stat()
	if err != nil || !ok || !info.Mode().IsRegular() {
		return f, nil //nolint:nilerr // the error recurs when the file is read
	}
	c.p.size.Add(info.Size())
	return countedFile{File: f, at: at, p: c.p}, nil
}

// Stat implements [fs.StatFS], so that it needs no permission to open the file.
func (c countedFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(c.FS, name) }

// ReadFile implements [fs.ReadFileFS]. It is used for small files, which are not counted.
func (c countedFS) ReadFile(name string) ([]byte, error) { return fs.ReadFile(c.FS, name) }

// ReadDir lists a directory.
func (c countedFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(c.FS, name) }

// countedFile is a file that adds the bytes read to the progress.
type countedFile struct {
	fs.File
	at io.ReaderAt
	p  *progress
}

func (f countedFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.p.read.Add(int64(n))
	return n, err
}

// ReadAt implements [io.ReaderAt].
func (f countedFile) ReadAt(b []byte, pos int64) (int, error) {
	n, err := f.at.ReadAt(b, pos)
	f.p.read.Add(int64(n))
	return n, err
}
