//go:build unix

package fsx

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// OwnerOf returns the user ID of a file's owner. ok is false if info does not have one.
func OwnerOf(info fs.FileInfo) (uid int, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, false
	}
	return int(stat.Uid), true
}

// GroupOf returns the ID of a file's group, or -1 if info does not have one.
func GroupOf(info fs.FileInfo) int {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(stat.Gid)
	}
	return -1
}

// Space returns the bytes that are available to unprivileged users on the file system that
// contains dir, and the total size of that file system.
func Space(dir string) (free, total uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, 0, err
	}
	blockSize := uint64(stat.Bsize) //nolint:unconvert // its type differs between systems
	return stat.Bavail * blockSize, stat.Blocks * blockSize, nil
}

// hasACL reports whether an open file has a POSIX access control list.
func hasACL(file *os.File) bool {
	_, err := unix.Fgetxattr(int(file.Fd()), "system.posix_acl_access", nil)
	return err == nil
}
