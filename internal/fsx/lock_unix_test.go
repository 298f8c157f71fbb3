//go:build unix

package fsx_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

const (
	// holdLockEnv is the variable that names the file that a child process locks.
	holdLockEnv = "FSX_HOLD"

	// lockHeldMessage is what the child prints once it has the lock.
	lockHeldMessage = "held\n"
)

// TestMain acts as a running Kafka node if holdLockEnv names a lock file; see startNode.
func TestMain(m *testing.M) {
	if name := os.Getenv(holdLockEnv); name != "" {
		if err := holdLock(name); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// holdLock takes the same lock as Java's FileChannel.tryLock, a POSIX write lock on the whole
// file, and holds it until standard input is closed.
func holdLock(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer file.Close()

	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	if err := syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &lock); err != nil {
		return err
	}
	fmt.Print(lockHeldMessage)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// startNode runs holdLock in another process until stop is called.
func startNode(t *testing.T, name string) (pid int, stop func()) {
	t.Helper()
	command := exec.Command(os.Args[0])
	command.Env = append(os.Environ(), holdLockEnv+"="+name)
	input, err := command.StdinPipe()
	must(t, err)
	output, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())

	if line, err := bufio.NewReader(output).ReadString('\n'); err != nil || line != lockHeldMessage {
		t.Fatalf("the child process printed %q, %v; want %q", line, err, lockHeldMessage)
	}
	return command.Process.Pid, sync.OnceFunc(func() {
		// The lock is released however the child exits.
		_ = input.Close()
		_ = command.Wait()
	})
}

func checkEmptyDir(t *testing.T, dir string) {
	t.Helper()
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir(%s) = %v, %v; want an empty directory", dir, entries, err)
	}
}

func TestLockNodeDetectsARunningNode(t *testing.T) {
	dir := t.TempDir()
	pid, stop := startNode(t, fsx.Join(dir, fsx.NodeLockName))
	defer stop()

	_, err := fsx.OS{}.LockNode(dir)
	held, ok := errors.AsType[*fsx.HeldError](err)
	if !ok {
		t.Fatalf("LockNode while the node is running = %v; want a HeldError", err)
	}
	if want := (fsx.HeldError{Path: dir, PID: pid}); *held != want {
		t.Errorf("LockNode while the node is running = %+v; want %+v", *held, want)
	}
	if tested, _ := errors.AsType[*fsx.HeldError](fsx.OS{}.CheckNodeLock(dir)); tested == nil || *tested != *held {
		t.Errorf("CheckNodeLock while the node is running = %+v; want %+v", tested, held)
	}

	stop()
	must(t, fsx.OS{}.CheckNodeLock(dir))
	lock, err := fsx.OS{}.LockNode(dir)
	if err != nil {
		t.Fatalf("LockNode after the node stopped = %v; want nil", err)
	}
	must(t, lock.Close())
}

func TestLockNodeCreatesNothing(t *testing.T) {
	dir := t.TempDir()
	for _, path := range []string{dir, dir + "/missing"} {
		lock, err := fsx.OS{}.LockNode(path)
		if err != nil {
			t.Fatalf("LockNode(%s) = %v; want nil", path, err)
		}
		must(t, lock.Close())
		must(t, fsx.OS{}.CheckNodeLock(path))
	}
	checkEmptyDir(t, dir)
}

func TestLockDirIsExclusiveAndCreatesNothing(t *testing.T) {
	dir := t.TempDir()
	first, err := fsx.OS{}.LockDir(dir)
	must(t, err)

	_, err = fsx.OS{}.LockDir(dir)
	if locked, ok := errors.AsType[*fsx.LockedError](err); !ok || locked.Path != dir {
		t.Errorf("second LockDir(%s) = %v; want a LockedError for that path", dir, err)
	}

	must(t, first.Close())
	second, err := fsx.OS{}.LockDir(dir)
	if err != nil {
		t.Fatalf("LockDir(%s) after Close = %v; want nil", dir, err)
	}
	must(t, second.Close())
	checkEmptyDir(t, dir)
}

func TestLockDirOfMissingDirectory(t *testing.T) {
	dir := t.TempDir() + "/missing"
	if _, err := (fsx.OS{}).LockDir(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("LockDir(%s) = %v; want ErrNotExist", dir, err)
	}
}

// The lock stays exclusive even if each holder removes the directory and others recreate it.
func TestLockDirIsExclusiveWhileTheDirectoryIsRecreated(t *testing.T) {
	const (
		goroutines = 8
		attempts   = 200
	)
	dir := t.TempDir() + "/d"

	var holders, acquisitions atomic.Int32
	tryLock := func() {
		_ = os.Mkdir(dir, 0o777) // fails if another goroutine was first
		lock, err := fsx.OS{}.LockDir(dir)
		if err != nil {
			return // another goroutine has locked or removed the directory
		}
		defer lock.Close()

		acquisitions.Add(1)
		if n := holders.Add(1); n > 1 {
			t.Errorf("the lock has %d holders; want 1", n)
		}
		runtime.Gosched() // give a second holder the chance to be counted
		holders.Add(-1)
		_ = os.Remove(dir) // serves only to provoke the race
	}

	var group sync.WaitGroup
	for range goroutines {
		group.Go(func() {
			for range attempts {
				tryLock()
			}
		})
	}
	group.Wait()
	if acquisitions.Load() == 0 {
		t.Error("no goroutine acquired the lock; want at least one")
	}
}

// A child process has a copy of every descriptor between fork and exec. The copy must not keep
// a lock that the parent has closed.
func TestCloseUnlocksDespiteACopyOfTheDescriptor(t *testing.T) {
	for _, test := range []struct {
		name string
		lock func(dir string) (io.Closer, error)
	}{
		{"LockDir", fsx.OS{}.LockDir},
		{"LockNode", fsx.OS{}.LockNode},
		{"LockFile", func(dir string) (io.Closer, error) { return fsx.OS{}.LockFile(dir+"/draft", 0o600) }},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.WriteFile(fsx.Join(dir, fsx.NodeLockName), nil, 0o600))
			first, err := test.lock(dir)
			must(t, err)

			file, ok := first.(interface{ Fd() uintptr })
			if !ok {
				t.Fatalf("%s(%s) returned a %T; want an open file", test.name, dir, first)
			}
			duplicate, err := syscall.Dup(int(file.Fd()))
			must(t, err)
			defer syscall.Close(duplicate)
			must(t, first.Close())

			second, err := test.lock(dir)
			if err != nil {
				t.Fatalf("%s(%s) after Close = %v; want nil", test.name, dir, err)
			}
			must(t, second.Close())
		})
	}
}
