package fsx

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Owned is like [OS], but changes the owner of the directories and files that it creates.
type Owned struct {
	OS
	UID, GID int // -1 leaves the ID unchanged
}

var _ FS = Owned{}

// Mkdir implements [FS].
func (o Owned) Mkdir(name string, perm fs.FileMode) error {
	if err := o.OS.Mkdir(name, perm); err != nil {
		return err
	}
	dir, err := o.open(name, os.O_RDONLY|noFollow, 0)
	if err != nil {
		return err
	}
	defer dir.Close()

	// A user who can write to the parent may have swapped in another directory, in order to
	// become its owner. Only an empty directory is safe to hand over.
	if _, err := dir.Readdirnames(1); !errors.Is(err, io.EOF) {
		cause := fmt.Errorf("another process replaced the new directory: %w", fs.ErrExist)
		return &fs.PathError{Op: "mkdir", Path: name, Err: cause}
	}
	return dir.Chown(o.UID, o.GID)
}

// HandOver changes the owner of an existing directory if it is empty, as [Owned.Mkdir] does for a new one.
// name must have no symbolic link as its last element.
func (o Owned) HandOver(name string) error {
	dir, err := o.open(name, os.O_RDONLY|noFollow, 0)
	if err != nil {
		return err
	}
	defer dir.Close()

	// An error must not pass for an empty directory, because a file may have been swapped in.
	names, err := dir.Readdirnames(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !IsNewFileSystem(names) {
		return &fs.PathError{Op: "chown", Path: name, Err: errors.New("the directory is no longer empty")}
	}
	return dir.Chown(o.UID, o.GID)
}

// IsNewFileSystem reports whether a directory with the given entries has only what mkfs creates.
func IsNewFileSystem(names []string) bool {
	return len(names) == 0 || len(names) == 1 && names[0] == "lost+found"
}

// OpenFile implements [FS]. It changes the owner only if flag includes [os.O_EXCL], which
// guarantees that the file is new.
func (o Owned) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	file, err := o.open(name, flag|noFollow, perm)
	if err != nil {
		return nil, err
	}
	if flag&os.O_EXCL != 0 {
		if err := file.Chown(o.UID, o.GID); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return file, nil
}
