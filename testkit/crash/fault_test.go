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
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// runEveryOperation calls each method of the file system, and stops at the first error.
func runEveryOperation(fsys fsx.FS) error {
	if err := createFile(fsys); err != nil {
		return err
	}
	info, err := fsys.Stat("/d/a")
	if err != nil {
		return err
	}
	return runSteps(
		func() error { return fsys.Rename("/d/a", "/d/c") },
		func() error { return fsys.RenameNew("/d/c", "/d/b") },
		func() error { return fsys.SyncDir("/d") },
		func() error { return errorOf(fsys.Lstat("/d/b")) },
		func() error { return errorOf(fsys.ReadFile("/d/b")) },
		func() error { return errorOf(fsys.ReadDir("/d")) },
		func() error { return fsys.Writable("/d") },
		func() error { return openAndRead(fsys, "/d/b") },
		func() error { return lockAndWrite(fsys, "/d/b", info) },
		func() error { return release(fsys.LockDir("/d")) },
		func() error { return release(fsys.LockNode("/d")) },
		func() error { return fsys.Remove("/d/b") },
	)
}

// createFile creates the directory /d, and writes and syncs the file /d/a.
func createFile(fsys fsx.FS) error {
	if err := fsys.Mkdir("/d", 0o777); err != nil {
		return err
	}
	file, err := fsys.OpenFile("/d/a", os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	if _, err := file.Write([]byte("text")); err != nil {
		return err
	}
	return runSteps(file.Sync, file.Close)
}

func openAndRead(fsys fsx.FS, name string) error {
	reader, err := fsys.Open(name)
	if err != nil {
		return err
	}
	if _, err := reader.Read(make([]byte, len("text"))); err != nil {
		return err
	}
	return reader.Close()
}

// lockAndWrite replaces a file with a locked one that has the permissions of original.
func lockAndWrite(fsys fsx.FS, name string, original fs.FileInfo) error {
	draft, err := fsys.LockFile(name, 0o666)
	if err != nil {
		return err
	}
	return runSteps(
		func() error { return errorOf(draft.Write([]byte("text"))) },
		draft.Sync,
		func() error { return errorOf(draft.ReadAt(make([]byte, 1), 0)) },
		func() error { return draft.Own(original) },
		draft.Close,
	)
}

// release takes the results of a locking method, and releases the lock if it was acquired.
func release(lock io.Closer, err error) error {
	if err != nil {
		return err
	}
	return lock.Close()
}

// runSteps calls the steps in order, and stops at the first error.
func runSteps(steps ...func() error) error {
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
	// A fault without At only records the operations.
	recorder := &crash.Fault{Errno: syscall.EIO}
	if err := runEveryOperation(newFaultyDisk(recorder)); err != nil {
		t.Fatalf("without a fault: error = %v; want success", err)
	}
	const operations = 23 // closing a lock or a reader is not an operation
	if got := len(recorder.Trace); got != operations {
		t.Fatalf("recorded %d operations; want %d", got, operations)
	}

	errnos := []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EACCES, syscall.EROFS}
	for at := 1; at <= operations; at++ {
		for _, errno := range errnos {
			fault := &crash.Fault{Errno: errno, At: at}
			err := runEveryOperation(newFaultyDisk(fault))

			failed, ok := fault.Failed()
			switch {
			case !ok:
				t.Errorf("operation %d did not fail; want %v", at, errno)
			case !errors.Is(err, errno):
				t.Errorf("operation %d (%v): error = %v; want %v", at, failed, err, errno)
			case !strings.Contains(err.Error(), failed.Path):
				t.Errorf("operation %d (%v): error = %v; want it to name the path", at, failed, err)
			}
		}
	}
}

func TestFailedWriteIsTorn(t *testing.T) {
	// Operation 1 opens the file, and operation 2 is the write.
	disk := newFaultyDisk(&crash.Fault{Errno: syscall.ENOSPC, At: 2})
	file, err := disk.OpenFile("/f", os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		t.Fatal(err)
	}

	if n, err := file.Write([]byte("text")); n != 2 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Write = %d, %v; want 2, ENOSPC", n, err)
	}
	if data, err := disk.ReadFile("/f"); err != nil || string(data) != "te" {
		t.Errorf("ReadFile = %q, %v; want %q, nil", data, err, "te")
	}
}

func TestOnlyPersistentFaultRepeats(t *testing.T) {
	for _, persistent := range []bool{false, true} {
		disk := newFaultyDisk(&crash.Fault{Errno: syscall.EIO, At: 1, Persistent: persistent})
		if err := disk.Mkdir("/a", 0o777); err == nil {
			t.Errorf("Persistent=%t: the first Mkdir succeeded; want an error", persistent)
		}
		if err := disk.Mkdir("/b", 0o777); (err != nil) != persistent {
			t.Errorf("Persistent=%t: the second Mkdir = %v; want an error only if Persistent", persistent, err)
		}
	}
}

func TestPersistentFaultLimitedToOneOperation(t *testing.T) {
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
