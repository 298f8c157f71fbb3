//go:build conformance && linux

package conformance

import (
	"os"
	"syscall"
	"testing"
)

// killOnParentExit returns attributes that make the kernel kill a child process when the
// test process exits, so that an aborted run leaves no servers behind. The signal also comes if
// only the thread that started the child ends, so no test may leave a thread locked.
func killOnParentExit() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}

// mountSmallDisk mounts a 64 MiB file system at dir, which a test can fill up. It skips
// the test if mounting is not possible.
func mountSmallDisk(t *testing.T, dir string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("SKIPPED, NOT PROVEN: no file system can be mounted here: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
}
