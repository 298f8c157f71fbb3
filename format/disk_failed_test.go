package format

import (
	"io/fs"
	"syscall"
	"testing"
)

// ensure skips its check for data loss when a disk has failed, so an error of this process must not count as one.
func TestResourceLimitIsNotDiskFailure(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.EIO: true, syscall.EMFILE: false, syscall.ENOMEM: false} {
		err := &fs.PathError{Op: "open", Path: "meta.properties", Err: errno}
		if got := diskFailed(err); got != want {
			t.Errorf("diskFailed(%v) = %t, want %t", err, got, want)
		}
	}
}
