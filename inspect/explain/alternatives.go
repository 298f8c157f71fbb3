package explain

import (
	"regexp"
	"regexp/syntax"
	"sync"
)

// A matcher is a regular expression, or its [alternatives].
type matcher interface{ MatchString(text string) bool }

// alternatives are the top-level branches of a regular expression. Package regexp skips quickly to
// the literal with which a branch begins, but must step through every byte for the whole expression.
// On a long line, that takes about a hundred times as long.
type alternatives []*regexp.Regexp

// lazyAlternatives is like text.LazyRegexp, but compiles each branch of expr by itself.
func lazyAlternatives(expr string) func() alternatives {
	return sync.OnceValue(func() alternatives {
		parsed, err := syntax.Parse(expr, syntax.Perl)
		if err != nil || parsed.Op != syntax.OpAlternate {
			return alternatives{regexp.MustCompile(expr)}
		}

		var branches alternatives
		for _, branch := range parsed.Sub {
			branches = append(branches, regexp.MustCompile(branch.String()))
		}
		return branches
	})
}

// MatchString reports whether text contains a match of any branch.
func (a alternatives) MatchString(text string) bool {
	for _, branch := range a {
		if branch.MatchString(text) {
			return true
		}
	}
	return false
}
