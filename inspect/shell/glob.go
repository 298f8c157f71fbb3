package shell

import (
	"regexp"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// match is a node that a glob pattern has selected.
type match struct {
	path string // absolute
	name string // the last element of path
	node *tree.Node
}

// matchGlob calls visit for each node that pattern selects below start, in the order of Kafka's
// shell. The pattern is matched one path element at a time. matchGlob reports whether it
// found any node.
func (s *Session) matchGlob(pattern string, start match, visit func(match)) bool {
	element, remainder, _ := strings.Cut(strings.TrimPrefix(pattern, "/"), "/")
	if element == "" {
		visit(start)
		return true
	}

	// A literal name is looked up directly, which avoids listing a large directory.
	names := []string{element}
	if expression := compileGlob(element); expression != nil {
		names = sliceutil.Filter(s.childNames(start.node), expression.MatchString)
	}

	found := false
	for _, name := range names {
		child := match{path: tree.Join(start.path, name), name: name, node: start.node.Child(name)}
		if child.node == nil {
			continue
		}
		foundBelow := s.matchGlob(remainder, child, visit)
		found = found || foundBelow
	}
	return found
}

// compileGlob translates one path element with the wildcards ?, * and {a,b} into a regular
// expression. It returns nil if the element has no wildcard or is malformed. Kafka's shell
// takes such an element literally (org.apache.kafka.shell.glob.GlobComponent).
func compileGlob(element string) *regexp.Regexp {
	source, isGlob := translateGlob(element)
	if !isGlob {
		return nil
	}
	compiled, err := regexp.Compile(`\A` + source + `\z`)
	if err != nil {
		return nil // the expression is too large
	}
	return compiled
}

// translateGlob returns the unanchored regular expression for a path element. For example,
// "x{1,2}*" becomes "x(?:(?:1)|(?:2)).*". isGlob is false if the element has no wildcard or
// is malformed.
func translateGlob(element string) (source string, isGlob bool) {
	var expression strings.Builder
	var hasWildcard, inGroup bool

	runes := []rune(element)
	for i := 0; i < len(runes); i++ {
		switch r := runes[i]; {
		case r == '?':
			hasWildcard = true
			expression.WriteString(".")
		case r == '*':
			hasWildcard = true
			expression.WriteString(".*")
		case r == '\\' && i+1 < len(runes):
			i++ // the next character is literal
			expression.WriteString(regexp.QuoteMeta(string(runes[i])))
		case r == '{' && inGroup:
			return "", false // groups cannot be nested
		case r == '{':
			hasWildcard = true
			inGroup = true
			expression.WriteString("(?:(?:")
		case r == ',' && inGroup:
			expression.WriteString(")|(?:")
		case r == '}' && inGroup:
			inGroup = false
			expression.WriteString("))")
		default:
			expression.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return expression.String(), hasWildcard && !inGroup
}
