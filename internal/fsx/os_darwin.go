package fsx

import (
	"io/fs"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// setRecordLock is the fcntl command for a record lock, which belongs to the process.
const setRecordLock = syscall.F_SETLK

// searchOnly is the flag for opening a directory only to resolve names in it.
const searchOnly = unix.O_RDONLY

// readLink examines entry in the directory dir, which may be a symbolic link.
func readLink(dir int, entry string) (linkInfo, error) {
	var stat unix.Stat_t
	if err := unix.Fstatat(dir, entry, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return linkInfo{}, err
	}
	if stat.Mode&unix.S_IFMT != unix.S_IFLNK {
		return linkInfo{kind: notLink}, nil
	}

	buffer := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(dir, entry, buffer)
	if err != nil {
		return linkInfo{}, err
	}
	return newLinkInfo(string(buffer[:n]), int(stat.Uid)), nil
}

// openDirect always reports false, because macOS has no openat2(2).
func openDirect(string, int, fs.FileMode) (fd int, ok bool) { return -1, false }

// renameNoReplace is like renameat(2), but fails if the target exists.
func renameNoReplace(fromDir int, from string, toDir int, to string) error {
	return unix.RenameatxNp(fromDir, from, toDir, to, unix.RENAME_EXCL)
}

// ChangeTime returns when a file's content, name, owner or permissions last changed. Unlike
// the modification time, programs cannot set it. ok is false if the time is not available.
func ChangeTime(info fs.FileInfo) (_ time.Time, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return time.Time{}, false
	}
	return time.Unix(stat.Ctimespec.Unix()), true
}
