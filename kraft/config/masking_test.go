package config_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestProblemsDoNotQuoteSecrets(t *testing.T) {
	const secret = "Zq7"
	tests := []struct{ name, text string }{
		{name: "stray backslash", text: "num.io.threads=3\\\nssl.key.password=" + secret + "example\n"},
		{name: "malformed escape", text: "ssl.key.password=a\\u" + secret + "example\n"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := config.Check([]byte(test.text), config.Options{Release: release.V4_3})
			if verdict.Refusal == nil {
				t.Errorf("Check(%q) accepted the file, want a refusal", test.text)
			}
			for _, problem := range verdict.Problems {
				if strings.Contains(problem.Message+problem.Hint, secret) {
					t.Errorf("Check(%q) quotes the secret: %s (%s)", test.text, problem.Message, problem.Hint)
				}
			}
		})
	}
}
