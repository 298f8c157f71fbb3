package kube

import "syscall"

// endWithParent makes the kernel kill a child process when the thread that started it exits.
func endWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
