package encode

import (
	"io"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// checkMatchesLibrary verifies that the cache converts s as the YAML library does.
func checkMatchesLibrary(t rapid.TB, cache *scalarCache, s string) {
	t.Helper()
	quoted := []byte(strconv.Quote(s))
	contexts := map[string]yamlContext{"block": blockContext, "flow": flowContext}
	for name, context := range contexts {
		got := cache.toYAML(quoted, context)
		want := marshalScalar(quoted, context)
		if string(got) != string(want) {
			t.Fatalf("toYAML(%s) in %s context = %s, want %s", quoted, name, got, want)
		}
	}
}

func TestAmbiguousScalarsMatchLibrary(t *testing.T) {
	tests := map[string][]string{
		"empty":          {""},
		"numbers":        {"0x1F", "0X_a", "0o7", "0O7", "0b1", "1e3", "1_000", "1:30"},
		"almost numbers": {"_1", "1g"},
		"timestamps":     {"2026-01-01", "2026-01-01t1:2:3Z"},
		"punctuation":    {"User:a", "User:", "a: b", "a,b", "a,", ",a", ":a", " a", "*"},
		"keywords":       {"FALSE", "Null", "nO", "y"},
	}

	for name, scalars := range tests {
		t.Run(name, func(t *testing.T) {
			var cache scalarCache
			for _, s := range scalars {
				checkMatchesLibrary(t, &cache, s)
			}
		})
	}
}

func TestRandomScalarsMatchLibrary(t *testing.T) {
	const scalarsPerCheck = 50
	nameLike := rapid.StringMatching(`[0-9a-zA-Z_./ :,-]{1,8}`)
	numberLike := rapid.StringMatching(`[01_][0-9a-z]{0,3}`)
	scalars := rapid.OneOf(nameLike, numberLike)

	var cache scalarCache // shared, so that repeated scalars exercise cache hits
	rapid.Check(t, func(t *rapid.T) {
		for range scalarsPerCheck {
			checkMatchesLibrary(t, &cache, scalars.Draw(t, "scalar"))
		}
	})
}

func TestScalarCacheIsBounded(t *testing.T) {
	var cache scalarCache
	for i := range maxCachedScalars + 1 {
		// The asterisk rules out the fast paths, which bypass the cache.
		cache.toYAML([]byte(`"*`+strconv.Itoa(i)+`"`), blockContext)
	}
	if got := len(cache.byContext[blockContext]); got > maxCachedScalars {
		t.Errorf("the cache has %d entries, want at most %d", got, maxCachedScalars)
	}
}

func TestWriteJSONDoesNotAllocateForCommonTypes(t *testing.T) {
	number := int32(1000)
	name := "name"
	values := []any{&number, &name, &[]int32{1, 2}, &[]string{"a", "b"}, "*"}
	report := Members(func(add func(string, any)) {
		for _, value := range values {
			add("key", value)
		}
	})

	w := writer{out: io.Discard}
	allocs := testing.AllocsPerRun(10, func() { w.writeJSON(report, 0) })
	if allocs > 0 {
		t.Errorf("writeJSON allocated %v times, want 0", allocs)
	}
}

func TestToYAMLDoesNotAllocateForCommonStrings(t *testing.T) {
	common := []string{"orders", "User:alice", "7hXq_0b", "_hXq", "compact,delete", "1000"}
	for _, s := range common {
		quoted := []byte(strconv.Quote(s))
		allocs := testing.AllocsPerRun(10, func() {
			var cache scalarCache // empty, so that only a fast path avoids allocations
			cache.toYAML(quoted, blockContext)
		})
		if allocs > 0 {
			t.Errorf("toYAML(%s) allocated %v times, want 0", quoted, allocs)
		}
	}
}
