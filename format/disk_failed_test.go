package format

import (
	"io/fs"
	"syscall"
	"testing"
)

// The ensure command skips its check for data loss when a disk has failed, so a resource
// limit of this process must not count as a disk failure.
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
