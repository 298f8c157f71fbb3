package crash_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// stateLimit is high enough that the tests see every state instead of a sample.
const stateLimit = 10_000

// seed selects a sample of states. Its value is arbitrary.
const seed = 7

// Values for the syncFile parameter of writeFile.
const (
	synced   = true
	unsynced = false
)

// writeFile creates or replaces a file. It never syncs the directory.
func writeFile(t *testing.T, fsys fsx.FS, name, text string, syncFile bool) {
	t.Helper()
	file, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		t.Fatal(err)
	}

	if _, err := file.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if syncFile {
		if err := file.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
}

// missing stands for a file that does not exist in the arguments of checkStates.
const missing = "-"

// checkStates checks the distinct contents that a file can have after a power failure.
// want must be sorted.
func checkStates(t *testing.T, disk *crash.Disk, name string, want ...string) {
	t.Helper()
	var got []string
	for state := range disk.States(stateLimit, seed) {
		text := missing
		if data, err := state.ReadFile(name); err == nil {
			text = string(data)
		}
		got = append(got, text)
	}
	slices.Sort(got)
	got = slices.Compact(got)

	if !slices.Equal(got, want) {
		t.Errorf("possible contents of %s = %q; want %q", name, got, want)
	}
}

func syncDir(t *testing.T, disk *crash.Disk, name string) {
	t.Helper()
	if err := disk.SyncDir(name); err != nil {
		t.Fatal(err)
	}
}

func TestStatesOfAFile(t *testing.T) {
	tests := []struct {
		name              string
		syncFile, syncDir bool
		want              []string
	}{
		{name: "nothing synced", syncFile: false, syncDir: false, want: []string{"", missing, "ab", "abcd"}},
		{name: "file synced", syncFile: true, syncDir: false, want: []string{missing, "abcd"}},
		{name: "directory synced", syncFile: false, syncDir: true, want: []string{"", "ab", "abcd"}},
		{name: "both synced", syncFile: true, syncDir: true, want: []string{"abcd"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := crash.New()
			writeFile(t, disk, "/f", "abcd", test.syncFile)
			if test.syncDir {
				syncDir(t, disk, "/")
			}
			checkStates(t, disk, "/f", test.want...)
		})
	}
}

func TestStatesOfARename(t *testing.T) {
	disk := crash.New()
	writeFile(t, disk, "/f", "old", synced)
	disk.Settle()
	writeFile(t, disk, "/f.tmp", "new", synced)
	if err := disk.Rename("/f.tmp", "/f"); err != nil {
		t.Fatal(err)
	}

	// The rename can be lost until the directory is synced.
	checkStates(t, disk, "/f", "new", "old")
	syncDir(t, disk, "/")
	checkStates(t, disk, "/f", "new")
}

func TestStatesOfARenameWithoutFsync(t *testing.T) {
	disk := crash.New()
	writeFile(t, disk, "/f", "old", synced)
	disk.Settle()
	writeFile(t, disk, "/f.tmp", "text", unsynced)
	if err := disk.Rename("/f.tmp", "/f"); err != nil {
		t.Fatal(err)
	}

	// The rename can survive although none or only half of the new contents do.
	checkStates(t, disk, "/f", "", "old", "te", "text")
}

func TestStatesOfADirectory(t *testing.T) {
	disk := crash.New()
	if _, err := fsx.MkdirAll(disk, "/a/b", 0o777); err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "/a/b/f", "text", synced)
	syncDir(t, disk, "/a/b")

	// The file can be lost until all directories above it are synced.
	checkStates(t, disk, "/a/b/f", missing, "text")
	syncDir(t, disk, "/a")
	syncDir(t, disk, "/")
	checkStates(t, disk, "/a/b/f", "text")
}

func TestStatesAreSampledAboveTheLimit(t *testing.T) {
	const limit = 100

	// Each unsynced file multiplies the number of states, so ten files far exceed the limit.
	disk := crash.New()
	for _, name := range strings.Split("abcdefghij", "") {
		writeFile(t, disk, "/"+name, "text", unsynced)
	}

	states := slices.Collect(disk.States(limit, seed))
	if len(states) != limit {
		t.Errorf("States returned %d states; want the limit of %d", len(states), limit)
	}
}

func TestInvalidOperationsReturnErrno(t *testing.T) {
	disk := crash.New()
	writeFile(t, disk, "/f", "text", synced)
	if err := disk.Mkdir("/d", 0o777); err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "/d/g", "text", synced)

	open := func(name string, flag int) error { return errorOf(disk.OpenFile(name, flag, 0o666)) }

	// Every operation fails without changing the disk, so the cases are independent.
	tests := []struct {
		name string
		err  error
		want syscall.Errno
	}{
		{name: "mkdir of an existing path", err: disk.Mkdir("/d", 0o777), want: syscall.EEXIST},
		{name: "mkdir below a file", err: disk.Mkdir("/f/d", 0o777), want: syscall.ENOTDIR},
		{name: "mkdir below a missing path", err: disk.Mkdir("/x/d", 0o777), want: syscall.ENOENT},
		{name: "open a directory", err: open("/d", os.O_WRONLY), want: syscall.EISDIR},
		{name: "open a missing path", err: open("/x", os.O_WRONLY), want: syscall.ENOENT},
		{name: "create an existing file", err: open("/f", os.O_CREATE|os.O_EXCL), want: syscall.EEXIST},
		{name: "remove a full directory", err: disk.Remove("/d"), want: syscall.ENOTEMPTY},
		{name: "remove a missing path", err: disk.Remove("/x"), want: syscall.ENOENT},
		{name: "rename onto a directory", err: disk.Rename("/f", "/d"), want: syscall.EISDIR},
		{name: "rename a missing path", err: disk.Rename("/x", "/y"), want: syscall.ENOENT},
		{name: "rename into a missing path", err: disk.Rename("/f", "/x/y"), want: syscall.ENOENT},
		{name: "rename across directories", err: disk.Rename("/f", "/d/f"), want: syscall.EXDEV},
		{name: "sync a file as directory", err: disk.SyncDir("/f"), want: syscall.ENOTDIR},
		{name: "stat a missing path", err: errorOf(disk.Stat("/x")), want: syscall.ENOENT},
		{name: "list a file", err: errorOf(disk.ReadDir("/f")), want: syscall.ENOTDIR},
		{name: "read a directory", err: errorOf(disk.ReadFile("/d")), want: syscall.EISDIR},
	}
	for _, test := range tests {
		if !errors.Is(test.err, test.want) {
			t.Errorf("%s: error = %v; want %v", test.name, test.err, test.want)
		}
	}
}

func TestLockIsExclusive(t *testing.T) {
	disk := crash.New()
	lock, err := disk.LockDir("/")
	if err != nil {
		t.Fatal(err)
	}

	var locked *fsx.LockedError
	if _, err := disk.LockDir("/"); !errors.As(err, &locked) {
		t.Errorf("LockDir while the lock is held: %v; want a LockedError", err)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}

	if _, err := disk.LockDir("/"); err != nil {
		t.Errorf("LockDir after the lock was released: %v; want success", err)
	}
}
