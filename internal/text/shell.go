package text

import "strings"

// ShellQuote returns s as one word for a POSIX shell. It adds single quotes unless s
// consists only of ASCII letters, digits and the characters %+,-./:=@_.
func ShellQuote(s string) string {
	// zsh expands a word that starts with = to the path of a command.
	if s != "" && s[0] != '=' && !strings.ContainsFunc(s, needsQuoting) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

func needsQuoting(r rune) bool {
	isAlphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
	return !isAlphanumeric && !strings.ContainsRune("%+,-./:=@_", r)
}

// MoveAsideCommand returns a shell command that renames a damaged file by appending ".damaged".
func MoveAsideCommand(file string) string {
	return "mv " + ShellQuote(file) + " " + ShellQuote(file+".damaged")
}
