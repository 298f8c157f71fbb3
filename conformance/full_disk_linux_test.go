//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// TestDoctorFullDisk fills a broker's disk to 98%.
func TestDoctorFullDisk(t *testing.T) {
	const diskBytes = 64 << 20

	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	mountPrivateDisk(t, n.logDir, "size=64m")
	n.set("log.initial.task.delay.ms", "500")
	n.set("log.retention.check.interval.ms", "500")
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)

	createTopicOn(t, n, "large", map[string]string{"segment.bytes": "1048576", "file.delete.delay.ms": "0"})
	produceRandom(t, n, "large", 40<<20)
	var disk syscall.Statfs_t
	if err := syscall.Statfs(n.logDir, &disk); err != nil {
		t.Fatal(err)
	}
	filler := make([]byte, int64(disk.Bavail)*int64(disk.Bsize)-diskBytes/50) //nolint:unconvert // 32-bit systems
	if err := os.WriteFile(filepath.Join(n.logDir, "filler"), filler, 0o644); err != nil {
		t.Fatal(err)
	}

	diagnoseAndFix(t, []*node{n}, "disk-full: the disk of broker 1 is 98% full")
}

// mountPrivateDisk mounts a tmpfs that only the calling goroutine and the processes that it
// starts can see. It skips the test if that is not permitted.
func mountPrivateDisk(t *testing.T, dir, options string) {
	t.Helper()
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}

	// The thread is never unlocked, so it ends with the test, and its namespace with it.
	runtime.LockOSThread()
	err := syscall.Unshare(syscall.CLONE_NEWNS)
	if err == nil {
		err = syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, "")
	}
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, options)
	}
	if err != nil {
		printBanner("SKIPPED %s: cannot mount a tmpfs in a private mount namespace: %v", t.Name(), err)
		t.Skip("mounting requires CAP_SYS_ADMIN")
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}
