package fsx

import (
	"errors"
	"io/fs"
)

// Dir returns the tree below root as an [fs.FS]. Its files implement [io.ReaderAt].
func Dir(fsys FS, root string) fs.FS { return dirFS{fsys: fsys, root: root} }

// dirFS adapts a directory of an [FS] to the interfaces of package io/fs.
type dirFS struct {
	fsys FS
	root string
}

var (
	_ fs.ReadDirFS  = dirFS{}
	_ fs.StatFS     = dirFS{}
	_ fs.ReadFileFS = dirFS{}
)

// inRoot calls operation with the path of name below root. As with [os.DirFS], an error has
// the relative name.
func inRoot[T any](root, name string, operation func(string) (T, error)) (T, error) {
	fullPath := root
	if name != "." {
		fullPath = Join(root, name)
	}
	result, err := operation(fullPath)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = &fs.PathError{Op: pathErr.Op, Path: name, Err: pathErr.Err}
	}
	return result, err
}

// Stat implements fs.StatFS.
func (d dirFS) Stat(name string) (fs.FileInfo, error) { return inRoot(d.root, name, d.fsys.Stat) }

// ReadFile implements fs.ReadFileFS.
func (d dirFS) ReadFile(name string) ([]byte, error) { return inRoot(d.root, name, d.fsys.ReadFile) }

// ReadDir implements fs.ReadDirFS.
func (d dirFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return inRoot(d.root, name, d.fsys.ReadDir)
}

// Open implements fs.FS.
func (d dirFS) Open(name string) (fs.File, error) {
	file, err := inRoot(d.root, name, d.fsys.Open)
	if err != nil {
		return nil, err
	}
	return file.(fs.File), nil // the Open method of every FS returns an fs.File
}
