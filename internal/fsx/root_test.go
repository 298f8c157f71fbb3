//go:build linux

package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// otherUID is an unprivileged user without an account.
const otherUID = 54321

// setUpAsRoot skips the test unless it runs as root. It returns a world-readable directory,
// a subdirectory that otherUID owns, and a file that only root can read.
func setUpAsRoot(t *testing.T) (dir, userDir, secret string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("!!! NOT TESTED: only root has rights that others could use")
	}

	dir = t.TempDir()
	must(t, os.Chmod(filepath.Dir(dir), 0o755))

	userDir = dir + "/user"
	must(t, os.Mkdir(userDir, 0o755))
	must(t, os.Chown(userDir, otherUID, otherUID))

	secret = dir + "/only-root/secret"
	must(t, os.Mkdir(dir+"/only-root", 0o700))
	must(t, os.WriteFile(secret, []byte("TOP SECRET"), 0o600))
	return dir, userDir, secret
}

// symlinkAs creates a symbolic link that belongs to uid.
func symlinkAs(t *testing.T, target, name string, uid int) {
	t.Helper()
	must(t, errors.Join(os.Symlink(target, name), os.Lchown(name, uid, uid)))
}

func TestAsHasTheRightsOfTheUserOnly(t *testing.T) {
	dir, userDir, secret := setUpAsRoot(t)
	disk, err := fsx.As(fsx.UserWithID(otherUID))
	must(t, err)
	symlinkAs(t, secret, userDir+"/link", otherUID)
	for _, name := range []string{secret, userDir + "/link", "/proc/self/environ", "/proc/1/environ", "/etc/shadow"} {
		if data, err := disk.ReadFile(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("ReadFile(%s) = %q, %v; want ErrPermission", name, data, err)
		}
	}
	for method, err := range map[string]error{
		"Mkdir":    disk.Mkdir(dir+"/d", 0o777),
		"Remove":   disk.Remove(secret),
		"Rename":   disk.Rename(userDir, dir+"/x"),
		"Writable": disk.Writable(dir),
	} {
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s = %v; want ErrPermission", method, err)
		}
	}

	must(t, disk.Mkdir(userDir+"/d", 0o777))
	info, err := os.Stat(userDir + "/d")
	must(t, err)
	if uid, _ := fsx.OwnerOf(info); uid != otherUID {
		t.Errorf("the new directory belongs to user %d; want %d", uid, otherUID)
	}

	// The other threads keep root's permissions.
	if data, err := os.ReadFile(secret); err != nil || string(data) != "TOP SECRET" {
		t.Errorf("os.ReadFile(%s) = %q, %v; want the secret", secret, data, err)
	}
}

// Root follows its own links. Through another user's link, it reads only what that user can
// read, and writes nothing.
func TestRootAndLinksOfOthers(t *testing.T) {
	dir, userDir, secret := setUpAsRoot(t)
	must(t, os.WriteFile(userDir+"/own", []byte("user data"), 0o600))
	must(t, os.Chown(userDir+"/own", otherUID, otherUID))
	symlinkAs(t, "../only-root", dir+"/user/dir", otherUID)
	symlinkAs(t, userDir+"/dir/secret", dir+"/through", 0)
	symlinkAs(t, "only-root", dir+"/ours", 0)
	symlinkAs(t, "own", userDir+"/to-own", otherUID)
	symlinkAs(t, "loop", dir+"/loop", 0)
	disk := fsx.OS{}

	for name, want := range map[string]string{
		secret:                    "TOP SECRET",
		dir + "/ours/secret":      "TOP SECRET",
		dir + "/ours/../user/own": "user data",
		userDir + "/to-own":       "user data",
	} {
		if data, err := disk.ReadFile(name); err != nil || string(data) != want {
			t.Errorf("ReadFile(%s) = %q, %v; want %q", name, data, err, want)
		}
	}
	for _, name := range []string{userDir + "/dir/secret", dir + "/through"} {
		if data, err := disk.ReadFile(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("ReadFile(%s) = %q, %v; want ErrPermission", name, data, err)
		}
	}
	if _, err := disk.ReadFile(dir + "/loop"); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("ReadFile of a link loop = %v; want ELOOP", err)
	}

	_, openErr := disk.OpenFile(userDir+"/dir/new", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	_, lockErr := disk.LockFile(userDir+"/dir/new", 0o600)
	for method, err := range map[string]error{
		"Mkdir":     disk.Mkdir(userDir+"/dir/d", 0o777),
		"OpenFile":  openErr,
		"LockFile":  lockErr,
		"Remove":    disk.Remove(userDir + "/dir/secret"),
		"Rename":    disk.Rename(secret, userDir+"/dir/x"),
		"RenameNew": disk.RenameNew(userDir+"/dir/secret", userDir+"/x"),
		"Writable":  disk.Writable(userDir + "/dir"),
	} {
		var linkErr *fsx.ForeignLinkError
		if !errors.As(err, &linkErr) || linkErr.Link != userDir+"/dir" || linkErr.UID != otherUID {
			t.Errorf("%s = %v; want a ForeignLinkError for %s/dir", method, err, userDir)
		}
	}
	must(t, disk.Mkdir(dir+"/ours/d", 0o777))
	must(t, disk.Remove(userDir+"/dir")) // the link itself
}

// A user alternates a path between a directory and a link. Root must never write through the link.
func TestRootNeverFollowsARacingLink(t *testing.T) {
	dir, userDir, _ := setUpAsRoot(t)
	must(t, errors.Join(os.Mkdir(userDir+"/real", 0o755), os.Chown(userDir+"/real", otherUID, otherUID)))
	symlinkAs(t, "../only-root", userDir+"/link", otherUID)

	stop := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			for _, name := range []string{"/real", "/link"} {
				select {
				case <-stop:
					return
				default:
					_ = os.Rename(userDir+name, userDir+"/data")
					_ = os.Rename(userDir+"/data", userDir+name)
				}
			}
		}
	}()

	created := 0
	for until := time.Now().Add(time.Second); time.Now().Before(until); {
		if (fsx.Owned{UID: otherUID, GID: -1}).Mkdir(userDir+"/data/d", 0o777) == nil {
			created++
		}
		_ = os.Remove(userDir + "/real/d")
	}
	close(stop)
	<-done
	if entries, err := os.ReadDir(dir + "/only-root"); err != nil || len(entries) != 1 {
		t.Errorf("root's directory has %v, %v; want only the secret", entries, err)
	}
	t.Logf("%d directories were created in the user's directory", created)
}

func TestReadFileRejectsSpecialAndHugeFiles(t *testing.T) {
	name := t.TempDir() + "/pipe"
	must(t, syscall.Mkfifo(name, 0o666))
	for _, name := range []string{name, "/dev/zero"} {
		if _, err := (fsx.OS{}).ReadFile(name); err == nil || !strings.Contains(err.Error(), "not a regular file") {
			t.Errorf("ReadFile(%s) = %v; want ErrNotRegular", name, err)
		}
	}
	big := t.TempDir() + "/big"
	must(t, errors.Join(os.WriteFile(big, nil, 0o600), os.Truncate(big, 1<<40)))
	if _, err := (fsx.OS{}).ReadFile(big); err == nil || !strings.Contains(err.Error(), "16 MiB") {
		t.Errorf("ReadFile of a huge file = %v; want the size limit of 16 MiB", err)
	}
}

// The shell passes <(command) as a link in /proc whose target is not a path.
func TestOpenStreamReadsProcessSubstitution(t *testing.T) {
	in, out, err := os.Pipe()
	must(t, err)
	go func() {
		_, _ = out.WriteString("text")
		_ = out.Close()
	}()

	file, err := fsx.OpenStream("/dev/fd/" + strconv.Itoa(int(in.Fd())))
	must(t, err)
	if data, err := fsx.ReadAll(file, "x"); err != nil || string(data) != "text" {
		t.Errorf("ReadAll = %q, %v; want %q", data, err, "text")
	}
}

// A debug container reaches another container's files through /proc/PID, whose links belong
// to the user of that process.
func TestRootOfAnotherProcess(t *testing.T) {
	_, userDir, _ := setUpAsRoot(t)
	must(t, os.WriteFile(userDir+"/f", []byte("text"), 0o600))
	process := exec.Command("sleep", "60")
	process.Dir = userDir
	process.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: otherUID, Gid: 7}}
	must(t, process.Start())
	defer func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	}()

	for _, suffix := range []string{"/cwd/f", "/root" + userDir + "/f"} {
		name := "/proc/" + strconv.Itoa(process.Process.Pid) + suffix
		if data, err := (fsx.OS{}).ReadFile(name); err != nil || string(data) != "text" {
			t.Errorf("ReadFile(%s) = %q, %v; want %q", name, data, err, "text")
		}
	}
}
