//go:build !linux

package kube

import "syscall"

// endWithParent returns nil, because only Linux ends a child process with its parent.
func endWithParent() *syscall.SysProcAttr {
	return nil
}
