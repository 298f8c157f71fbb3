package text

import (
	"fmt"
	"net"
	"strconv"
	"strings"
)

// ShellQuote returns s as one word of a command that is shown to the user. It is like
// [ScriptQuote], except that control characters are written as in "$(printf 'a\012b')". The word
// then stays on its line, is not changed by [Escape], and means the same in bash, dash and zsh.
//
// Line breaks at the end of s are the exception, because a command substitution drops them. They
// are written as $'\n' (POSIX.1-2024), which older versions of dash read as ordinary characters.
func ShellQuote(s string) string {
	if Escape(s) == s {
		return ScriptQuote(s)
	}
	if start := strings.TrimRight(s, "\n"); start != s {
		return ShellQuote(start) + "$'" + strings.Repeat(`\n`, len(s)-len(start)) + "'"
	}

	var format []byte
	for i, b := range []byte(s) {
		startsOption := i == 0 && b == '-'
		switch {
		case b == '%':
			format = append(format, "%%"...)
		case startsOption || needsQuoting(rune(b)):
			format = fmt.Appendf(format, `\%03o`, b)
		default:
			format = append(format, b)
		}
	}
	return `"$(printf '` + string(format) + `')"`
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

// safeHost matches the host names and IP addresses that Kafka accepts, none of which a shell interprets.
var safeHost = LazyRegexp(`^[0-9a-zA-Z%._:-]+$`)

// AddressOrPlaceholder returns server if it is a valid HOST:PORT, and placeholder
// otherwise. Use it for an address in a command or setting that the user will copy: a host
// name from a log or a server can contain characters that a shell would interpret.
func AddressOrPlaceholder(server, placeholder string) string {
	host, port, err := net.SplitHostPort(server)
	if err != nil || !safeHost().MatchString(host) {
		return placeholder
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return placeholder
	}
	return server
}
