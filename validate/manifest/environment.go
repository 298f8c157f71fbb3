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
		if !a.literal {
			a.value, _ = interpolate(a.value, p.lookup)
		}
		p.dotenv[a.name] = a.value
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

// environment puts the variables of a service together: those of its env files, over which those of environment win.
func (p *project) environment(s *service) {
	var own settings
	for _, e := range s.environments {
		p.variables(e, &own)
	}
	for _, f := range s.envFiles {
		p.envFile(f, own, s)
	}
	for _, v := range own {
		s.env.set(v)
	}
}

// envFile adds the variables of an env_file: its path, or a mapping with path and required.
func (p *project) envFile(f *node, own settings, s *service) {
	name, required := f.value, true
	if f.kind == yaml.MappingNode {
		name, required = f.text("path"), f.text("required") != "false"
	}
	name, _ = interpolate(name, p.lookup)
	path, lines := p.beside(f.File, name)
	if lines == nil && required {
		s.missing = "its env_file " + name + " cannot be read"
	}
	assignments, err := readDotenv(strings.Join(lines, "\n"))
	if err != nil {
		s.missing = "its env_file " + name + " is broken: " + err.Error()
	}
	for _, a := range assignments {
		v := setting{name: a.name, value: a.value, place: place(path, lines, a.line, 1)}
		if a.inherited && !p.inherit(&v) {
			continue
		}
		if !a.inherited && !a.literal {
			v.interpolate(func(name string) (string, bool) {
				if value, ok := p.lookup(name); ok {
					return value, true
				}
				for _, among := range []settings{own, s.env} {
					if other := among.get(name); other.name != "" && other.unknown == "" {
						return other.value, true
					}
				}
				return "", false
			})
		}
		s.env.set(v)
	}
}

func (v *setting) interpolate(lookup func(string) (string, bool)) {
	var missing string
	if v.value, missing = interpolate(v.value, lookup); missing != "" {
		v.unknown = "$" + missing + " is set neither in .env nor given a default"
	}
}

// needed are variables without which no node starts, so that the environment will have them.
var needed = text.LazyRegexp(`_(PROCESS_ROLES|NODE_ID|QUORUM_VOTERS|BOOTSTRAP_SERVERS|LISTENER_NAMES|LISTENERS)$|CLUSTER_ID$`)

// inherit gives a variable without a value that of the shell Compose runs in. It is false when there is none: Compose leaves the
// variable out then.
func (p *project) inherit(v *setting) bool {
	value, ok := p.lookup(v.name)
	if v.value = value; !ok && needed().MatchString(v.name) {
		v.unknown = "it is passed on from the environment of docker compose"
	}
	return ok || v.unknown != ""
}

// variables adds those of environment, a mapping or a list of NAME=value.
func (p *project) variables(from *node, to *settings) {
	add := func(at finding.Place, name, value string, given bool) {
		v := setting{name: name, value: value, place: at}
		if given {
			v.interpolate(p.lookup)
		} else if !p.inherit(&v) {
			to.remove(name)
			return
		}
		to.set(v)
	}
	for _, item := range from.items {
		if item.kind == yaml.ScalarNode {
			name, value, given := strings.Cut(item.value, "=")
			add(item.Place, name, value, given)
		}
	}
	for _, f := range from.fields {
		at := f.value.Place
		if at.Line != f.key.Line {
			at = f.key.Place
		}
		if f.value.kind == yaml.ScalarNode {
			add(at, f.key.value, f.value.value, !f.value.null)
		}
	}
}

type assignment struct {
	name, value string
	line        int
	// literal values stand in single quotes, and nothing in them is replaced.
	literal   bool
	inherited bool // the name stands alone: the value is that of the environment
}

// assignmentStart is a name and what ends it, perhaps behind an export.
var assignmentStart = text.LazyRegexp(`^(?:export[ \t]+)?([\pL\pN_.\-\[\]]*)[ \t\r]*([=:]|\n|$)[ \t\r]*`)

// readDotenv reads the assignments of an env file as Compose does: comments, blank lines, an export before the name, values in
// quotes, which may go over several lines, and a comment behind a value without them.
//
// A test compares it with compose-go.
func readDotenv(text string) ([]assignment, error) {
	text = strings.TrimPrefix(text, "\uFEFF")
	rest := text
	line := func() int { return 1 + strings.Count(text[:len(text)-len(rest)], "\n") }
	var all []assignment
	for {
		rest = strings.TrimLeftFunc(rest, unicode.IsSpace)
		if rest == "" {
			return all, nil
		}
		if rest[0] == '#' {
			_, rest, _ = strings.Cut(rest, "\n")
			continue
		}
		m := assignmentStart().FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf("line %d is no NAME=value", line())
		}
		a := assignment{name: m[1], line: line(), inherited: m[2] == "" || m[2] == "\n"}
		rest = rest[len(m[0]):]
		if !a.inherited {
			quoted := rest != "" && (rest[0] == '"' || rest[0] == '\'')
			if !quoted {
				a.value, rest, _ = strings.Cut(rest, "\n")
				a.value, _, _ = strings.Cut(a.value, " #")
				a.value = strings.TrimRightFunc(a.value, unicode.IsSpace)
			} else if a.literal = rest[0] == '\''; !a.unquote(&rest) {
				return nil, fmt.Errorf("line %d: the value of %s has no closing quote", a.line, a.name)
			}
		}
		all = append(all, a)
	}
}

// unquote takes a value in quotes from the beginning of a text; false when they are not closed.
func (a *assignment) unquote(rest *string) bool {
	text, quote := *rest, (*rest)[0]
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == quote:
			if a.value = b.String(); !a.literal {
				a.value = escapes().ReplaceAllStringFunc(a.value, unescape)
			}
			*rest = text[i+1:]
			return true
		case text[i] == '\\' && i+1 < len(text) && text[i+1] == quote:
			i++
		case text[i] == '\\' && i+1 < len(text):
			b.WriteByte('\\')
			i++
		}
		b.WriteByte(text[i])
	}
	return false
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
