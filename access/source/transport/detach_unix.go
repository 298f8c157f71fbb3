//go:build unix

package transport

import (
	"os/exec"
	"syscall"
)

// detach keeps cmd and its children from opening the terminal. They then miss Ctrl-C, so canceling
// cmd ends all of them.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
