//go:build linux

package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

const (
	rootUID  = 0
	otherUID = 54321 // an unprivileged user without an account
)

// secretContent is the content of the file that only root can read.
const secretContent = "TOP SECRET"

// setUpAsRoot skips the test unless it runs as root. It returns a world-readable directory,
// a subdirectory that otherUID owns, and a file that only root can read:
//
//	dir/user              userDir
//	dir/only-root/secret  secret
func setUpAsRoot(t *testing.T) (dir, userDir, secret string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("requires root; run make test-root")
	}

	dir = t.TempDir()
	must(t, os.Chmod(filepath.Dir(dir), 0o755))

	userDir = dir + "/user"
	must(t, os.Mkdir(userDir, 0o755))
	must(t, os.Chown(userDir, otherUID, otherUID))

	secret = dir + "/only-root/secret"
	must(t, os.Mkdir(dir+"/only-root", 0o700))
	must(t, os.WriteFile(secret, []byte(secretContent), 0o600))
	return dir, userDir, secret
}

// symlinkAs creates a symbolic link that belongs to uid.
func symlinkAs(t *testing.T, target, name string, uid int) {
	t.Helper()
	must(t, os.Symlink(target, name))
	must(t, os.Lchown(name, uid, uid))
}

// asOtherUser returns the file system with the permissions of otherUID.
func asOtherUser(t *testing.T) fsx.OS {
	t.Helper()
	disk, err := fsx.As(fsx.UserWithID(otherUID))
	must(t, err)
	return disk
}

func TestAsCannotReadRootsFiles(t *testing.T) {
	_, userDir, secret := setUpAsRoot(t)
	disk := asOtherUser(t)
	symlinkAs(t, secret, userDir+"/link", otherUID)

	unreadable := []string{secret, userDir + "/link", "/proc/self/environ", "/proc/1/environ", "/etc/shadow"}
	for _, name := range unreadable {
		if data, err := disk.ReadFile(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("ReadFile(%s) = %q, %v; want ErrPermission", name, data, err)
		}
	}
}

func TestAsCannotChangeRootsFiles(t *testing.T) {
	dir, userDir, secret := setUpAsRoot(t)
	disk := asOtherUser(t)

	checkDenied := func(method string, err error) {
		t.Helper()
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s = %v; want ErrPermission", method, err)
		}
	}
	checkDenied("Mkdir", disk.Mkdir(dir+"/d", 0o777))
	checkDenied("Remove", disk.Remove(secret))
	checkDenied("Rename", disk.Rename(userDir, dir+"/x"))
	checkDenied("Writable", disk.Writable(dir))
}

func TestAsCreatesFilesAsTheUser(t *testing.T) {
	_, userDir, _ := setUpAsRoot(t)
	disk := asOtherUser(t)

	must(t, disk.Mkdir(userDir+"/d", 0o777))
	info, err := os.Stat(userDir + "/d")
	must(t, err)
	if uid, _ := fsx.OwnerOf(info); uid != otherUID {
		t.Errorf("the new directory belongs to user %d; want %d", uid, otherUID)
	}
}

func TestAsDoesNotAffectOtherThreads(t *testing.T) {
	_, userDir, secret := setUpAsRoot(t)
	must(t, asOtherUser(t).Writable(userDir))

	if data, err := os.ReadFile(secret); err != nil || string(data) != secretContent {
		t.Errorf("os.ReadFile(%s) = %q, %v; want %q", secret, data, err, secretContent)
	}
}

func TestRootFollowsItsOwnLinks(t *testing.T) {
	dir, userDir, secret := setUpAsRoot(t)
	must(t, os.WriteFile(userDir+"/own", []byte("user data"), 0o600))
	must(t, os.Chown(userDir+"/own", otherUID, otherUID))
	symlinkAs(t, "only-root", dir+"/root-link", rootUID)
	symlinkAs(t, "loop", dir+"/loop", rootUID)
	var disk fsx.OS

	checkContent(t, disk, secret, secretContent)
	checkContent(t, disk, dir+"/root-link/secret", secretContent)
	checkContent(t, disk, dir+"/root-link/../user/own", "user data")
	if err := disk.Mkdir(dir+"/root-link/d", 0o777); err != nil {
		t.Errorf("Mkdir through root's link = %v; want nil", err)
	}
	if _, err := disk.ReadFile(dir + "/loop"); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("ReadFile of a link loop = %v; want ELOOP", err)
	}
}

func TestRootReadsThroughAUsersLinkAsThatUser(t *testing.T) {
	dir, userDir, _ := setUpAsRoot(t)
	must(t, os.WriteFile(userDir+"/own", []byte("user data"), 0o600))
	must(t, os.Chown(userDir+"/own", otherUID, otherUID))
	symlinkAs(t, "own", userDir+"/to-own", otherUID)
	symlinkAs(t, "../only-root", userDir+"/link", otherUID)
	symlinkAs(t, userDir+"/link/secret", dir+"/root-link", rootUID)
	var disk fsx.OS

	checkContent(t, disk, userDir+"/to-own", "user data")

	// The user's link takes effect even if it is reached through a link that root owns.
	for _, name := range []string{userDir + "/link/secret", dir + "/root-link"} {
		if data, err := disk.ReadFile(name); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("ReadFile(%s) = %q, %v; want ErrPermission", name, data, err)
		}
	}
}

func TestRootDoesNotWriteThroughAUsersLink(t *testing.T) {
	_, userDir, secret := setUpAsRoot(t)
	link := userDir + "/link"
	symlinkAs(t, "../only-root", link, otherUID)
	var disk fsx.OS

	want := fsx.ForeignLinkError{Link: link, UID: otherUID}
	checkRefused := func(method string, err error) {
		t.Helper()
		if got, ok := errors.AsType[*fsx.ForeignLinkError](err); !ok || *got != want {
			t.Errorf("%s = %v; want %#v", method, err, want)
		}
	}
	_, err := disk.OpenFile(link+"/new", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	checkRefused("OpenFile", err)
	_, err = disk.LockFile(link+"/new", 0o600)
	checkRefused("LockFile", err)
	checkRefused("Mkdir", disk.Mkdir(link+"/d", 0o777))
	checkRefused("Remove", disk.Remove(link+"/secret"))
	checkRefused("Rename", disk.Rename(secret, link+"/x"))
	checkRefused("RenameNew", disk.RenameNew(link+"/secret", userDir+"/x"))
	checkRefused("Writable", disk.Writable(link))

	if err := disk.Remove(link); err != nil {
		t.Errorf("Remove of the link itself = %v; want nil", err)
	}
}

// A user alternates a path between a directory and a link. Root must never write through the link.
func TestRootNeverFollowsARacingLink(t *testing.T) {
	dir, userDir, _ := setUpAsRoot(t)
	realDir := userDir + "/real"
	link := userDir + "/link"
	contested := userDir + "/data"
	must(t, os.Mkdir(realDir, 0o755))
	must(t, os.Chown(realDir, otherUID, otherUID))
	symlinkAs(t, "../only-root", link, otherUID)

	// The operations below race with each other, so any of them may fail.
	deadline := time.Now().Add(time.Second)
	var attacker sync.WaitGroup
	attacker.Go(func() {
		for time.Now().Before(deadline) {
			for _, name := range []string{realDir, link} {
				_ = os.Rename(name, contested)
				_ = os.Rename(contested, name)
			}
		}
	})

	const keepGroup = -1
	disk := fsx.Owned{UID: otherUID, GID: keepGroup}
	created := 0
	for time.Now().Before(deadline) {
		if err := disk.Mkdir(contested+"/d", 0o777); err == nil {
			created++
		}
		_ = os.Remove(realDir + "/d")
	}
	attacker.Wait()

	if entries, err := os.ReadDir(dir + "/only-root"); err != nil || len(entries) != 1 {
		t.Errorf("ReadDir(only-root) = %v, %v; want only the secret", entries, err)
	}
	t.Logf("%d directories were created in the user's directory", created)
}

// A debug container reaches another container's files through /proc/PID, whose links belong
// to the user of that process.
func TestRootFollowsProcLinksOfAnotherUser(t *testing.T) {
	_, userDir, _ := setUpAsRoot(t)
	must(t, os.WriteFile(userDir+"/f", []byte("text"), 0o600))

	const arbitraryGID = 7
	process := exec.Command("sleep", "60")
	process.Dir = userDir
	process.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: otherUID, Gid: arbitraryGID}}
	must(t, process.Start())
	defer func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	}()

	procDir := "/proc/" + strconv.Itoa(process.Process.Pid)
	checkContent(t, fsx.OS{}, procDir+"/cwd/f", "text")
	checkContent(t, fsx.OS{}, procDir+"/root"+userDir+"/f", "text")
}
