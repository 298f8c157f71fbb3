//go:build !linux

package cli

// lowerPriority does nothing: kraftctl changes its scheduling priority only on Linux.
func lowerPriority() {}
