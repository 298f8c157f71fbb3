package shell

// This file expands words with package expand, while tracking which parts are unknown.

import (
	"io"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// expansion gives package expand access to the variables while words are expanded.
type expansion struct {
	*interpreter
	// results holds the values of the parts that resolve has replaced, under names that
	// no script can use.
	results map[string]string
	// optional are the variables that the current part tests, as in ${NAME:-default}.
	optional map[string]bool
	// placeholder is the first placeholder that the current part has read, or "" if the
	// part has read only known values.
	placeholder string
}

func (in *interpreter) newExpansion() *expansion {
	return &expansion{interpreter: in, results: map[string]string{}}
}

// placeholderOr returns the placeholder that the current part has read, or value if the
// part has read none.
func (e *expansion) placeholderOr(value string) string {
	if e.placeholder != "" {
		return e.placeholder
	}
	return value
}

// config returns the settings with which package expand calls back into e.
func (e *expansion) config() *expand.Config {
	// Without ReadDir2, package expand does not look at the file system.
	return &expand.Config{Env: e, CmdSubst: e.substitute}
}

// Get implements [expand.Environ].
func (e *expansion) Get(name string) expand.Variable {
	if e.err != nil {
		return expand.Variable{} // a word can repeat a long variable thousands of times
	}
	if name == "@" || name == "*" {
		e.noteRead(strings.Join(e.params, " "))
		return expand.Variable{Set: true, Kind: expand.Indexed, List: e.params}
	}
	if v := e.variables[name]; v.isArray {
		e.noteRead(v.value)
		return expand.Variable{Set: true, Kind: expand.Indexed, List: v.elements()}
	}
	value, set := e.lookup(name)
	if !set {
		return expand.Variable{}
	}
	e.noteRead(value)
	return expand.Variable{Set: true, Kind: expand.String, Str: value}
}

// lookup returns a variable or a positional parameter. A variable that the script has not
// set is Undefined, because the image may set it.
func (e *expansion) lookup(name string) (value string, set bool) {
	if result, found := e.results[name]; found {
		return result, true
	}
	if v, found := e.variables[name]; found {
		return v.value, v.set
	}
	if position, err := strconv.Atoi(name); err == nil && position > 0 {
		if position > len(e.params) {
			return "", false
		}
		return e.params[position-1], true
	}

	if name == "#" {
		return strconv.Itoa(len(e.params)), true
	}

	// An unset IFS selects the default word splitting. In ${NAME:-default}, the default is
	// assumed to apply unless the container has variables with unknown names.
	isAssumedUnset := e.optional[name] && !e.hasMoreEnv
	if name == "IFS" || isAssumedUnset {
		return "", false
	}

	// This also answers the query for ~user, which would otherwise read this machine's users.
	return Undefined, true
}

// noteRead accounts for reading value, and remembers its first placeholder.
func (e *expansion) noteRead(value string) {
	e.spend(len(value) + 1)
	for _, r := range value {
		if isPlaceholder(r) {
			e.placeholder = e.placeholderOr(string(r))
			return
		}
	}
}

// Each implements [expand.Environ]. It is called for ${!PREFIX*}, which is not interpreted.
func (e *expansion) Each(func(string, expand.Variable) bool) { e.placeholder = Computed }

// Set implements [expand.WriteEnviron], for ${NAME:=default} and $((NAME++)).
func (e *expansion) Set(name string, v expand.Variable) error {
	e.assign(name, e.placeholderOr(v.String()))
	return e.err
}

// substitute interprets a command substitution and writes its output to w.
func (e *expansion) substitute(w io.Writer, command *syntax.CmdSubst) error {
	output := e.capture(func() {
		e.subshell(func() status { return e.statements(command.Stmts) })
	})
	e.noteRead(output)
	if e.err != nil {
		return e.err
	}
	_, err := io.WriteString(w, output)
	return err
}

// resolve evaluates each expansion in a word separately, and replaces it with a reference to
// its result. An unknown value then affects only its own part of the word.
func (e *expansion) resolve(parts []syntax.WordPart) []syntax.WordPart {
	resolved := make([]syntax.WordPart, len(parts))
	for i, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit, *syntax.SglQuoted:
			resolved[i] = part
		case *syntax.DblQuoted:
			resolved[i] = &syntax.DblQuoted{Parts: e.resolve(part.Parts)}
		default:
			resolved[i] = e.resolveExpansion(part)
		}
	}
	return resolved
}

// resolveExpansion evaluates one expansion and returns a reference to the result.
func (e *expansion) resolveExpansion(part syntax.WordPart) syntax.WordPart {
	if param, ok := part.(*syntax.ParamExp); ok && isPlainReference(param) {
		return part
	}
	e.spend(sourceLength(part))
	if e.err != nil {
		return &syntax.Lit{Value: Computed}
	}

	e.placeholder = ""
	e.optional = optionalVariables(part)
	value, err := expand.Literal(e.config(), &syntax.Word{Parts: []syntax.WordPart{part}})
	e.optional = nil
	e.spend(len(value))

	// An operator such as ${NAME##*-} would cut through a placeholder as if it were text.
	_, isCommand := part.(*syntax.CmdSubst)
	mayCutPlaceholder := e.placeholder != "" && !isCommand
	if err != nil || len(value) > maxValue || mayCutPlaceholder {
		value = e.placeholderOr(Computed)
	}

	// The space keeps the name from colliding with a variable of the script.
	name := "result " + strconv.Itoa(len(e.results))
	e.results[name] = value
	return &syntax.ParamExp{Param: &syntax.Lit{Value: name}}
}

// isPlainReference reports whether an expansion is $NAME, ${NAME} or ${NAME[@]}.
func isPlainReference(p *syntax.ParamExp) bool {
	isIndirectOrLength := p.Excl || p.Length // ${!NAME} or ${#NAME}
	transformsValue := p.Slice != nil || p.Repl != nil || p.Exp != nil
	if p.Param == nil || isIndirectOrLength || transformsValue {
		return false
	}
	if p.Index == nil {
		return true
	}
	index, isWord := p.Index.(*syntax.Word)
	return isWord && index.Lit() == "@"
}

// sourceLength returns the number of bytes that node occupies in the script.
func sourceLength(node syntax.Node) int { return int(node.End().Offset() - node.Pos().Offset()) }

// optionalVariables returns the variables for which part tests whether they are set.
func optionalVariables(part syntax.WordPart) map[string]bool {
	names := map[string]bool{}
	syntax.Walk(part, func(node syntax.Node) bool {
		if p, ok := node.(*syntax.ParamExp); ok && p.Exp != nil && p.Param != nil {
			switch p.Exp.Op {
			case syntax.DefaultUnset, syntax.DefaultUnsetOrNull, syntax.AssignUnset, syntax.AssignUnsetOrNull,
				syntax.AlternateUnset, syntax.AlternateUnsetOrNull:
				names[p.Param.Value] = true
			default:
				// The other operators do not supply a value for an unset variable.
			}
		}
		return true
	})
	return names
}

// fields expands the words of a command.
func (in *interpreter) fields(words []*syntax.Word) []string {
	var fields []string
	for _, word := range words {
		e := in.newExpansion()
		for field, err := range expand.FieldsSeq(e.config(), &syntax.Word{Parts: e.resolve(word.Parts)}) {
			if err != nil || !in.spend(len(field)+workPerStep) {
				fields = append(fields, Computed)
				break
			}
			fields = append(fields, field)
		}
	}
	return fields
}

// An expandFunc is a function of package expand, such as [expand.Literal].
type expandFunc func(*expand.Config, *syntax.Word) (string, error)

// expandWord expands a word to one string. It returns Computed if the expansion fails.
func (in *interpreter) expandWord(word *syntax.Word, expandOne expandFunc) string {
	if word == nil {
		return ""
	}
	e := in.newExpansion()
	value, err := expandOne(e.config(), &syntax.Word{Parts: e.resolve(word.Parts)})
	if err != nil || !in.spend(len(value)) {
		return Computed
	}
	return value
}

// literal expands a word without splitting it into fields.
func (in *interpreter) literal(word *syntax.Word) string { return in.expandWord(word, expand.Literal) }
