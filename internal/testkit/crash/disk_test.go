package crash_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
)

// stateLimit is high enough that the tests see every state instead of a sample.
const stateLimit = 10_000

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

// possibleContents returns the distinct contents that a file can have after a power
// failure, sorted. "-" stands for a missing file.
func possibleContents(disk *crash.Disk, name string) []string {
	var found []string
	for state := range disk.States(stateLimit, 1) {
		text := "-"
		if data, err := state.ReadFile(name); err == nil {
			text = string(data)
		}
		found = append(found, text)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func TestStatesOfAFile(t *testing.T) {
	tests := []struct {
		name              string
		syncFile, syncDir bool
		want              []string
	}{
		{name: "nothing synced", syncFile: false, syncDir: false, want: []string{"", "-", "ab", "abcd"}},
		{name: "file synced", syncFile: true, syncDir: false, want: []string{"-", "abcd"}},
		{name: "directory synced", syncFile: false, syncDir: true, want: []string{"", "ab", "abcd"}},
		{name: "both synced", syncFile: true, syncDir: true, want: []string{"abcd"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := crash.New()
			writeFile(t, disk, "/f", "abcd", test.syncFile)
			if test.syncDir {
				if err := disk.SyncDir("/"); err != nil {
					t.Fatal(err)
				}
			}
			if got := possibleContents(disk, "/f"); !slices.Equal(got, test.want) {
				t.Errorf("states hold %q; want %q", got, test.want)
			}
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

	if got := possibleContents(disk, "/f"); !slices.Equal(got, []string{"new", "old"}) {
		t.Errorf("an unsynced rename leaves %q; want old or new", got)
	}
	if err := disk.SyncDir("/"); err != nil {
		t.Fatal(err)
	}

	if got := possibleContents(disk, "/f"); !slices.Equal(got, []string{"new"}) {
		t.Errorf("a synced rename leaves %q; want new", got)
	}
}

func TestStatesOfARenameWithoutFsync(t *testing.T) {
	disk := crash.New()
	writeFile(t, disk, "/f", "old", synced)
	disk.Settle()
	writeFile(t, disk, "/f.tmp", "text", unsynced)
	if err := disk.Rename("/f.tmp", "/f"); err != nil {
		t.Fatal(err)
	}

	want := []string{"", "old", "te", "text"}
	if got := possibleContents(disk, "/f"); !slices.Equal(got, want) {
		t.Errorf("states hold %q; want %q", got, want)
	}
}

func TestStatesOfADirectory(t *testing.T) {
	disk := crash.New()
	if _, err := fsx.MkdirAll(disk, "/a/b", 0o777); err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "/a/b/f", "text", synced)
	if err := disk.SyncDir("/a/b"); err != nil {
		t.Fatal(err)
	}

	if got := possibleContents(disk, "/a/b/f"); !slices.Equal(got, []string{"-", "text"}) {
		t.Errorf("states hold %q; want - and text, because the parent directories were not synced", got)
	}
	for _, dir := range []string{"/a", "/"} {
		if err := disk.SyncDir(dir); err != nil {
			t.Fatal(err)
		}
	}
	if got := possibleContents(disk, "/a/b/f"); !slices.Equal(got, []string{"text"}) {
		t.Errorf("states hold %q; want text alone", got)
	}
}

func TestStatesAreSampledAboveTheLimit(t *testing.T) {
	disk := crash.New()
	for _, name := range strings.Split("abcdefghij", "") {
		writeFile(t, disk, "/"+name, "text", unsynced)
	}
	count := 0
	for range disk.States(100, 7) {
		count++
	}
	if count != 100 {
		t.Errorf("%d states; want the limit of 100", count)
	}
}

func TestInvalidOperationsReturnErrno(t *testing.T) {
	disk := crash.New()
	writeFile(t, disk, "/f", "text", synced)
	if err := disk.Mkdir("/d", 0o777); err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "/d/g", "text", synced)
	open := func(name string, flag int) error {
		_, err := disk.OpenFile(name, flag, 0o666)
		return err
	}
	stat := func(name string) error {
		_, err := disk.Stat(name)
		return err
	}
	list := func(name string) error {
		_, err := disk.ReadDir(name)
		return err
	}
	read := func(name string) error {
		_, err := disk.ReadFile(name)
		return err
	}

	tests := []struct {
		name  string
		err   error
		errno syscall.Errno
	}{
		{name: "mkdir of an existing path", err: disk.Mkdir("/d", 0o777), errno: syscall.EEXIST},
		{name: "mkdir below a file", err: disk.Mkdir("/f/d", 0o777), errno: syscall.ENOTDIR},
		{name: "mkdir below a missing path", err: disk.Mkdir("/x/d", 0o777), errno: syscall.ENOENT},
		{name: "open a directory", err: open("/d", os.O_WRONLY), errno: syscall.EISDIR},
		{name: "open a missing path", err: open("/x", os.O_WRONLY), errno: syscall.ENOENT},
		{name: "create an existing file", err: open("/f", os.O_CREATE|os.O_EXCL), errno: syscall.EEXIST},
		{name: "remove a full directory", err: disk.Remove("/d"), errno: syscall.ENOTEMPTY},
		{name: "remove a missing path", err: disk.Remove("/x"), errno: syscall.ENOENT},
		{name: "rename onto a directory", err: disk.Rename("/f", "/d"), errno: syscall.EISDIR},
		{name: "rename a missing path", err: disk.Rename("/x", "/y"), errno: syscall.ENOENT},
		{name: "rename into a missing path", err: disk.Rename("/f", "/x/y"), errno: syscall.ENOENT},
		{name: "rename across directories", err: disk.Rename("/f", "/d/f"), errno: syscall.EXDEV},
		{name: "sync a file as directory", err: disk.SyncDir("/f"), errno: syscall.ENOTDIR},
		{name: "stat a missing path", err: stat("/x"), errno: syscall.ENOENT},
		{name: "list a file", err: list("/f"), errno: syscall.ENOTDIR},
		{name: "read a directory", err: read("/d"), errno: syscall.EISDIR},
	}
	for _, test := range tests {
		if !errors.Is(test.err, test.errno) {
			t.Errorf("%s: error = %v; want %v", test.name, test.err, test.errno)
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
		t.Errorf("a second lock: %v; want a LockedError", err)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}

	if _, err := disk.LockDir("/"); err != nil {
		t.Errorf("LockDir after the lock was released: %v; want success", err)
	}
}
