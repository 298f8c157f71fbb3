//go:build !unix

package transport

import "os/exec"

// detach does nothing, because only Unix has controlling terminals.
func detach(*exec.Cmd) {}
