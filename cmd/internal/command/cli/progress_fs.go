package cli

import (
	"io"
	"io/fs"
	"sync/atomic"
)

// This file counts the bytes that a command reads, for the progress line.

// count returns a file system that adds the bytes read from fsys to the progress line.
func (p *progress) count(fsys fs.FS) fs.FS {
	if p == nil {
		return fsys
	}
	return countedFS{FS: fsys, progress: p}
}

// countedFS is a file system whose opened files count toward the progress line.
type countedFS struct {
	fs.FS
	progress *progress
}

// Open opens a file, whose reads are counted if it is a regular file.
func (c countedFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}

	// Other files are returned uncounted. That includes a file whose Stat fails, because
	// the caller gets the error when it reads the file.
	readerAt, isReaderAt := f.(io.ReaderAt)
	info, statErr := f.Stat()
	isRegular := statErr == nil && info.Mode().IsRegular()
	if !isReaderAt || !isRegular {
		return f, nil
	}

	return &countedFile{File: f, readerAt: readerAt, progress: c.progress, name: info.Name(), size: info.Size()}, nil
}

// Stat implements [fs.StatFS]. Without it, [fs.Stat] would open the file, which requires
// permission to read it.
func (c countedFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(c.FS, name) }

// ReadFile implements [fs.ReadFileFS]. It is used for small files, which are not counted.
func (c countedFS) ReadFile(name string) ([]byte, error) { return fs.ReadFile(c.FS, name) }

// ReadDir implements [fs.ReadDirFS].
func (c countedFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(c.FS, name) }

// countedFile is a file that adds the bytes read to the progress.
type countedFile struct {
	fs.File
	readerAt io.ReaderAt // the same file as File
	progress *progress

	name string
	size int64        // when the file was opened
	read atomic.Int64 // the number of bytes read from this file
}

// Read implements [io.Reader].
func (f *countedFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.add(n)
	return n, err
}

// ReadAt implements [io.ReaderAt].
func (f *countedFile) ReadAt(b []byte, pos int64) (int, error) {
	n, err := f.readerAt.ReadAt(b, pos)
	f.add(n)
	return n, err
}

// add counts n bytes.
func (f *countedFile) add(n int) {
	f.read.Add(int64(n))
	f.progress.lastFile.Store(f) // first, so that it is set whenever the total is positive
	f.progress.read.Add(int64(n))
}

// percentRead returns how much of the file has been read, from 0 to 100.
func (f *countedFile) percentRead() int64 {
	return min(100*f.read.Load()/max(f.size, 1), 100)
}
