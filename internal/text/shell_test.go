package text_test

import (
	"os/exec"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

var shellQuoteTests = []struct {
	name, word, want string
}{
	{name: "empty", word: "", want: "''"},
	{name: "plain path", word: "/var/lib/kafka-1", want: "/var/lib/kafka-1"},
	{name: "space", word: "a b", want: "'a b'"},
	{name: "leading equals sign", word: "=a", want: "'=a'"},
	{name: "single quote", word: "it's", want: `'it'\''s'`},
	{name: "command substitution", word: "$(rm -rf x)", want: "'$(rm -rf x)'"},
	{name: "not ASCII", word: "é", want: "'é'"},
	{name: "newline", word: "a\nb", want: "'a\nb'"},
}

func TestShellQuote(t *testing.T) {
	for _, test := range shellQuoteTests {
		t.Run(test.name, func(t *testing.T) {
			if got := text.ShellQuote(test.word); got != test.want {
				t.Errorf("ShellQuote(%q) = %s, want %s", test.word, got, test.want)
			}
		})
	}
}

func TestShellQuoteRoundTripsThroughShell(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skipf("no shell is available: %v", err)
	}

	for _, test := range shellQuoteTests {
		t.Run(test.name, func(t *testing.T) {
			script := "printf %s " + text.ShellQuote(test.word)
			out, err := exec.Command(sh, "-c", script).Output()
			if err != nil {
				t.Fatalf("sh -c %q: %v", script, err)
			}
			if string(out) != test.word {
				t.Errorf("sh -c %q printed %q, want %q", script, out, test.word)
			}
		})
	}
}
