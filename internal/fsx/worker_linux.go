package fsx

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// worker is a pool of threads that have only the file system permissions of a user. Linux
// keeps these permissions per thread, so the other threads stay root.
type worker struct {
	user User
	jobs chan func()

	mu      sync.Mutex
	threads int // the number of threads that were started
	pending int // the number of jobs that are running or waiting
}

// maxWorkerThreads limits the threads of one worker.
const maxWorkerThreads = 32

var (
	workersMu sync.Mutex
	workers   = map[string]*worker{} // by all fields of the User
)

// workerFor returns the worker for u, and starts it on first use. Workers are never stopped.
func workerFor(u User) (*worker, error) {
	workersMu.Lock()
	defer workersMu.Unlock()

	key := fmt.Sprint(u.UID, u.GID, u.Groups, u.Reason)
	if existing := workers[key]; existing != nil {
		return existing, nil
	}

	w := &worker{user: u, jobs: make(chan func())}
	if err := w.startThread(); err != nil {
		return nil, err
	}
	w.threads = 1
	workers[key] = w
	return w, nil
}

// startThread adds a thread to the pool, and waits until it has switched to the user.
func (w *worker) startThread() error {
	ready := make(chan error)
	go func() {
		// The thread is never unlocked, so no other goroutine can run with its permissions.
		runtime.LockOSThread()
		err := w.user.applyToThread()
		ready <- err
		if err != nil {
			return // the runtime terminates the locked thread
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
	hasIdleThread := w.pending <= w.threads
	if hasIdleThread || w.threads >= maxWorkerThreads {
		return
	}
	if err := w.startThread(); err == nil {
		w.threads++
	}
}

func (w *worker) endJob() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.pending--
}

// applyToThread gives the calling thread the file system permissions of u, and drops all of
// its capabilities.
func (u User) applyToThread() error {
	if err := u.setThreadGroups(); err != nil {
		return err
	}
	if err := u.setThreadFileIDs(); err != nil {
		return err
	}

	// This step is last, because the others need CAP_SETGID and CAP_SETUID.
	return dropThreadCapabilities()
}

// setThreadGroups replaces the supplementary groups of the calling thread with the groups of u.
func (u User) setThreadGroups() error {
	groups := []uint32{uint32(u.GID)}
	for _, gid := range u.Groups {
		groups = append(groups, uint32(gid))
	}

	// syscall.Setgroups would change all threads of the process.
	_, _, errno := unix.RawSyscall(unix.SYS_SETGROUPS, uintptr(len(groups)), uintptr(unsafe.Pointer(&groups[0])), 0)
	if errno != 0 {
		return fmt.Errorf("setgroups: %w", errno)
	}
	return nil
}

// setThreadFileIDs sets the user and the group as which the calling thread accesses files.
func (u User) setThreadFileIDs() error {
	// setfsgid and setfsuid do not report failure, so the IDs are read back. An invalid ID
	// changes nothing and returns the current one.
	const invalidID = -1
	_, _ = unix.SetfsgidRetGid(u.GID)
	_, _ = unix.SetfsuidRetUid(u.UID)
	gid, _ := unix.SetfsgidRetGid(invalidID)
	uid, _ := unix.SetfsuidRetUid(invalidID)
	if uid != u.UID || gid != u.GID {
		return errors.New("the process is not allowed to change its user ID")
	}
	return nil
}

// dropThreadCapabilities permanently removes all capabilities of the calling thread.
func dropThreadCapabilities() error {
	var noCapabilities [2]unix.CapUserData // version 3 has two words of capabilities
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	if err := unix.Capset(&header, &noCapabilities[0]); err != nil {
		return fmt.Errorf("capset: %w", err)
	}
	return nil
}

// do runs job with the permissions of the worker's user. A nil worker runs it directly.
func (w *worker) do(job func() error) error {
	if w == nil {
		return job()
	}
	w.beginJob()
	defer w.endJob()

	done := make(chan error)
	w.jobs <- func() { done <- job() }
	return w.user.wrapPermissionError(<-done)
}
