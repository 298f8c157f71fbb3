package release

import (
	"maps"
	"slices"
	"testing"
)

// TestSecretFragments checks which lines are recognized as parts of a secret that a syntax
// error separated from its key.
func TestSecretFragments(t *testing.T) {
	const jaas = "sasl.jaas.config=Module required"
	tests := []struct {
		name string
		text string
		want []int // line numbers
	}{
		{
			name: "value on the next line",
			text: jaas + " password=\n \"example\";\nnode.id=1\n",
			want: []int{2},
		},
		{
			name: "missing backslashes",
			text: jaas + "\n username=\"a\" \\\n password=\n# comment\n example;\n",
			want: []int{2, 3, 5},
		},
		{
			name: "PEM key",
			text: "ssl.keystore.key=-----BEGIN\nAAAA\nbbbb==\n-----END\n",
			want: []int{2, 3, 4},
		},
		{
			name: "PEM key on a joined line",
			text: "broker.rack=assl.keystore.key=-----BEGIN\nAAAA\n-----END\n",
			want: []int{2, 3},
		},
		{
			name: "password on the next line",
			text: "ssl.key.password=\nmy.example\n",
			want: []int{2},
		},
		{
			name: "missing separator",
			text: "ssl.key.password\"example\"\n",
			want: []int{1},
		},
		{
			name: "valid continuation",
			text: jaas + " \\\n password=\"example\";\nplugin.option=1\n",
		},
		{
			name: "unknown key",
			text: "ssl.key.password=example\nregion=west\n",
		},
		{
			name: "misspelled key",
			text: "ssl.key.password=example\nlog_retention_hours=1\n",
		},
		{
			name: "environment variables",
			text: "KAFKA_SSL_KEY_PASSWORD=example\nKAFKA_NODE_ID=1\n",
		},
		{
			name: "after a blank line",
			text: "ssl.key.password=example\n\nword\n",
		},
		{
			name: "no secret",
			text: "node.id=1\nword\n",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := slices.Sorted(maps.Keys(SecretFragments([]byte(test.text))))
			if !slices.Equal(got, test.want) {
				t.Errorf("SecretFragments(%q) = %v, want %v", test.text, got, test.want)
			}
		})
	}
}
