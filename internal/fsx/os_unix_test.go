//go:build unix

package fsx_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestOSErrorsNameThePath(t *testing.T) {
	missing := t.TempDir() + "/missing/x"
	var disk fsx.OS
	_, openErr := disk.OpenFile(missing, os.O_WRONLY, 0)
	for method, err := range map[string]error{
		"Mkdir":    disk.Mkdir(missing, 0o777),
		"OpenFile": openErr,
		"Rename":   disk.Rename(missing, missing+"y"),
		"Remove":   disk.Remove(missing),
		"SyncDir":  disk.SyncDir(missing),
		"Writable": disk.Writable(missing),
	} {
		var path string
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
			path = pathErr.Path
		} else if linkErr, ok := errors.AsType[*os.LinkError](err); ok {
			path = linkErr.Old
		}
		if path != missing || !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s = %v; want ENOENT naming %s", method, err, missing)
		}
	}
}

func TestRenameOntoDirectory(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/f", nil, 0o600))
	must(t, os.Mkdir(dir+"/d", 0o700))

	if err := (fsx.OS{}).Rename(dir+"/f", dir+"/d"); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("Rename onto a directory = %v; want EISDIR", err)
	}
}

func TestMay(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(name, nil, 0o600))
	info, err := os.Stat(name)
	must(t, err)

	uid, _ := fsx.OwnerOf(info)
	gid := fsx.GroupOf(info)
	owner := fsx.User{UID: uid, GID: gid}
	member := fsx.User{UID: uid + 1, GID: gid + 1, Groups: []int{gid}}
	other := fsx.User{UID: uid + 1, GID: gid + 1}
	ownerIsRoot := uid == 0

	tests := []struct {
		mode        fs.FileMode
		user        fsx.User
		read, write bool
	}{
		{mode: 0o400, user: owner, read: true, write: ownerIsRoot},
		{mode: 0o066, user: owner, read: ownerIsRoot, write: ownerIsRoot},
		{mode: 0o640, user: member, read: true},
		{mode: 0o606, user: member},
		{mode: 0o660, user: other},
		{mode: 0o604, user: other, read: true},
		{mode: 0, user: fsx.User{UID: 0}, read: true, write: true},
	}
	for _, test := range tests {
		must(t, os.Chmod(name, test.mode))
		info, err := os.Stat(name)
		must(t, err)

		read := test.user.CanAccess(info, false)
		write := test.user.CanAccess(info, true)
		if read != test.read || write != test.write {
			t.Errorf("mode %v for %v: read, write = %t, %t; want %t, %t",
				test.mode, test.user, read, write, test.read, test.write)
		}
	}
}
