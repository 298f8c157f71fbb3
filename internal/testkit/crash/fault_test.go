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

// everything runs each operation once and stops at the first error.
func everything(fsys fsx.FS) error {
	var file fsx.File
	var info fs.FileInfo
	var reader io.ReadCloser
	var lock io.Closer
	var draft fsx.Draft
	steps := []func() error{
		func() error { return fsys.Mkdir("/d", 0o777) },
		func() (err error) { file, err = fsys.OpenFile("/d/a", os.O_WRONLY|os.O_CREATE, 0o666); return err },
		func() error { _, err := file.Write([]byte("text")); return err },
		func() error { return file.Sync() },
		func() error { return file.Close() },
		func() (err error) { info, err = fsys.Stat("/d/a"); return err },
		func() error { return fsys.Rename("/d/a", "/d/c") },
		func() error { return fsys.RenameNew("/d/c", "/d/b") },
		func() error { return fsys.SyncDir("/d") },
		func() error { _, err := fsys.Lstat("/d/b"); return err },
		func() error { _, err := fsys.ReadFile("/d/b"); return err },
		func() error { _, err := fsys.ReadDir("/d"); return err },
		func() error { return fsys.Writable("/d") },
		func() (err error) { reader, err = fsys.Open("/d/b"); return err },
		func() error { _, err := reader.Read(make([]byte, 4)); return err },
		func() error { return reader.Close() },
		func() (err error) { draft, err = fsys.LockFile("/d/b", 0o666); return err },
		func() error { _, err := draft.Write([]byte("text")); return err },
		func() error { return draft.Sync() },
		func() error { _, err := draft.ReadAt(make([]byte, 1), 0); return err },
		func() error { return draft.Own(info) },
		func() error { return draft.Close() },
		func() (err error) { lock, err = fsys.LockDir("/d"); return err },
		func() error { return lock.Close() },
		func() (err error) { lock, err = fsys.LockNode("/d"); return err },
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

// faulty is an empty file system with a fault.
func faulty(fault *crash.Fault) *crash.Disk {
	disk := crash.New()
	disk.Fault = fault
	return disk
}

func TestEveryOperationCanFail(t *testing.T) {
	const operations = 23 // releasing a lock is none
	clean := &crash.Fault{Errno: syscall.EIO}
	if err := everything(faulty(clean)); err != nil || len(clean.Trace) != operations {
		t.Fatalf("%d operations, error %v; want %d and none", len(clean.Trace), err, operations)
	}
	for at := 1; at <= operations; at++ {
		for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EACCES, syscall.EROFS} {
			fault := &crash.Fault{Errno: errno, At: at}
			err := everything(faulty(fault))
			failed, hit := fault.Failed()
			if !hit || !errors.Is(err, errno) || !strings.Contains(err.Error(), failed.Path) {
				t.Errorf("operation %d (%v): error = %v; want %v naming the path", at, failed, err, errno)
			}
		}
	}
}

func TestAFailedWriteIsTorn(t *testing.T) {
	disk := faulty(&crash.Fault{Errno: syscall.ENOSPC, At: 2})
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

func TestAFaultPassesOrStays(t *testing.T) {
	for _, stuck := range []bool{false, true} {
		disk := faulty(&crash.Fault{Errno: syscall.EIO, At: 1, Stuck: stuck})
		first, second := disk.Mkdir("/a", 0o777), disk.Mkdir("/b", 0o777)
		if first == nil || (second != nil) != stuck {
			t.Errorf("stuck %v: %v, then %v", stuck, first, second)
		}
	}
}

func TestAStuckFaultMayBeOfOneKind(t *testing.T) {
	disk := faulty(&crash.Fault{Errno: syscall.EIO, At: 1, Stuck: true, Alike: true})
	if disk.SyncDir("/") == nil || disk.Mkdir("/a", 0o777) != nil || disk.SyncDir("/") == nil {
		t.Errorf("not syncs alone failed: %v", disk.Fault.Trace)
	}
}
