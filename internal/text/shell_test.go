package text_test

import (
	"os/exec"
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/testkit/shells"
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

func TestScriptQuote(t *testing.T) {
	for _, test := range shellQuoteTests {
		t.Run(test.name, func(t *testing.T) {
			if got := text.ScriptQuote(test.word); got != test.want {
				t.Errorf("ScriptQuote(%q) = %s, want %s", test.word, got, test.want)
			}
		})
	}
}

func TestScriptQuoteRoundTripsThroughShell(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		for _, test := range shellQuoteTests {
			script := "printf %s " + text.ScriptQuote(test.word)
			out, err := exec.Command(shell, "-c", script).Output()
			if err != nil || string(out) != test.word {
				t.Errorf("%q printed %q (error: %v), want %q", script, out, err, test.word)
			}
		}
	})
}

func TestShellQuoteKeepsWordOnOneLine(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skipf("bash is not available: %v", err)
	}

	for _, word := range []string{"a b", "a\nb", "a\n\n", "it's\t\\n$HOME", "\x1b[2Jé\xff"} {
		quoted := text.ShellQuote(word)
		out, err := exec.Command(bash, "-c", "printf %s "+text.Escape(quoted)).Output()
		if err != nil || string(out) != word {
			t.Errorf("bash read ShellQuote(%q) = %s as %q (error: %v), want the word", word, quoted, out, err)
		}
	}
}

// TestAddressOrPlaceholder checks that an address with shell metacharacters is replaced.
func TestAddressOrPlaceholder(t *testing.T) {
	tests := map[string]string{
		"host-1.example:9093":  "host-1.example:9093",
		"[2001:db8::1%eth0]:1": "[2001:db8::1%eth0]:1",
		"my_host:65535":        "my_host:65535",
		"$(id):1":              "HOST:PORT",
		"a b:1":                "HOST:PORT",
		"a|b:1":                "HOST:PORT",
		"a&b:1":                "HOST:PORT",
		":1":                   "HOST:PORT",
		"host":                 "HOST:PORT",
		"host:$x":              "HOST:PORT",
		"":                     "HOST:PORT",
	}
	for server, want := range tests {
		if got := text.AddressOrPlaceholder(server, "HOST:PORT"); got != want {
			t.Errorf("AddressOrPlaceholder(%q) = %q, want %q", server, got, want)
		}
	}
}
