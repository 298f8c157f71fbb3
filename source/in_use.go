// This file answers the question whether Kafka is using a log directory.

package source

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// LockUnused takes Kafka's lock on a log directory until the result is closed. It fails with a
// [*fsx.HeldError] if a node holds the lock, or if a Kafka process on this machine uses the
// directory. Any other error means that no such process was found, and the lock could not be tested.
//
// The lock alone is not enough. On a node with the broker role it belongs to LogManager, which
// starts after the Raft layer and stops before it, so the metadata log is open without the lock for
// some seconds. Processes are visible only on Linux, and only within kraftctl's PID namespace.
func LockUnused(disk fsx.FS, dir string) (io.Closer, error) {
	// The search comes first, because a starting node fails if it finds its lock taken.
	if process := findProcessUsing(disk, dir); process != nil {
		return nil, &fsx.HeldError{Path: dir, PID: process.pid}
	}

	// Kafka cannot use a missing, failed or read-only disk either.
	lock, err := disk.LockNode(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EROFS) {
		return io.NopCloser(nil), nil
	}
	return lock, err
}

// IsInUse reports whether Kafka is using any of the log directories, as [LockUnused] determines it.
// It keeps no lock. An error means that the answer is unknown.
func IsInUse(disk fsx.FS, dirs ...string) (bool, error) {
	var firstErr error
	for _, dir := range dirs {
		lock, err := LockUnused(disk, dir)
		if _, isHeld := errors.AsType[*fsx.HeldError](err); isHeld {
			return true, nil
		}
		if err == nil {
			err = lock.Close()
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return false, firstErr
}

// findProcessUsing returns a Kafka process that uses the log directory, or nil.
func findProcessUsing(disk fsx.FS, dir string) *Process {
	info, err := disk.Stat(dir)
	if err != nil {
		return nil
	}
	if _, isOnRealDisk := fsx.OwnerOf(info); !isOnRealDisk {
		return nil
	}

	// Any user can start a process that names the directory, and must not be able to block a
	// recovery that way.
	const forWriting = true
	for _, process := range findProcesses() {
		if process.User.CanAccess(info, forWriting) && (process.isConfiguredWith(info) || process.hasLogOpenIn(info)) {
			return process
		}
	}
	return nil
}

// isConfiguredWith reports whether the configuration of the process names the log directory. This
// detects a node that has not opened any file yet.
func (p *Process) isConfiguredWith(dir fs.FileInfo) bool {
	disk, err := fsx.As(p.User)
	if err != nil || !filepath.IsAbs(p.ConfigFile) {
		return false
	}
	file, err := readConfigAs(disk, p, p.localPath(p.ConfigFile))
	if err != nil {
		return false
	}

	settings := config.Check(file.Text, file.Options(release.Newest(), p.Overrides...)).Node
	return slices.ContainsFunc(settings.Directories(), func(name string) bool { return p.refersTo(name, dir) })
}

// hasLogOpenIn reports whether the process has a file of the directory's metadata log open. This
// detects a node whose configuration is unreadable, or was edited after the node started.
func (p *Process) hasLogOpenIn(dir fs.FileInfo) bool {
	descriptorDir := filepath.Join(p.procDir, "fd")
	descriptors, _ := os.ReadDir(descriptorDir) // hidden for other users
	return slices.ContainsFunc(descriptors, func(descriptor fs.DirEntry) bool {
		name, _ := os.Readlink(filepath.Join(descriptorDir, descriptor.Name())) // fails once it is closed
		parent := filepath.Dir(name)
		return filepath.Base(parent) == metalog.PartitionDir && p.refersTo(filepath.Dir(parent), dir)
	})
}

// refersTo reports whether the process reaches file by the path name.
func (p *Process) refersTo(name string, file fs.FileInfo) bool {
	name = resolvePath(p.workingDir, name)
	if !filepath.IsAbs(name) {
		return false // the working directory is unknown
	}
	info, err := os.Stat(p.localPath(name))
	return err == nil && os.SameFile(info, file)
}

// localPath returns kraftctl's path to a file that the process knows by the absolute path name. The
// paths differ if the process runs in a container.
func (p *Process) localPath(name string) string {
	root := filepath.Join(p.procDir, "root")
	if _, err := os.Stat(root); err != nil {
		return name // the link is hidden for other users
	}
	return filepath.Join(root, name)
}
