package text_test

import (
	"os/exec"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestShellQuote(t *testing.T) {
	tests := map[string]string{
		"":                 "''",
		"/var/lib/kafka-1": "/var/lib/kafka-1",
		"a b":              "'a b'",
		"=a":               "'=a'",
		"it's":             `'it'\''s'`,
		"$(rm -rf x)":      "'$(rm -rf x)'",
		"é":                "'é'",
		"a\nb":             "'a\nb'",
	}
	for word, want := range tests {
		got := text.ShellQuote(word)
		if got != want {
			t.Errorf("ShellQuote(%q) = %s, want %s", word, got, want)
		}

		// If a shell is available, it must read the quoted word back unchanged.
		sh, err := exec.LookPath("sh")
		if err != nil {
			continue
		}
		if out, err := exec.Command(sh, "-c", "printf %s "+got).Output(); err != nil || string(out) != word {
			t.Errorf("sh printed %s as %q, %v, want %q", got, out, err, word)
		}
	}
}
