package java_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// hashOrderCase is the recorded iteration order of one Java collection.
type hashOrderCase struct {
	collection     string // "added", "set" or "map"; see initialBuckets
	insertionOrder []string
	iterationOrder []string
}

// readHashOrderCases returns the orders that were recorded with JDK 17. Each line of the
// file has a label and a list of keys, separated by tabs. A "keys" line has the insertion
// order, and each line after it has the iteration order of one kind of collection.
func readHashOrderCases(t *testing.T) []hashOrderCase {
	t.Helper()
	text, err := os.ReadFile("testdata/hash-orders.tsv")
	if err != nil {
		t.Fatal(err)
	}

	var cases []hashOrderCase
	var insertionOrder []string
	for line := range strings.Lines(string(text)) {
		label, list, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		var keys []string
		if list != "" {
			keys = strings.Split(list, "\t")
		}

		if label == "keys" {
			insertionOrder = keys
			continue
		}
		cases = append(cases, hashOrderCase{collection: label, insertionOrder: insertionOrder, iterationOrder: keys})
	}
	return cases
}

// initialBuckets returns the capacity with which Java created a collection for keyCount keys.
func initialBuckets(t *testing.T, collection string, keyCount int) int {
	t.Helper()
	switch collection {
	case "added": // new HashSet<>(), followed by add for each key
		return java.DefaultBuckets
	case "set": // new HashSet<>(list)
		return max(java.CopyBuckets(keyCount), java.DefaultBuckets)
	case "map": // new HashMap<>(linkedMap)
		return java.CopyBuckets(keyCount)
	}
	t.Fatalf("unknown collection %q in the test data", collection)
	return 0
}

func TestHashOrderMatchesJava(t *testing.T) {
	for _, test := range readHashOrderCases(t) {
		buckets := initialBuckets(t, test.collection, len(test.insertionOrder))
		got := java.HashOrder(test.insertionOrder, java.StringHash, buckets)
		if !slices.Equal(got, test.iterationOrder) {
			t.Errorf("%s: HashOrder(%q, %d buckets) = %q, want %q",
				test.collection, test.insertionOrder, buckets, got, test.iterationOrder)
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
