//go:build unix

package fsx_test

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// TestMain acts as a running Kafka node if FSX_HOLD names a lock file; see startNode.
func TestMain(m *testing.M) {
	if name := os.Getenv("FSX_HOLD"); name != "" {
		os.Exit(holdLock(name))
	}
	os.Exit(m.Run())
}

// holdLock takes the same lock as Java's FileChannel.tryLock, a POSIX write lock on the whole
// file, and holds it until standard input is closed. It returns an exit code.
func holdLock(name string) int {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o666)
	if err != nil {
		return 1
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
	if err := syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &lock); err != nil {
		return 1
	}
	_, _ = os.Stdout.WriteString("held\n")
	_, _ = io.Copy(io.Discard, os.Stdin)
	return 0
}

// startNode runs holdLock in another process until stop is called.
func startNode(t *testing.T, name string) (pid int, stop func()) {
	t.Helper()
	command := exec.Command(os.Args[0])
	command.Env = append(os.Environ(), "FSX_HOLD="+name)
	input, err := command.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(output).ReadString('\n'); err != nil || line != "held\n" {
		t.Fatalf("the child process printed %q, %v; want %q", line, err, "held\n")
	}
	return command.Process.Pid, sync.OnceFunc(func() {
		_ = input.Close()
		_ = command.Wait()
	})
}

func TestLockNodeSeesARunningNode(t *testing.T) {
	dir := t.TempDir()
	pid, stop := startNode(t, fsx.Join(dir, fsx.NodeLockName))
	defer stop()
	_, err := fsx.OS{}.LockNode(dir)
	var held *fsx.HeldError
	if !errors.As(err, &held) || held.Path != dir || held.PID != pid {
		t.Fatalf("LockNode while process %d holds the lock = %v; want a HeldError with that PID", pid, err)
	}

	stop()
	lock, err := fsx.OS{}.LockNode(dir)
	if err != nil {
		t.Fatalf("LockNode after the node stopped: %v", err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}

func TestLockNodeCreatesNothing(t *testing.T) {
	dir := t.TempDir()
	for _, path := range []string{dir, dir + "/missing"} {
		lock, err := fsx.OS{}.LockNode(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := lock.Close(); err != nil {
			t.Error(err)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir = %v, %v; want an empty directory", entries, err)
	}
}

func TestLockDirExcludesAndLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	lock, err := fsx.OS{}.LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var locked *fsx.LockedError
	if _, err := (fsx.OS{}).LockDir(dir); !errors.As(err, &locked) || locked.Path != dir {
		t.Errorf("a second LockDir: %v; want a LockedError", err)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}

	again, err := fsx.OS{}.LockDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Error(err)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir = %v, %v; want an empty directory", entries, err)
	}
	if _, err := (fsx.OS{}).LockDir(dir + "/missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("LockDir of a missing directory = %v; want ErrNotExist", err)
	}
}

// The lock stays exclusive even if each holder removes the directory and others recreate it.
func TestLockDirHoldsWhileDirectoriesComeAndGo(t *testing.T) {
	dir := t.TempDir() + "/d"
	var holders, acquisitions int
	var mu sync.Mutex
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			for range 200 {
				_ = os.Mkdir(dir, 0o777)
				lock, err := fsx.OS{}.LockDir(dir)
				if err != nil {
					continue
				}
				mu.Lock()
				holders++
				acquisitions++
				if holders > 1 {
					t.Errorf("the lock has %d holders; want 1", holders)
				}
				mu.Unlock()

				// Releasing mu gives a second holder the chance to be counted.
				mu.Lock()
				holders--
				mu.Unlock()
				_ = os.Remove(dir)
				_ = lock.Close()
			}
		})
	}
	group.Wait()
	if acquisitions == 0 {
		t.Error("no goroutine acquired the lock")
	}
}
