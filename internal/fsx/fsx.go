package fsx

import (
	"fmt"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// Reader is a read-only file system. The notes on errors and paths in [FS] apply.
type Reader interface {
	// Stat describes a file, following symbolic links.
	Stat(name string) (fs.FileInfo, error)

	// ReadFile returns the content of a small file.
	ReadFile(name string) ([]byte, error)

	// Open opens a file for reading.
	Open(name string) (io.ReadCloser, error)

	// ReadDir returns the entries of a directory, sorted by name.
	ReadDir(name string) ([]fs.DirEntry, error)
}

// FS is a writable file system.
//
// As in package os, an error is a [*fs.PathError] or an [*os.LinkError] that wraps an errno
// and contains the paths that the caller passed. Paths are not cleaned, because x/../d does
// not exist if x is missing.
type FS interface {
	Reader

	// Lstat describes a file without following a final symbolic link.
	Lstat(name string) (fs.FileInfo, error)

	// Writable returns nil if the permissions allow creating files in the directory name.
	// It does not write anything.
	Writable(name string) error

	// Mkdir creates a directory.
	Mkdir(name string, perm fs.FileMode) error

	// OpenFile is like [os.OpenFile] for writing, but does not follow a final symbolic link.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)

	// Rename moves a file within a file system, replacing any existing file.
	Rename(from, to string) error

	// RenameNew is like Rename, but fails with [fs.ErrExist] if the target exists. The check
	// is atomic, except on some network and FUSE file systems, where a target that is created
	// concurrently may be replaced.
	RenameNew(from, to string) error

	// Remove removes a file or an empty directory.
	Remove(name string) error

	// SyncDir makes the entries of a directory durable. It does nothing on Windows.
	SyncDir(name string) error

	// LockDir locks a directory until the result is closed, without creating a file. It fails
	// immediately with a [*LockedError] if the directory is already locked.
	LockDir(name string) (io.Closer, error)

	// LockFile creates an empty file and locks it until the result is closed, even if the file
	// is renamed. It replaces a file that a crashed process of the same user has left behind.
	// It fails immediately with a [*LockedError] if the file is locked, and with [fs.ErrExist]
	// for anything else at name, such as a link or another user's file.
	LockFile(name string, perm fs.FileMode) (Draft, error)

	// LockNode takes the lock that a running Kafka node holds in the log directory name. It
	// fails with a [*HeldError] if a node is running. If the lock file does not exist, it
	// succeeds without creating or locking anything.
	LockNode(name string) (io.Closer, error)

	// CheckNodeLock fails like LockNode, but only tests the lock, because a node that starts
	// while the lock is taken exits. Where a lock cannot be tested, it is taken and released.
	CheckNodeLock(name string) error
}

// File is a file that is open for writing.
type File interface {
	io.WriteCloser
	Sync() error
}

// Draft is a new, locked file. Its methods use the descriptor, because any user who can write
// to the directory can make the name refer to another file.
type Draft interface {
	File
	io.ReaderAt

	// Own gives the file the owner, group and permissions of like.
	Own(like fs.FileInfo) error

	// Has reports whether name refers to this file.
	Has(name string) (bool, error)
}

// NodeLockName is the file in a log directory that a running Kafka node keeps locked
// (kafka.log.LogManager.LockFileName).
const NodeLockName = ".lock"

// LockedError reports that another kraftctl process has locked a directory or file.
type LockedError struct{ Path string }

func (e *LockedError) Error() string {
	return fmt.Sprintf("%s is locked by another kraftctl process; nothing was changed there. Try again when that "+
		"process has finished", e.Path)
}

// As classifies the error as a conflict; see [fault.As].
func (e *LockedError) As(target any) bool { return fault.As(target, fault.Conflict, e, "") }

// HeldError reports that a running Kafka node is using a log directory.
type HeldError struct {
	Path string
	PID  int // the node's process ID, or 0 if it is unknown
}

func (e *HeldError) Error() string {
	holder := "a running Kafka node"
	if e.PID > 0 {
		holder = fmt.Sprintf("a running Kafka node (process %d)", e.PID)
	}
	return fmt.Sprintf("%s is locked by %s; stop the node first", e.Path, holder)
}

// As classifies the error as a conflict; see [fault.As].
func (e *HeldError) As(target any) bool { return fault.As(target, fault.Conflict, e, "") }
