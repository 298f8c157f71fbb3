package shell

// This file implements the POSIX regular expressions of sed, grep, expr and Bash with
// package regexp.

import (
	"regexp"
	"strings"
)

// maxPattern limits the length of a regular expression.
const maxPattern = 500

// regexpSyntax is one of the two dialects of POSIX regular expressions.
type regexpSyntax int

const (
	basicRegexp    regexpSyntax = iota // the default of sed and grep
	extendedRegexp                     // as with sed -E and grep -E
)

// allMatches is the limit with which [interpreter.find] returns every match.
const allMatches = -1

// compile compiles a POSIX regular expression. It returns nil if the expression is unknown
// or unsupported.
func (in *interpreter) compile(expression string, dialect regexpSyntax) *regexp.Regexp {
	if expression == "" || !IsKnown(expression) || len(expression) > maxPattern {
		return nil
	}
	translated, ok := translateRegexp(expression, dialect)
	if !ok {
		return nil
	}
	if !in.spend(patternCost(translated) * workPerStep) {
		return nil
	}
	compiled, err := regexp.Compile(translated)
	if err != nil {
		return nil
	}
	compiled.Longest() // POSIX prefers the longest match
	return compiled
}

// patternCost estimates the work per byte of input for an expression in Go's syntax.
func patternCost(expression string) int {
	const (
		// A counted repetition such as {100} multiplies the size of the compiled expression.
		repetitionFactor    = 50
		patternBytesPerWork = 8
	)
	hasRepetition := strings.Count(expression, "{") > strings.Count(expression, `\{`)
	if hasRepetition {
		return repetitionFactor * len(expression)
	}
	return 1 + len(expression)/patternBytesPerWork
}

// translateRegexp converts a POSIX regular expression to Go's syntax. It returns false if
// the expression is malformed or has no equivalent.
func translateRegexp(expression string, dialect regexpSyntax) (translated string, ok bool) {
	var result strings.Builder
	for remaining := expression; remaining != ""; {
		token, length, ok := translateToken(remaining, dialect)
		if !ok {
			return "", false
		}
		result.WriteString(token)
		remaining = remaining[length:]
	}
	return result.String(), true
}

// translateToken converts the bracket expression, escape sequence or single byte at the
// start of text to Go's syntax. length is the number of bytes of text that it consumed.
func translateToken(text string, dialect regexpSyntax) (translated string, length int, ok bool) {
	const (
		// In a basic expression, these are operators only if they are escaped. In an extended
		// expression and in Go, it is the other way round.
		invertedOperators = "(){}+?|"
		// Word boundaries, \d and back-references differ in Go or do not exist.
		unsupportedEscapes = "<>d0123456789"
	)
	isBasic := dialect == basicRegexp
	char := text[:1]
	following := text[1:]

	switch {
	case char == "[":
		length, ok = bracketLength(text)
		if !ok {
			return "", 0, false
		}
		// In POSIX, a backslash is literal within brackets.
		return strings.ReplaceAll(text[:length], `\`, `\\`), length, true

	case char == `\`:
		if following == "" || strings.Contains(unsupportedEscapes, following[:1]) {
			return "", 0, false
		}
		escaped := following[:1]
		sequence := char + escaped
		if isBasic && strings.Contains(invertedOperators, escaped) {
			return escaped, len(sequence), true
		}
		return sequence, len(sequence), true

	case isBasic && strings.Contains(invertedOperators, char):
		return `\` + char, len(char), true

	case isBasic && isLiteralDollar(char, following):
		return `\` + char, len(char), true

	default:
		return char, len(char), true
	}
}

// isLiteralDollar reports whether char is a dollar sign that a basic regular expression
// matches literally. It is an anchor only at the end of the expression, a group or a branch.
func isLiteralDollar(char, following string) bool {
	isAtEnd := following == "" || strings.HasPrefix(following, `\)`) || strings.HasPrefix(following, `\|`)
	return char == "$" && !isAtEnd
}

// bracketLength returns the length of the bracket expression at the start of text, such
// as "[^[:digit:]-]", and whether the expression has a closing bracket.
func bracketLength(text string) (length int, closed bool) {
	// A "]" is literal if it is the first member of the set.
	firstMember := len("[")
	if strings.HasPrefix(text, "[^") {
		firstMember = len("[^")
	}
	for i := firstMember; i < len(text); i++ {
		if text[i] == ']' && i > firstMember {
			return i + 1, true
		}

		// The "]" of a class such as [:digit:] does not close the expression.
		if strings.HasPrefix(text[i:], "[:") {
			if lastColon := strings.Index(text[i:], ":]"); lastColon >= 0 {
				i += lastColon + 1
			}
		}
	}
	return 0, false
}

// find returns the positions of at most limit matches and their groups, in the form of
// [regexp.Regexp.FindAllStringSubmatchIndex].
func (in *interpreter) find(pattern *regexp.Regexp, line string, limit int) [][]int {
	cost := (len(line) + 1) * patternCost(pattern.String())
	if limit != 1 {
		// Each match may scan the rest of the line, so the cost grows quadratically.
		const bytesPerExtraScan = 200
		cost *= 1 + len(line)/bytesPerExtraScan
	}
	if !in.spend(cost) {
		return nil
	}
	return pattern.FindAllStringSubmatchIndex(line, limit)
}
