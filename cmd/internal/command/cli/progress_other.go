//go:build !linux && !darwin

package cli

// isLineMode assumes that no other program has taken over the terminal.
func isLineMode(uintptr) bool { return true }
