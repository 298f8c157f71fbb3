package format

import (
	"io/fs"
	"syscall"
	"testing"
)

// TestResourceLimitIsNotDiskFailure verifies that a resource limit of this process does not
// count as a disk failure, for which the ensure command would skip its check for data loss.
func TestResourceLimitIsNotDiskFailure(t *testing.T) {
	tests := []struct {
		errno syscall.Errno
		want  bool
	}{
		{errno: syscall.EIO, want: true},
		{errno: syscall.EMFILE, want: false},
		{errno: syscall.ENOMEM, want: false},
	}
	for _, test := range tests {
		err := &fs.PathError{Op: "open", Path: "meta.properties", Err: test.errno}
		if got := isDiskFailure(err); got != test.want {
			t.Errorf("isDiskFailure(%v) = %t, want %t", err, got, test.want)
		}
	}
}
