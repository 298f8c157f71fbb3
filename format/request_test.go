package format_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/format"
)

func TestFindInvisibleCharacter(t *testing.T) {
	for id, want := range map[string]rune{
		"x9Vr5NUKQf6WNMfuo6_ETQ": 0,
		"my-cluster":             0,
		"büro":                   0,
		"id\r":                   '\r',
		"id\n":                   '\n',
		"\tid":                   '\t',
		"id ":                    ' ',
		"id\x1b[0m":              '\x1b',
		"id\u00A0":               '\u00A0',
		"\uFEFFid":               '\uFEFF',
		"id\u200B":               '\u200B',
		"\xFF\xFEid":             '\uFFFD',
	} {
		if got, found := format.FindInvisibleCharacter(id); got != want || found != (want != 0) {
			t.Errorf("FindInvisibleCharacter(%q) = %U, %v; want %U", id, got, found, want)
		}
	}
}
