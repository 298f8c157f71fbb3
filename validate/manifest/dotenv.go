package manifest

// This file parses the env files of Compose.

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/text"
)

// assignment is an entry of an env file or of an environment section.
type assignment struct {
	name      string
	value     string // not yet interpolated; a literal dollar sign is $$
	line      int    // the line number in an env file
	inherited bool   // the entry has only a name, so the value comes from the environment
}

// dotenvEntry matches a comment or an entry of an env file, such as NAME, NAME=value,
// NAME: value or export NAME="value". Its groups are the name, the separator, a quoted
// value and an unquoted value.
var dotenvEntry = text.LazyRegexp(`^#.*|^(?:export[ \t]+)?([\pL\pN_.\-\[\]]*)[ \t\r]*` +
	`(?:\n|$|([=:])[ \t\r]*(?:(?s:("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'))|(.*)))`)

// readDotenv parses an env file as Compose does. It supports comments, blank lines,
// "export" before a name, and quoted values that may span lines. The tests compare it with
// compose-go.
func readDotenv(content string) ([]assignment, error) {
	unread := strings.TrimPrefix(strings.TrimRightFunc(content, unicode.IsSpace), "\uFEFF")
	line := 1
	advance := func(length int) {
		line += strings.Count(unread[:length], "\n")
		unread = unread[length:]
	}

	var assignments []assignment
	for unread != "" {
		advance(len(unread) - len(strings.TrimLeftFunc(unread, unicode.IsSpace)))
		match := dotenvEntry().FindStringSubmatch(unread)
		if match == nil {
			return nil, fmt.Errorf("line %d: expected NAME=value", line)
		}

		entry := match[0]
		name := match[1]
		separator := match[2]
		quoted := match[3]
		unquoted := match[4]
		isComment := unread[0] == '#'
		switch {
		case startsWithQuote(unquoted):
			return nil, fmt.Errorf("line %d: the value of %s has no closing quote", line, name)
		case quoted != "":
			assignments = append(assignments, assignment{name: name, value: unquote(quoted), line: line})
		case !isComment:
			value, _, _ := strings.Cut(unquoted, " #")
			assignments = append(assignments, assignment{
				name:      name,
				value:     strings.TrimRightFunc(value, unicode.IsSpace),
				line:      line,
				inherited: separator == "",
			})
		}
		advance(len(entry))
	}
	return assignments, nil
}

// unquote removes the quotes around a value of an env file and resolves its escapes.
func unquote(quoted string) string {
	// Escaped backslashes are matched too, so that they cannot escape a quote.
	quote := quoted[:1]
	value := strings.NewReplacer(`\\`, `\\`, `\`+quote, quote).Replace(quoted[1 : len(quoted)-1])
	if quote == "'" {
		return strings.ReplaceAll(value, "$", "$$") // single quotes prevent interpolation
	}
	return escapeSequence().ReplaceAllStringFunc(value, unescape)
}

// escapeSequence matches the escapes that are valid in double quotes.
var escapeSequence = text.LazyRegexp(`\\(?:[abcfnrtv$"\\]|0\d{0,3})`)

// unescape returns the character of an escape sequence, or the sequence if it is invalid.
func unescape(sequence string) string {
	if sequence == `\$` {
		return "$$" // interpolation turns this into one dollar sign
	}
	if sequence[1] == '0' {
		sequence = `\` + sequence[2:] // Go writes the octal escape \0NNN as \NNN
	}
	value, _, _, err := strconv.UnquoteChar(sequence, '"')
	if err != nil {
		return sequence
	}
	return string(value)
}
