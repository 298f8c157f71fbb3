package config

import (
	"maps"
	"regexp"
	"testing"
)

// FuzzJAASFile checks that errors contain nothing from the file, and that the options of a
// module survive the conversion to sasl.jaas.config.
func FuzzJAASFile(f *testing.F) {
	f.Add(`KafkaServer { a.B required username="a\"b" principal=* /* c */; c.D optional; }; // end`)
	f.Add("a.KafkaServer {\n a.B required password=\"x\"y\";\n};")

	f.Fuzz(func(t *testing.T, content string) {
		sections, err := ParseJAASFile(content)
		isSyntaxError := err != nil && len(content) <= maxJAASFileSize
		if isSyntaxError && !fixedSyntaxError.MatchString(err.Error()) {
			t.Fatalf("ParseJAASFile(%q) error = %q, want one of the fixed texts", content, err)
		}

		for _, section := range sections {
			for _, login := range section {
				// ParseLogin rejects a module without a name.
				if login.Module != "" {
					checkLoginRoundTrip(t, login)
				}
			}
		}
	})
}

// fixedSyntaxError matches all syntax errors of ParseJAASFile. Only the line number varies.
var fixedSyntaxError = regexp.MustCompile(`^line \d+: expected (` +
	`a unique section name, but found a duplicate` +
	`|'[{};=]'( after ('}'|the (section|option) name))?` +
	`|a login module or '}'` +
	`|a control flag \(required, requisite, sufficient or optional\)` +
	`|an option or ';'` +
	`|a value in double quotes` +
	`)$`)

// checkLoginRoundTrip checks that formatting and parsing a login preserves its options.
func checkLoginRoundTrip(t *testing.T, login *Login) {
	t.Helper()
	formatted := login.Format()
	parsed, err := ParseLogin(formatted)
	if err != nil {
		t.Fatalf("ParseLogin(%q): %v", formatted, err)
	}
	if !maps.Equal(parsed.Options, login.Options) {
		t.Fatalf("ParseLogin(%q).Options = %v, want %v", formatted, parsed.Options, login.Options)
	}
}
