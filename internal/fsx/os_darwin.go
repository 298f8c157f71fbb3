package fsx

import (
	"io/fs"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// setRecordLock locks for the process.
const setRecordLock = syscall.F_SETLK

// searchOnly opens a directory to go through it.
const searchOnly = unix.O_RDONLY

// readLink returns where an entry leads, and to whom the link belongs; "" for what is no link.
func readLink(dir int, entry string) (target string, uid int, err error) {
	var stat unix.Stat_t
	if err := unix.Fstatat(dir, entry, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFLNK {
		return "", 0, err
	}
	text := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(dir, entry, text)
	return string(text[:max(n, 0)]), int(stat.Uid), err
}

func openDirect(string, int, fs.FileMode) (fd int, ok bool) { return -1, false }

func renameOnce(fromDir int, from string, toDir int, to string) error {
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
