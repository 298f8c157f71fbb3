package crash_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// runEveryOperation calls each method of the file system, and stops at the first error.
func runEveryOperation(fsys fsx.FS) error {
	var file fsx.File
	var info fs.FileInfo
	var reader io.ReadCloser
	var lock io.Closer
	var draft fsx.Draft

	steps := []func() error{
		func() error { return fsys.Mkdir("/d", 0o777) },
		func() (err error) {
			file, err = fsys.OpenFile("/d/a", os.O_WRONLY|os.O_CREATE, 0o666)
			return err
		},
		func() error { return errorOf(file.Write([]byte("text"))) },
		func() error { return file.Sync() },
		func() error { return file.Close() },
		func() (err error) {
			info, err = fsys.Stat("/d/a")
			return err
		},
		func() error { return fsys.Rename("/d/a", "/d/c") },
		func() error { return fsys.RenameNew("/d/c", "/d/b") },
		func() error { return fsys.SyncDir("/d") },
		func() error { return errorOf(fsys.Lstat("/d/b")) },
		func() error { return errorOf(fsys.ReadFile("/d/b")) },
		func() error { return errorOf(fsys.ReadDir("/d")) },
		func() error { return fsys.Writable("/d") },
		func() (err error) {
			reader, err = fsys.Open("/d/b")
			return err
		},
		func() error { return errorOf(reader.Read(make([]byte, 4))) },
		func() error { return reader.Close() },
		func() (err error) {
			draft, err = fsys.LockFile("/d/b", 0o666)
			return err
		},
		func() error { return errorOf(draft.Write([]byte("text"))) },
		func() error { return draft.Sync() },
		func() error { return errorOf(draft.ReadAt(make([]byte, 1), 0)) },
		func() error { return draft.Own(info) },
		func() error { return draft.Close() },
		func() (err error) {
			lock, err = fsys.LockDir("/d")
			return err
		},
		func() error { return lock.Close() },
		func() (err error) {
			lock, err = fsys.LockNode("/d")
			return err
		},
		func() error { return lock.Close() },
		func() error { return fsys.Remove("/d/b") },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// errorOf discards the first result of a call.
func errorOf[T any](_ T, err error) error { return err }

func newFaultyDisk(fault *crash.Fault) *crash.Disk {
	disk := crash.New()
	disk.Fault = fault
	return disk
}

func TestEveryOperationCanFail(t *testing.T) {
	const operations = 23 // closing a lock or a reader is not an operation
	clean := &crash.Fault{Errno: syscall.EIO}
	if err := runEveryOperation(newFaultyDisk(clean)); err != nil || len(clean.Trace) != operations {
		t.Fatalf("%d operations, error %v; want %d and none", len(clean.Trace), err, operations)
	}

	for at := 1; at <= operations; at++ {
		for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EACCES, syscall.EROFS} {
			fault := &crash.Fault{Errno: errno, At: at}
			err := runEveryOperation(newFaultyDisk(fault))
			failed, hit := fault.Failed()
			if !hit || !errors.Is(err, errno) || !strings.Contains(err.Error(), failed.Path) {
				t.Errorf("operation %d (%v): error = %v; want %v naming the path", at, failed, err, errno)
			}
		}
	}
}

func TestFailedWriteIsTorn(t *testing.T) {
	disk := newFaultyDisk(&crash.Fault{Errno: syscall.ENOSPC, At: 2})
	file, err := disk.OpenFile("/f", os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		t.Fatal(err)
	}

	if n, err := file.Write([]byte("text")); n != 2 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Write = %d, %v; want half and ENOSPC", n, err)
	}
	if data, err := disk.ReadFile("/f"); err != nil || string(data) != "te" {
		t.Errorf("the file holds %q, %v; want half", data, err)
	}
}

func TestOnlyStuckFaultPersists(t *testing.T) {
	for _, stuck := range []bool{false, true} {
		disk := newFaultyDisk(&crash.Fault{Errno: syscall.EIO, At: 1, Persistent: stuck})
		first := disk.Mkdir("/a", 0o777)
		second := disk.Mkdir("/b", 0o777)
		if first == nil || (second != nil) != stuck {
			t.Errorf("Stuck=%t: errors = %v, then %v; want the second only if stuck", stuck, first, second)
		}
	}
}

func TestStuckFaultLimitedToOneOperation(t *testing.T) {
	disk := newFaultyDisk(&crash.Fault{Errno: syscall.EIO, At: 1, Persistent: true, SameOperationOnly: true})
	if err := disk.SyncDir("/"); err == nil {
		t.Error("the first SyncDir succeeded; want an error")
	}
	if err := disk.Mkdir("/a", 0o777); err != nil {
		t.Errorf("Mkdir = %v; want success", err)
	}
	if err := disk.SyncDir("/"); err == nil {
		t.Error("the second SyncDir succeeded; want an error")
	}
}
