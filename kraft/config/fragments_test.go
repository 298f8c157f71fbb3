package config_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestSecretFragments(t *testing.T) {
	const jaas = "sasl.jaas.config=Module required"
	tests := []struct {
		text string
		want []int
	}{
		{jaas + " password=\n \"example\";\nnode.id=1\n", []int{2}},
		{jaas + "\n username=\"a\" \\\n password=\n# comment\n example;\n", []int{2, 3, 5}},
		{"ssl.keystore.key=-----BEGIN\nAAAA\nbbbb==\n-----END\n", []int{2, 3, 4}},
		{"ssl.key.password=\nmy.example\n", []int{2}},
		{"ssl.key.password\"example\"\n", []int{1}},
		{jaas + " \\\n password=\"example\";\nplugin.option=1\n", nil},
		{"ssl.key.password=example\nregion=west\n", nil},
		{"ssl.key.password=example\nlog_retention_hours=1\n", nil},
		{"KAFKA_SSL_KEY_PASSWORD=example\nKAFKA_NODE_ID=1\n", nil},
		{"ssl.key.password=example\n\nword\n", nil},
		{"node.id=1\nword\n", nil},
	}
	for _, test := range tests {
		got := slices.Sorted(maps.Keys(config.SecretFragments([]byte(test.text))))
		if !slices.Equal(got, test.want) {
			t.Errorf("SecretFragments(%q) = %v, want %v", test.text, got, test.want)
		}
	}
}

func TestProblemsDoNotQuoteSecrets(t *testing.T) {
	for _, text := range []string{
		"num.io.threads=3\\\nssl.key.password=Zq7example\n",
		"ssl.key.password=a\\uZq7example\n",
	} {
		verdict := config.Check([]byte(text), config.Options{Release: release.V4_3})
		if verdict.Refusal == nil {
			t.Errorf("Check(%q) accepted the file, want a refusal", text)
		}
		for _, p := range verdict.Problems {
			if strings.Contains(p.Message+p.Hint, "Zq7") {
				t.Errorf("Check(%q) quotes the secret: %s (%s)", text, p.Message, p.Hint)
			}
		}
	}
}
