package manifest

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// beside reads a file that another one names; nil when it cannot be read.
func (t *tree) beside(from, name string) (path string, lines []string) {
	path = name
	if !filepath.IsAbs(name) {
		path = filepath.Join(filepath.Dir(from), name)
	}
	if t.lines[path] == nil && t.around.ReadFile != nil {
		if data, err := t.around.ReadFile(path); err == nil {
			t.lines[path] = splitLines(data)
		}
	}
	return path, t.lines[path]
}

func (p *project) readEnvironment() {
	_, lines := p.beside(p.result.File, ".env")
	assignments, _ := readDotenv(strings.Join(lines, "\n")) // Compose says what is wrong with it
	for _, a := range assignments {
		p.dotenv[a.name], _ = interpolate(a.value, p.lookup)
	}
}

// lookup finds a variable for interpolation: the environment that Compose runs in wins over .env.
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

// envFile adds the variables of an env_file: its path, or a mapping with path and required.
func (p *project) envFile(f *node, s *service) {
	name, _ := interpolate(cmp.Or(f.text("path"), f.value), p.lookup)
	path, lines := p.beside(f.File, name)
	if lines == nil && f.text("required") != "false" {
		s.missing = "env_file " + name + " cannot be read"
	}
	assignments, err := readDotenv(strings.Join(lines, "\n"))
	if err != nil {
		s.missing = "env_file " + name + " is invalid: " + err.Error()
	}
	lookup := func(name string) (string, bool) {
		if value, ok := p.lookup(name); ok {
			return value, true
		}
		for _, among := range []settings{s.own, s.env} {
			if other := among.get(name); other.name != "" && other.unknown == "" {
				return other.value, true
			}
		}
		return "", false
	}
	for _, a := range assignments {
		if v := (setting{name: a.name, value: a.value, place: place(path, lines, a.line, 1)}); p.resolve(&v, !a.inherited, lookup) {
			s.env.set(v)
		}
	}
}

// needed are variables without which no node starts, so that the environment will have them.
var needed = text.LazyRegexp(`_(PROCESS_ROLES|NODE_ID|QUORUM_VOTERS|BOOTSTRAP_SERVERS|LISTENER_NAMES|LISTENERS)$|CLUSTER_ID$`)

// resolve replaces the variables in a value that is given. A variable without one gets that of the shell Compose runs in; resolve is false when
// there is none: Compose leaves the variable out then.
func (p *project) resolve(v *setting, given bool, lookup func(string) (string, bool)) bool {
	if given {
		if v.value, v.unknown = interpolate(v.value, lookup); v.unknown != "" {
			v.unknown = "$" + v.unknown + " is not set in .env and has no default"
		}
		return true
	}
	value, ok := p.lookup(v.name)
	if v.value = value; !ok && needed().MatchString(v.name) {
		v.unknown = "the value comes from the environment of docker compose"
	}
	return ok || v.unknown != ""
}

// variables adds those of a service's environment, a mapping or a list of NAME=value.
func (p *project) variables(from *node, to *settings) {
	add := func(at finding.Place, name, value string, given bool) {
		if v := (setting{name: name, value: value, place: at}); p.resolve(&v, given, p.lookup) {
			to.set(v)
		} else {
			to.remove(name)
		}
	}
	for _, item := range from.list("environment") {
		if item.value != "" {
			name, value, given := strings.Cut(item.value, "=")
			add(item.Place, name, value, given)
		}
	}
	for _, f := range from.pairs("environment") {
		at := f.value.Place
		if at.Line != f.key.Line {
			at = f.key.Place
		}
		if f.value.kind == yaml.ScalarNode {
			add(at, f.key.value, f.value.value, !f.value.null)
		}
	}
}

// assignment is a line of an env file. Variables in its value are still to be replaced, and a dollar that is meant as such is $$.
type assignment struct {
	name, value string
	line        int
	inherited   bool // the name stands alone: the value is that of the environment
}

// dotenvEntry is a comment, or a name, perhaps behind an export. Unless the name stands alone, a value in quotes or the rest of the line follows.
var dotenvEntry = text.LazyRegexp(`^#.*|^(?:export[ \t]+)?([\pL\pN_.\-\[\]]*)[ \t\r]*` +
	`(?:\n|$|([=:])[ \t\r]*(?:(?s:("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'))|(.*)))`)

// readDotenv reads the assignments of an env file as Compose does: comments, blank lines, an export before the name, values in
// quotes, which may go over several lines, and a comment behind a value without them.
//
// A test compares it with compose-go.
func readDotenv(text string) (all []assignment, err error) {
	text, line := strings.TrimRightFunc(text, unicode.IsSpace), 1 // line is that at which text begins
	for rest := strings.TrimPrefix(text, "\uFEFF"); rest != ""; {
		rest = strings.TrimLeftFunc(rest, unicode.IsSpace)
		text, line = rest, line+strings.Count(text[:len(text)-len(rest)], "\n")
		m := dotenvEntry().FindStringSubmatch(rest)
		switch {
		case m == nil:
			return nil, fmt.Errorf("line %d: expected NAME=value", line)
		case strings.IndexAny(m[4], `"'`) == 0:
			return nil, fmt.Errorf("line %d: the value of %s has no closing quote", line, m[1])
		case m[3] != "":
			all = append(all, assignment{m[1], unquote(m[3]), line, false})
		case rest[0] != '#':
			value, _, _ := strings.Cut(m[4], " #")
			all = append(all, assignment{m[1], strings.TrimRightFunc(value, unicode.IsSpace), line, m[2] == ""})
		}
		rest = rest[len(m[0]):]
	}
	return all, nil
}

// unquote returns the value in a pair of quotes. In single ones nothing is replaced.
func unquote(text string) string {
	quote := text[:1]
	text = strings.NewReplacer(`\\`, `\\`, `\`+quote, quote).Replace(text[1 : len(text)-1])
	if quote == "'" {
		return strings.ReplaceAll(text, "$", "$$")
	}
	return escapes().ReplaceAllStringFunc(text, unescape)
}

// escapes are the sequences that have a meaning in double quotes.
var escapes = text.LazyRegexp(`\\(?:[abcfnrtv$"\\]|0\d{0,3})`)

func unescape(sequence string) string {
	if sequence == `\$` {
		return "$$" // which stands for a dollar when variables are replaced
	}
	if sequence[1] == '0' {
		sequence = `\` + sequence[2:]
	}
	value, _, _, err := strconv.UnquoteChar(sequence, '"')
	if err != nil {
		return sequence
	}
	return string(value)
}

// holes are the values that a text is to be filled in with, each of which a rune of its own stands for until the text is complete: only
// then it shows which of them are needed, and what is around them.
type holes []setting

const firstHole = 0x100000 // of the runes that no text has

func (h *holes) add(v setting) string {
	*h = append(*h, v)
	return string(rune(firstHole + len(*h) - 1))
}

// fill puts the values in. An unknown one makes the whole text unknown. But where the host of a listener or a voter is wanted, the name of
// its variable stands in for it.
func (h holes) fill(text string) (value, unknown string) {
	for i, v := range h {
		before, after, needed := strings.Cut(text, string(rune(firstHole+i)))
		isHost := (strings.HasSuffix(before, "://") || strings.HasSuffix(before, "@")) && strings.HasPrefix(after, ":")
		switch {
		case !needed:
		case v.unknown == "":
			text = before + v.value + after
		case isHost:
			text = before + strings.ToLower(strings.ReplaceAll(v.name, "_", "-")) + v.value + after
		default:
			text, unknown = before+after, cmp.Or(unknown, v.unknown)
		}
	}
	return text, unknown
}

// variable is $$, which stands for one dollar, $NAME, ${NAME}, or ${NAME} with an operator and a text in which nothing is left to replace:
// :- - :? ? :+ or +, of which those with a colon count an empty value as none.
var variable = text.LazyRegexp(`\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:(:?)([-+?])((?:[^${}]|\{[^${}]*\})*))?\})`)

// interpolate replaces the variables of text as the Compose specification says, the inner ones first. Unknown names a variable that is set
// nowhere: Compose would put nothing in its place, but whoever starts the containers will have set it.
func interpolate(text string, env func(string) (string, bool)) (result, unknown string) {
	const deepest = 256
	var h holes
	for range deepest {
		before := text
		text = variable().ReplaceAllStringFunc(text, func(match string) string {
			m := variable().FindStringSubmatch(match)
			if match == "$$" {
				return h.add(setting{value: "$"})
			}
			v := setting{name: m[1] + m[2]}
			value, ok := env(v.name)
			set := ok && (value != "" || m[3] == "")
			switch {
			case m[4] == "-" && !set, m[4] == "+" && set:
				return m[5]
			case m[4] == "+":
				return ""
			case !ok:
				v.unknown = v.name
			}
			v.value = value
			return h.add(v)
		})
		if text == before {
			break
		}
	}
	return h.fill(text)
}
