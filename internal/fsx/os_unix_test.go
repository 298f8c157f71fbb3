//go:build unix

package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestOSErrorsNameThePath(t *testing.T) {
	missing := t.TempDir() + "/missing/x"
	var disk fsx.OS
	tests := []struct {
		method string
		call   func(name string) error
	}{
		{method: "Mkdir", call: func(name string) error { return disk.Mkdir(name, 0o777) }},
		{method: "OpenFile", call: func(name string) error {
			_, err := disk.OpenFile(name, os.O_WRONLY, 0)
			return err
		}},
		{method: "Rename", call: func(name string) error { return disk.Rename(name, name+".new") }},
		{method: "Remove", call: disk.Remove},
		{method: "SyncDir", call: disk.SyncDir},
		{method: "Writable", call: disk.Writable},
	}
	for _, test := range tests {
		t.Run(test.method, func(t *testing.T) {
			err := test.call(missing)
			if !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s(%s) = %v; want ErrNotExist", test.method, missing, err)
			}
			if got := pathInError(err); got != missing {
				t.Errorf("the path in error %q is %q; want %q", err, got, missing)
			}
		})
	}
}

// pathInError returns the path of a PathError, the old path of a LinkError, or "" for any
// other error.
func pathInError(err error) string {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Path
	}
	if linkErr, ok := errors.AsType[*os.LinkError](err); ok {
		return linkErr.Old
	}
	return ""
}

func TestRenameOntoDirectory(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/f", nil, 0o600))
	must(t, os.Mkdir(dir+"/d", 0o700))

	if err := (fsx.OS{}).Rename(dir+"/f", dir+"/d"); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("Rename onto a directory = %v; want EISDIR", err)
	}
}

func TestUserPermissions(t *testing.T) {
	name := t.TempDir() + "/file"
	must(t, os.WriteFile(name, nil, 0o600))

	// Root can access any file, so the owner's bits are tested with another owner.
	if os.Geteuid() == 0 {
		const unprivilegedID = 54321
		must(t, os.Chown(name, unprivilegedID, unprivilegedID))
	}
	created, err := os.Stat(name)
	must(t, err)
	fileUID, ok := fsx.OwnerOf(created)
	if !ok {
		t.Fatalf("OwnerOf(%s) reported no owner", name)
	}
	fileGID := fsx.GroupOf(created)

	root := fsx.User{UID: 0}
	owner := fsx.User{UID: fileUID, GID: fileGID}
	stranger := fsx.User{UID: fileUID + 1, GID: fileGID + 1}
	groupMember := fsx.User{UID: stranger.UID, GID: stranger.GID, Groups: []int{fileGID}}

	tests := []struct {
		name                    string
		user                    fsx.User
		mode                    fs.FileMode
		wantRead, wantReadWrite bool
	}{
		{name: "owner uses the owner bits", user: owner, mode: 0o400, wantRead: true},
		{name: "owner ignores the group and other bits", user: owner, mode: 0o066},
		{name: "group member uses the group bits", user: groupMember, mode: 0o640, wantRead: true},
		{name: "group member ignores the owner and other bits", user: groupMember, mode: 0o606},
		{name: "stranger uses the other bits", user: stranger, mode: 0o604, wantRead: true},
		{name: "stranger ignores the owner and group bits", user: stranger, mode: 0o660},
		{name: "root needs no bits", user: root, mode: 0, wantRead: true, wantReadWrite: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			must(t, os.Chmod(name, test.mode))
			info, err := os.Stat(name)
			must(t, err)

			if got := test.user.CanRead(info); got != test.wantRead {
				t.Errorf("CanRead(%v) = %t; want %t", test.mode, got, test.wantRead)
			}
			if got := test.user.CanModify(info); got != test.wantReadWrite {
				t.Errorf("CanModify(%v) = %t; want %t", test.mode, got, test.wantReadWrite)
			}
		})
	}
}
