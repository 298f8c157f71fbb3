package fsx

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// setRecordLock locks for the open file, not for the process: closing another descriptor of the file does not undo it,
// and it conflicts with the locks of Java all the same.
const setRecordLock = unix.F_OFD_SETLK

// searchOnly opens a directory to go through it, which needs no right to read it.
const searchOnly = unix.O_PATH

// readLink returns where an entry leads, and to whom the link belongs; "" for what is no link, and magic for a link below /proc.
func readLink(dir int, entry string) (target string, uid int, err error) {
	fd, err := unix.Openat(dir, entry, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", 0, err
	}
	defer unix.Close(fd)
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFLNK {
		return "", 0, err
	}
	var system unix.Statfs_t
	if err := unix.Fstatfs(fd, &system); err == nil && system.Type == unix.PROC_SUPER_MAGIC {
		return magic, 0, nil // nobody can place one: it leads to what a process has open
	}
	text := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(fd, "", text)
	return string(text[:max(n, 0)]), int(stat.Uid), err
}

func renameOnce(fromDir int, from string, toDir int, to string) error {
	return unix.Renameat2(fromDir, from, toDir, to, unix.RENAME_NOREPLACE)
}

// openDirect opens a path without any link on the way in one step, if there is none, and the system can (from Linux 5.6 on).
func openDirect(name string, flag int, perm fs.FileMode) (fd int, ok bool) {
	how := unix.OpenHow{Flags: uint64(flag | unix.O_CLOEXEC), Resolve: unix.RESOLVE_NO_SYMLINKS}
	if flag&os.O_CREATE != 0 {
		how.Mode = uint64(perm.Perm())
	}
	fd, err := unix.Openat2(unix.AT_FDCWD, name, &how)
	return fd, err == nil
}

// worker is a pool of threads that have only the file system permissions of a user. Linux
// keeps these permissions per thread, so the other threads stay root.
type worker struct {
	user User
	jobs chan func()

	mu      sync.Mutex
	threads int
	pending int // the number of jobs that are running or waiting
}

const maxWorkerThreads = 32

var (
	workersMu sync.Mutex
	workers   = map[string]*worker{}
)

func workerFor(u User) (*worker, error) {
	workersMu.Lock()
	defer workersMu.Unlock()
	key := fmt.Sprint(u.UID, u.GID, u.Groups, u.Reason)
	if workers[key] != nil {
		return workers[key], nil
	}
	w := &worker{user: u, jobs: make(chan func())}
	if err := w.startThread(); err != nil {
		return nil, err
	}
	w.threads = 1
	workers[key] = w
	return w, nil
}

func (w *worker) startThread() error {
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: no other work may come here
		err := w.user.become()
		ready <- err
		if err != nil {
			return // which ends the thread
		}
		for job := range w.jobs {
			job()
		}
	}()
	return <-ready
}

// beginJob starts another thread if all are busy, so that concurrent reads do not wait for
// each other. If that fails, the job waits for one of the existing threads.
func (w *worker) beginJob() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.pending++
	if w.pending > w.threads && w.threads < maxWorkerThreads && w.startThread() == nil {
		w.threads++
	}
}

func (w *worker) endJob() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.pending--
}

// become gives the calling thread the file system rights of a user, and takes all that root has.
func (u User) become() error {
	groups := make([]uint32, len(u.Groups)+1)
	for i, gid := range u.Groups {
		groups[i+1] = uint32(gid)
	}
	groups[0] = uint32(u.GID)
	if _, _, errno := unix.RawSyscall(unix.SYS_SETGROUPS, uintptr(len(groups)), uintptr(unsafe.Pointer(&groups[0])), 0); errno != 0 {
		return fmt.Errorf("setgroups: %w", errno)
	}
	// These two say nothing when they fail: asked again, they give what there is.
	_, _ = unix.SetfsgidRetGid(u.GID)
	_, _ = unix.SetfsuidRetUid(u.UID)
	gid, _ := unix.SetfsgidRetGid(-1)
	uid, _ := unix.SetfsuidRetUid(-1)
	if uid != u.UID || gid != u.GID {
		return errors.New("the process is not allowed to change its user ID")
	}
	none := [2]unix.CapUserData{}
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		return fmt.Errorf("capset: %w", err)
	}
	return nil
}

// do does a job with the rights of the worker's user; without a worker, with one's own.
func (w *worker) do(job func() error) error {
	if w == nil {
		return job()
	}
	w.beginJob()
	defer w.endJob()

	done := make(chan error)
	w.jobs <- func() { done <- job() }
	return w.user.denied(<-done)
}

// ChangeTime returns when a file's content, name, owner or permissions last changed. Unlike
// the modification time, programs cannot set it. ok is false if the time is not available.
func ChangeTime(info fs.FileInfo) (_ time.Time, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return time.Time{}, false
	}
	return time.Unix(stat.Ctim.Unix()), true
}
