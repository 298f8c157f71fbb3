package fsx

import (
	"errors"
	"io/fs"
	"syscall"
)

// MkdirAll creates the directory name with the permissions perm, and any missing parents with
// [fs.ModePerm], both before the umask. It returns the directories that it created, outermost
// first, even on error.
func MkdirAll(fsys FS, name string, perm fs.FileMode) ([]string, error) {
	exists, err := dirExists(fsys, name)
	if err != nil || exists {
		return nil, err
	}

	created, err := MkdirAll(fsys, Parent(name), fs.ModePerm)
	if err != nil {
		return created, err
	}

	if err := fsys.Mkdir(name, perm); err != nil {
		// Another process may have created the directory in the meantime. If the check
		// fails too, the error of Mkdir is the more relevant one.
		if existsNow, _ := dirExists(fsys, name); existsNow {
			return created, nil
		}
		return created, err
	}
	return append(created, name), nil
}

// dirExists reports whether name is a directory. Any other kind of file is an error.
func dirExists(fsys FS, name string) (bool, error) {
	info, err := fsys.Stat(dotIfEmpty(name))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case !info.IsDir():
		return false, &fs.PathError{Op: "mkdir", Path: name, Err: syscall.ENOTDIR}
	}
	return true, nil
}
