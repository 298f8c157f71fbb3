package cli

import "golang.org/x/sys/unix"

// isLineMode reports whether a terminal is in its normal mode. Password prompts, pagers, and the
// shell above a background job all switch off the echo.
func isLineMode(fd uintptr) bool {
	mode, err := unix.IoctlGetTermios(int(fd), unix.TIOCGETA)
	return err != nil || mode.Lflag&unix.ECHO != 0
}
