//go:build unix

package renderer

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// nobody is the conventional ID of the unprivileged user and group.
const nobody = 65534

// confine gives cmd its own process group, so that a timeout also kills its children. If
// dropRoot is true, cmd runs as the user nobody, who can read cmd.Dir but not write to it.
func confine(cmd *exec.Cmd, dropRoot bool) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	// A negative process ID addresses the whole group.
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if !dropRoot {
		return nil
	}

	cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	return shareWithNobody(cmd.Dir)
}

// shareWithNobody makes root the owner of everything in dir, and gives the group nobody
// read-only access.
func shareWithNobody(dir string) error {
	const rootUID = 0
	return filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := os.Lchown(name, rootUID, nobody); err != nil {
			return err
		}
		mode := fs.FileMode(0o640)
		if entry.IsDir() {
			mode = 0o750
		}
		return os.Chmod(name, mode)
	})
}
