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
	return countedFS{FS: fsys, progress: p}
}

// countedFS is a file system whose opened files count toward the progress bar.
type countedFS struct {
	fs.FS
	progress *progress
}

// Open opens a file and, if it is a regular file, adds its size to the total.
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

	c.progress.size.Add(info.Size())
	return countedFile{File: f, readerAt: readerAt, progress: c.progress}, nil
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
}

// Read implements [io.Reader].
func (f countedFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.progress.read.Add(int64(n))
	return n, err
}

// ReadAt implements [io.ReaderAt].
func (f countedFile) ReadAt(b []byte, pos int64) (int, error) {
	n, err := f.readerAt.ReadAt(b, pos)
	f.progress.read.Add(int64(n))
	return n, err
}
