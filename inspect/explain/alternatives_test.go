package explain

import (
	"regexp"
	"testing"
)

func TestAlternativesMatchLikeTheExpression(t *testing.T) {
	expressions := []string{`abc`, `abc|abd|x\d+`, `^a|b$`, `a(b|c)d|\bx`, `(?i)ABC|X1`, `a\|b|[|]x`}
	texts := []string{"", "abc", "zabd", "acd", "x1", "ax", "a|b", "|x", "ba"}
	for _, expr := range expressions {
		for _, text := range texts {
			want := regexp.MustCompile(expr).MatchString(text)
			if got := lazyAlternatives(expr)().MatchString(text); got != want {
				t.Errorf("%q matches %q: got %t, want %t", expr, text, got, want)
			}
		}
	}
}
