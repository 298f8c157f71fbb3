package java_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// TestHashOrderMatchesJava compares HashOrder with the output of JDK 17. Each line of the
// file has a label and a list of keys, separated by tabs. A "keys" line has the insertion
// order, and the lines after it have the iteration orders of three kinds of collections.
func TestHashOrderMatchesJava(t *testing.T) {
	text, err := os.ReadFile("testdata/hash-orders.tsv")
	if err != nil {
		t.Fatal(err)
	}

	var insertionOrder []string
	for line := range strings.Lines(string(text)) {
		label, list, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		var keys []string
		if list != "" {
			keys = strings.Split(list, "\t")
		}

		var buckets int
		switch label {
		case "keys":
			insertionOrder = keys
			continue
		case "added": // new HashSet<>(), followed by add for each key
			buckets = java.DefaultBuckets
		case "set": // new HashSet<>(list)
			buckets = max(java.CopyBuckets(len(insertionOrder)), java.DefaultBuckets)
		case "map": // new HashMap<>(linkedMap)
			buckets = java.CopyBuckets(len(insertionOrder))
		default:
			t.Fatalf("unknown label in line %q", line)
		}

		got := java.HashOrder(insertionOrder, java.StringHash, buckets)
		if !slices.Equal(got, keys) {
			t.Errorf("%s: HashOrder(%q, %d buckets) = %q, want %q", label, insertionOrder, buckets, got, keys)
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
