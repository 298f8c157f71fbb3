package text

import (
	"fmt"
	"strings"
)

// ShellQuote returns s as one word of a command that is shown to the user. It is like
// [ScriptQuote], except that control characters are written as in $'a\x0ab'. The word then
// stays on its line, is not changed by [Escape], and works when it is pasted into bash or zsh.
func ShellQuote(s string) string {
	if Escape(s) == s {
		return ScriptQuote(s)
	}

	quoted := []byte("$'")
	for _, b := range []byte(s) {
		if b < ' ' || b >= asciiDelete || b == '\'' || b == '\\' {
			quoted = fmt.Appendf(quoted, `\x%02x`, b)
		} else {
			quoted = append(quoted, b)
		}
	}
	return string(quoted) + "'"
}

// ScriptQuote returns s as one word for any POSIX shell. It adds single quotes unless s
// consists only of ASCII letters, digits and the characters %+,-./:=@_.
func ScriptQuote(s string) string {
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
