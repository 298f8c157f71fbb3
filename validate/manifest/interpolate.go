package manifest

// This file replaces references to variables, whose values may be unknown.

import (
	"cmp"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// lookupFunc returns the value of a variable and whether the variable is set.
type lookupFunc func(name string) (string, bool)

// substitutions collects the values to insert into a string. Each value is first
// represented by a marker rune. Only the finished string shows which values are still
// needed and what surrounds them.
type substitutions []setting

// firstMarker is the start of a private use area of Unicode, which real files do not use.
const firstMarker = 0x100000

// add records a value and returns its marker.
func (s *substitutions) add(variable setting) string {
	*s = append(*s, variable)
	return string(rune(firstMarker + len(*s) - 1))
}

// apply replaces the markers in marked with their values. An unknown value makes the whole
// result unknown, and its reason is returned. The exception is the host of a listener or
// voter, for which a name is made up so that the rest of the address can be checked.
func (s substitutions) apply(marked string) (value, unknown string) {
	value = marked
	for i, variable := range s {
		before, after, found := strings.Cut(value, string(rune(firstMarker+i)))
		if !found {
			continue
		}

		startsAddress := strings.HasSuffix(before, "://") || strings.HasSuffix(before, "@")
		switch {
		case variable.unknown == "":
			value = before + variable.value + after
		case startsAddress && strings.HasPrefix(after, ":"):
			host := strings.ToLower(strings.ReplaceAll(variable.name, "_", "-")) + variable.value
			value = before + host + after
		default:
			value = before + after
			unknown = cmp.Or(unknown, variable.unknown)
		}
	}
	return value, unknown
}

// composeVariable matches $$, $NAME, ${NAME}, and forms such as ${NAME:-default} whose
// operand contains no further variables. Its groups are the bare name, the name in braces,
// an optional colon, the operator (-, + or ?) and the operand.
var composeVariable = text.LazyRegexp(
	`\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:(:?)([-+?])((?:[^${}]|\{[^${}]*\})*))?\})`)

// interpolate replaces the variables in template according to the Compose specification.
// If the result depends on a variable that is not set, unset is its name. Compose would
// insert an empty string, but the user probably sets the variable before running Compose.
func interpolate(template string, lookup lookupFunc) (result, unset string) {
	const maxNesting = 256

	// Each round replaces the innermost variables.
	var pending substitutions
	for range maxNesting {
		expanded := composeVariable().ReplaceAllStringFunc(template, func(expression string) string {
			return pending.expand(expression, lookup)
		})
		if expanded == template {
			break
		}
		template = expanded
	}
	return pending.apply(template)
}

// expand returns the replacement for a match of composeVariable.
func (s *substitutions) expand(expression string, lookup lookupFunc) string {
	if expression == "$$" {
		return s.add(setting{value: "$"})
	}
	match := composeVariable().FindStringSubmatch(expression)
	bareName := match[1]
	bracedName := match[2]
	colon := match[3]
	operator := match[4]
	operand := match[5]
	name := cmp.Or(bareName, bracedName)

	value, exists := lookup(name)
	isSet := exists
	if colon != "" && value == "" {
		isSet = false // with a colon, the operator treats an empty value as unset
	}

	switch {
	case operator == "-" && !isSet:
		return operand
	case operator == "+" && isSet:
		return operand
	case operator == "+":
		return ""
	case !exists:
		return s.add(setting{name: name, value: value, unknown: name})
	}
	return s.add(setting{name: name, value: value})
}
