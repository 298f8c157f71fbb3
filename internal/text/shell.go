package text

import "strings"

// ShellQuote returns s as one word for a POSIX shell. It adds single quotes unless s
// consists only of ASCII letters, digits and the characters %+,-./:=@_.
func ShellQuote(s string) string {
	// zsh expands a word that starts with = to the path of a command.
	isExpandedByZsh := strings.HasPrefix(s, "=")
	if s != "" && !isExpandedByZsh && !strings.ContainsFunc(s, needsQuoting) {
		return s
	}

	// A single quote cannot be escaped inside single quotes, so it is written between two
	// quoted strings.
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// needsQuoting reports whether r may have a special meaning to a shell.
func needsQuoting(r rune) bool {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return false
	default:
		return !strings.ContainsRune("%+,-./:=@_", r)
	}
}

// MoveAsideCommand returns a shell command that renames a damaged file by appending ".damaged".
func MoveAsideCommand(file string) string {
	return "mv " + ShellQuote(file) + " " + ShellQuote(file+".damaged")
}
