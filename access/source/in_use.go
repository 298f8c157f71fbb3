// This file answers the question whether Kafka is using a log directory.

package source

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// CheckUnused fails with a [*fsx.HeldError] if a node holds Kafka's lock on a log directory, or if a
// Kafka process on this machine uses the directory. Any other error means that no such process was
// found, and the lock could not be tested.
//
// The lock alone is not enough. On a node with the broker role it belongs to LogManager, which
// starts after the Raft layer and stops before it, so the metadata log is open without the lock for
// some seconds. Processes are visible only on Linux, and only within kraftctl's PID namespace.
func CheckUnused(disk fsx.FS, dir string) error {
	if pid, found := findProcessUsing(disk, dir); found {
		return &fsx.HeldError{Path: dir, PID: pid}
	}
	if err := disk.CheckNodeLock(dir); !isUnusableDisk(err) {
		return err
	}
	return nil
}

// LockUnused is like [CheckUnused], but also takes the lock until the result is closed. A node that
// starts in that time exits.
func LockUnused(disk fsx.FS, dir string) (io.Closer, error) {
	if err := CheckUnused(disk, dir); err != nil {
		return nil, err
	}
	lock, err := disk.LockNode(dir)
	if isUnusableDisk(err) {
		return io.NopCloser(nil), nil
	}
	return lock, err
}

// isUnusableDisk reports whether err is about a missing, failed or read-only disk, which Kafka cannot
// use either.
func isUnusableDisk(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EROFS)
}

// IsInUse reports whether Kafka is using any of the log directories, as [CheckUnused] determines it.
// An error means that the answer is unknown.
func IsInUse(disk fsx.FS, dirs ...string) (bool, error) {
	var firstErr error
	for _, dir := range dirs {
		err := CheckUnused(disk, dir)
		if _, isHeld := errors.AsType[*fsx.HeldError](err); isHeld {
			return true, nil
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return false, firstErr
}

// findProcessUsing returns the ID of a Kafka process that uses the log directory.
func findProcessUsing(disk fsx.FS, dir string) (pid int, found bool) {
	info, err := disk.Stat(dir)
	if err != nil {
		return 0, false
	}
	if _, isOnRealDisk := fsx.OwnerOf(info); !isOnRealDisk {
		return 0, false
	}

	for procDir, args := range commandLines(ProcDir) {
		// Any user can start a process that names the directory, and must not be able to block a
		// recovery that way.
		process := readProcess(procDir, args)
		isConfigured := process != nil && process.User.CanModify(info) && process.isConfiguredWith(info)

		// An argument file or another main class hides that a JVM runs Kafka.
		isJVM, _ := runsJava(procDir) // if the program is hidden, so are its open files
		if isConfigured || isJVM && writesLogIn(procDir, info) {
			pid, _ = strconv.Atoi(filepath.Base(procDir)) // Linux names the directory after the ID
			return pid, true
		}
	}
	return 0, false
}

// isConfiguredWith reports whether the configuration of the process names the log directory. This
// detects a node that has not opened any file yet.
func (p *Process) isConfiguredWith(dir fs.FileInfo) bool {
	disk, err := fsx.As(p.User)
	if err != nil || !filepath.IsAbs(p.ConfigFile) {
		return false
	}
	file, err := readConfigAs(disk, p, localPath(p.procDir, p.ConfigFile))
	if err != nil {
		return false
	}

	settings := file.Check(release.Newest(), p.Overrides...).Node
	return slices.ContainsFunc(settings.Directories(), func(name string) bool {
		return refersTo(p.procDir, resolvePath(p.workingDir, name), dir)
	})
}

// writesLogIn reports whether a process has a segment of the directory's metadata log open for
// writing. This detects a node whose configuration is unknown, or was edited after the node started.
func writesLogIn(procDir string, dir fs.FileInfo) bool {
	descriptorDir := filepath.Join(procDir, "fd")
	descriptors, _ := fsx.OS{}.ReadDir(descriptorDir) // hidden for other users
	for _, descriptor := range descriptors {
		link := filepath.Join(descriptorDir, descriptor.Name())
		name, _ := os.Readlink(link) // fails once it is closed
		parent := filepath.Dir(name)
		if filepath.Base(parent) != metalog.PartitionDir || filepath.Ext(name) != ".log" {
			continue
		}

		// The permissions of the link show how the file was opened.
		const writeBit = 0o200
		info, err := os.Lstat(link)
		if err == nil && info.Mode()&writeBit != 0 && refersTo(procDir, filepath.Dir(parent), dir) {
			return true
		}
	}
	return false
}

// refersTo reports whether a process reaches file by the path name.
func refersTo(procDir, name string, file fs.FileInfo) bool {
	if !filepath.IsAbs(name) {
		return false // the working directory is unknown
	}
	info, err := os.Stat(localPath(procDir, name))
	return err == nil && os.SameFile(info, file)
}

// localPath returns kraftctl's path to a file that the process knows by the absolute path name. The
// paths differ if the process runs in a container.
func localPath(procDir, name string) string {
	root := filepath.Join(procDir, "root")
	if _, err := os.Stat(root); err != nil {
		return name // the link is hidden for other users
	}
	return filepath.Join(root, name)
}
