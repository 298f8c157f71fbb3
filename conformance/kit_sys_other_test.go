//go:build conformance && !linux

package conformance

import (
	"syscall"
	"testing"
)

// killOnParentExit returns nil, because it is implemented only for Linux. An aborted run
// may leave servers behind.
func killOnParentExit() *syscall.SysProcAttr { return nil }

// mountSmallDisk skips the test, because it is implemented only for Linux.
func mountSmallDisk(t *testing.T, _ string) {
	t.Helper()
	t.Skip("SKIPPED, NOT PROVEN: this test mounts a file system, which is implemented only for Linux")
}
