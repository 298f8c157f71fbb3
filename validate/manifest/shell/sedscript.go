package shell

// This file parses the scripts of sed. Only the commands s and d are supported.

import (
	"regexp"
	"strings"
	"unicode"
)

// sedCommand is an s or d command with an optional /address/.
type sedCommand struct {
	address *regexp.Regexp // nil if the command applies to every line
	deletes bool           // true for d, which does not use the fields below

	pattern     *regexp.Regexp
	replacement string // a template for [regexp.Regexp.ExpandString]
	global      bool   // the flag g
	prints      bool   // the flag p
}

// parseSed parses a sed script. It returns false for commands other than s and d.
func (in *interpreter) parseSed(script string, dialect regexpSyntax) ([]sedCommand, bool) {
	var commands []sedCommand
	for {
		script = strings.TrimLeft(script, "; \t\n")
		if script == "" {
			return commands, true
		}

		command, after, ok := in.parseSedCommand(script, dialect)
		if !ok {
			return nil, false
		}
		commands = append(commands, command)
		script = after
	}
}

// parseSedCommand parses the first command of a non-empty script, such as "/^#/d" or
// "s/a/b/g". It returns the text after the command, and whether the command is supported.
func (in *interpreter) parseSedCommand(script string, dialect regexpSyntax) (c sedCommand, after string, ok bool) {
	if afterSlash, hasAddress := strings.CutPrefix(script, "/"); hasAddress {
		address, afterAddress, closed := cutDelimited(afterSlash, '/')
		c.address = in.compile(address, dialect)
		if !closed || c.address == nil {
			return sedCommand{}, "", false
		}
		script = strings.TrimLeft(afterAddress, " ")
	}

	switch {
	case strings.HasPrefix(script, "d"):
		c.deletes = true
		return c, script[1:], true
	case strings.HasPrefix(script, "s") && len(script) > len("s/"):
		after, ok = in.parseSubstitution(&c, script[1:], dialect)
		return c, after, ok
	default:
		return sedCommand{}, "", false
	}
}

// parseSubstitution parses the /PATTERN/REPLACEMENT/FLAGS of an s command into c. The first
// byte of text is the delimiter. It returns the text after the command, and whether the
// command is supported.
func (in *interpreter) parseSubstitution(c *sedCommand, text string, dialect regexpSyntax) (after string, ok bool) {
	delimiter := text[0]
	// If the pattern is not closed, afterPattern is empty and the next cut fails too.
	expression, afterPattern, _ := cutDelimited(text[1:], delimiter)
	replacement, afterReplacement, closed := cutDelimited(afterPattern, delimiter)
	after = strings.TrimLeft(afterReplacement, "gp")
	flags := strings.TrimSuffix(afterReplacement, after)

	template, supported := translateReplacement(replacement)
	c.pattern = in.compile(expression, dialect)
	c.replacement = template
	c.global = strings.Contains(flags, "g")
	c.prints = strings.Contains(flags, "p")
	return after, closed && supported && c.pattern != nil
}

// cutDelimited cuts text at the first delimiter that is not escaped.
func cutDelimited(text string, delimiter byte) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case delimiter:
			return text[:i], text[i+1:], true
		}
	}
	return "", "", false
}

// translateReplacement converts the replacement of an s command to a template for
// [regexp.Regexp.ExpandString], for example `<&|\1>` to "<${0}|${1}>". It returns false
// for an unsupported escape.
func translateReplacement(replacement string) (template string, ok bool) {
	var result strings.Builder
	escaped := false
	for _, r := range replacement {
		switch {
		case r == '\\' && !escaped:
			escaped = true
			continue
		case r == '$':
			result.WriteString("$$")
		case r == '&' && !escaped:
			result.WriteString("${0}")
		case escaped && r >= '0' && r <= '9':
			result.WriteString("${" + string(r) + "}")
		case escaped && r == 'n':
			result.WriteByte('\n')
		case escaped && r <= unicode.MaxASCII && unicode.IsLetter(r):
			return "", false // an escape such as \U, which converts to upper case
		default:
			result.WriteRune(r)
		}
		escaped = false
	}
	return result.String(), true
}
