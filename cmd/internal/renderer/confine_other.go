//go:build !unix

package renderer

import "os/exec"

// confine does nothing, because this platform has neither process groups nor a root user.
func confine(*exec.Cmd, bool) error { return nil }
