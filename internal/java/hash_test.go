package java_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// TestHashOrderMatchesJava reads output of JDK 17 in groups of four lines: the keys in
// insertion order, and the iteration orders of a HashSet that they were added to, of new
// HashSet<>(list) and of new HashMap<>(linkedMap).
func TestHashOrderMatchesJava(t *testing.T) {
	text, err := os.ReadFile("testdata/hash-orders.tsv")
	if err != nil {
		t.Fatal(err)
	}

	orders := map[string]func([]string) []string{
		"added": func(keys []string) []string { return java.HashOrder(keys, java.StringHash, java.DefaultBuckets) },
		"set": func(keys []string) []string {
			return java.HashOrder(keys, java.StringHash, max(java.CopyBuckets(len(keys)), java.DefaultBuckets))
		},
		"map": func(keys []string) []string {
			return java.HashOrder(keys, java.StringHash, java.CopyBuckets(len(keys)))
		},
	}

	var keys []string
	for line := range strings.Lines(string(text)) {
		label, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		var fields []string
		if rest != "" {
			fields = strings.Split(rest, "\t")
		}
		if label == "keys" {
			keys = fields
			continue
		}
		if got := orders[label](keys); !slices.Equal(got, fields) {
			t.Errorf("%s of %q = %q; Java's is %q", label, keys, got, fields)
		}
	}
}

func TestStringHash(t *testing.T) {
	// Values printed by String.hashCode of JDK 17.
	tests := map[string]int32{
		"":                    0,
		"a":                   97,
		"Aa":                  2112,
		"BB":                  2112,
		"/var/lib/kafka/data": -1236548332,
		"😀":                   1772899,
	}
	for text, want := range tests {
		if got := java.StringHash(text); got != want {
			t.Errorf("StringHash(%q) = %d; want %d", text, got, want)
		}
	}
}
