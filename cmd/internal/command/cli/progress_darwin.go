package cli

import "golang.org/x/sys/unix"

// isLineMode reports whether the terminal fd is in its normal mode, in which it echoes input.
// Password prompts, pagers and the line editors of shells all turn the echo off while they use
// the terminal.
func isLineMode(fd uintptr) bool {
	mode, err := unix.IoctlGetTermios(int(fd), unix.TIOCGETA)
	if err != nil {
		return true // assume that no other program is using the terminal
	}
	return mode.Lflag&unix.ECHO != 0
}
