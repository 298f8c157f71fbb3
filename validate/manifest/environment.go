package manifest

// This file resolves the environment of Compose services: the environment section, env
// files, and the interpolation of variables.

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// lookupFunc returns the value of a variable and whether the variable is set.
type lookupFunc func(name string) (string, bool)

// loadDotenv reads the .env file in the directory of the Compose file.
func (p *project) loadDotenv() {
	_, lines := p.readReferencedFile(p.result.File, ".env")
	assignments, _ := readDotenv(strings.Join(lines, "\n")) // Compose itself reports syntax errors
	for _, a := range assignments {
		p.dotenv[a.name], _ = interpolate(a.value, p.lookup)
	}
}

// lookup returns a variable for interpolation. The environment in which Compose runs takes
// precedence over the .env file.
func (p *project) lookup(name string) (string, bool) {
	if p.around.Env != nil {
		if value, ok := p.around.Env(name); ok {
			p.resolved[value] = "${" + name + "}"
			return value, true
		}
	}
	value, ok := p.dotenv[name]
	return value, ok
}

// readEnvFile adds the variables of an env_file entry to s. The entry is a path, or a
// mapping with the keys path and required.
func (p *project) readEnvFile(entry *node, s *service) {
	name, _ := interpolate(cmp.Or(entry.text("path"), entry.value), p.lookup)
	path, lines := p.readReferencedFile(entry.File, name)
	if lines == nil && entry.text("required") != "false" {
		s.missing = "env_file " + name + " cannot be read"
	}
	assignments, err := readDotenv(strings.Join(lines, "\n"))
	if err != nil {
		s.missing = "env_file " + name + " is invalid: " + err.Error()
	}

	// Values in an env file can also refer to the service's own variables.
	lookup := func(name string) (string, bool) {
		if value, ok := p.lookup(name); ok {
			return value, true
		}
		for _, scope := range []settings{s.environment, s.env} {
			if variable := scope.get(name); variable.name != "" && variable.unknown == "" {
				return variable.value, true
			}
		}
		return "", false
	}
	for _, a := range assignments {
		if variable, ok := p.evaluate(a, lookup); ok {
			variable.place = newPlace(path, lines, a.line, 1)
			s.env.set(variable)
		}
	}
}

// readEnvironment merges the environment section of a service definition into env. The
// section is a list of NAME=value or a mapping.
func (p *project) readEnvironment(definition *node, env *settings) {
	assign := func(a assignment, source *node) {
		variable, ok := p.evaluate(a, p.lookup)
		if !ok {
			env.remove(a.name)
			return
		}
		variable.place = source.Place
		env.set(variable)
	}

	for _, item := range definition.list("environment") {
		if item.value != "" {
			name, value, hasValue := strings.Cut(item.value, "=")
			assign(assignment{name: name, value: value, inherited: !hasValue}, item)
		}
	}
	for _, f := range definition.pairs("environment") {
		if f.value.kind != yaml.ScalarNode {
			continue
		}
		source := f.value
		if f.value.Line != f.key.Line {
			source = f.key
		}
		assign(assignment{name: f.key.value, value: f.value.value, inherited: f.value.null}, source)
	}
}

// essentialVariable matches the variables without which a node cannot start.
var essentialVariable = text.LazyRegexp(
	`_(PROCESS_ROLES|NODE_ID|QUORUM_VOTERS|BOOTSTRAP_SERVERS|LISTENER_NAMES|LISTENERS)$|CLUSTER_ID$`)

// evaluate returns the variable that an assignment defines, using lookup for references in
// its value. It returns false for an inherited variable that is not set, which Compose omits.
func (p *project) evaluate(a assignment, lookup lookupFunc) (setting, bool) {
	if !a.inherited {
		value, unset := interpolate(a.value, lookup)
		variable := setting{name: a.name, value: value}
		if unset != "" {
			variable.unknown = "$" + unset + " is not set in .env and has no default"
		}
		return variable, true
	}

	if value, ok := p.lookup(a.name); ok {
		return setting{name: a.name, value: value}, true
	}

	// The user who starts the containers must be setting an essential variable.
	if essentialVariable().MatchString(a.name) {
		return setting{name: a.name, unknown: "the value comes from the environment of docker compose"}, true
	}
	return setting{}, false
}

// assignment is an entry of an env file or of an environment section.
type assignment struct {
	name      string
	value     string // not yet interpolated; a literal dollar sign is $$
	line      int    // the line number in an env file
	inherited bool   // the entry has only a name, so the value comes from the environment
}

// dotenvEntry matches a comment or an entry of an env file. Its groups are the name, the
// separator, a quoted value and an unquoted value.
var dotenvEntry = text.LazyRegexp(`^#.*|^(?:export[ \t]+)?([\pL\pN_.\-\[\]]*)[ \t\r]*` +
	`(?:\n|$|([=:])[ \t\r]*(?:(?s:("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'))|(.*)))`)

// readDotenv parses an env file as Compose does. It supports comments, blank lines,
// "export" before a name, and quoted values that may span lines. The tests compare it with
// compose-go.
func readDotenv(content string) ([]assignment, error) {
	rest := strings.TrimPrefix(strings.TrimRightFunc(content, unicode.IsSpace), "\uFEFF")
	line := 1
	advance := func(length int) {
		line += strings.Count(rest[:length], "\n")
		rest = rest[length:]
	}

	var assignments []assignment
	for rest != "" {
		advance(len(rest) - len(strings.TrimLeftFunc(rest, unicode.IsSpace)))
		match := dotenvEntry().FindStringSubmatch(rest)
		if match == nil {
			return nil, fmt.Errorf("line %d: expected NAME=value", line)
		}

		name := match[1]
		separator := match[2]
		quoted := match[3]
		unquoted := match[4]
		switch {
		case startsWithQuote(unquoted):
			return nil, fmt.Errorf("line %d: the value of %s has no closing quote", line, name)
		case quoted != "":
			assignments = append(assignments, assignment{name: name, value: unquote(quoted), line: line})
		case rest[0] != '#':
			value, _, _ := strings.Cut(unquoted, " #")
			assignments = append(assignments, assignment{
				name:      name,
				value:     strings.TrimRightFunc(value, unicode.IsSpace),
				line:      line,
				inherited: separator == "",
			})
		}
		advance(len(match[0]))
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

// composeVariable matches $$, $NAME, ${NAME}, and ${NAME} with an operator and an operand
// that contains no further variables. Its groups are the bare name, the name in braces, an
// optional colon, the operator (-, + or ?) and the operand.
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
	name := match[1] + match[2]
	operator := match[4]
	operand := match[5]

	// With a colon, the operator treats an empty value as unset.
	value, exists := lookup(name)
	hasColon := match[3] != ""
	isSet := exists && (value != "" || !hasColon)
	switch {
	case operator == "-" && !isSet, operator == "+" && isSet:
		return operand
	case operator == "+":
		return ""
	case !exists:
		return s.add(setting{name: name, value: value, unknown: name})
	}
	return s.add(setting{name: name, value: value})
}
