package shell

import "testing"

func TestCompileGlob(t *testing.T) {
	tests := []struct {
		glob      string
		name      string
		wantMatch bool
	}{
		{glob: "*", name: "anything", wantMatch: true},
		{glob: "a*", name: "abc", wantMatch: true},
		{glob: "a*", name: "bac", wantMatch: false},
		{glob: "a?c", name: "abc", wantMatch: true},
		{glob: "a?c", name: "ac", wantMatch: false},
		{glob: "{a,b}", name: "b", wantMatch: true},
		{glob: "{a,b}", name: "c", wantMatch: false},
		{glob: "x{1,2}y*", name: "x2yz", wantMatch: true},

		// Escaped wildcards and the special characters of regular expressions are literal.
		{glob: `a\**`, name: "a*b", wantMatch: true},
		{glob: `a\**`, name: "ab", wantMatch: false},
		{glob: "a.*", name: "abc", wantMatch: false},
		{glob: "a.*", name: "a.c", wantMatch: true},
		{glob: "*(1)", name: "user(1)", wantMatch: true},
		{glob: "a,b*", name: "a,bc", wantMatch: true},
	}
	for _, test := range tests {
		expression := compileGlob(test.glob)
		if expression == nil {
			t.Errorf("compileGlob(%q) = nil, want an expression", test.glob)
			continue
		}
		if got := expression.MatchString(test.name); got != test.wantMatch {
			t.Errorf("glob %q matches %q = %t, want %t", test.glob, test.name, got, test.wantMatch)
		}
	}
}

func TestCompileGlobTakesPlainAndMalformedElementsLiterally(t *testing.T) {
	for _, element := range []string{"", "abc", "a.b", `a\*`, "{a", "{a{b}}", "a}", `trailing\`} {
		if got := compileGlob(element); got != nil {
			t.Errorf("compileGlob(%q) = %v, want nil", element, got)
		}
	}
}
