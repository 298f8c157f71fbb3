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
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if !dropRoot {
		return nil
	}

	cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	return filepath.WalkDir(cmd.Dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := os.Lchown(name, 0, nobody); err != nil {
			return err
		}
		mode := fs.FileMode(0o640)
		if entry.IsDir() {
			mode = 0o750
		}
		return os.Chmod(name, mode)
	})
}
