package encode

import (
	"io"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

func TestScalarsMatchLibrary(t *testing.T) {
	var cache scalarCache
	check := func(t rapid.TB, s string) {
		raw := []byte(strconv.Quote(s))
		for _, inFlow := range []bool{false, true} {
			got := cache.toYAML(raw, inFlow)
			want := marshalScalar(raw, inFlow)
			if string(got) != string(want) {
				t.Fatalf("toYAML(%s, %t) = %s, want %s", raw, inFlow, got, want)
			}
		}
	}

	for _, s := range []string{
		"", "0x1F", "0X_a", "0o7", "0O7", "0b1", "1e3", "1_000", "_1", "1:30", "2026-01-01", "2026-01-01t1:2:3Z",
		"User:a", "User:", "a: b", "a,b", "a,", ",a", ":a", " a", "1g", "FALSE", "Null", "nO", "y", "*",
	} {
		check(t, s)
	}

	scalars := rapid.OneOf(rapid.StringMatching(`[0-9a-zA-Z_./ :,-]{1,8}`), rapid.StringMatching(`[01_][0-9a-z]{0,3}`))
	rapid.Check(t, func(t *rapid.T) {
		for range 50 {
			check(t, scalars.Draw(t, "scalar"))
		}
	})
}

func TestScalarCacheIsBounded(t *testing.T) {
	var cache scalarCache
	for i := range maxCachedScalars + 1 {
		cache.toYAML([]byte(`"*`+strconv.Itoa(i)+`"`), false)
	}
	if got := len(cache.block); got > maxCachedScalars {
		t.Errorf("the cache has %d entries, want at most %d", got, maxCachedScalars)
	}
}

func TestCommonValuesDoNotAllocate(t *testing.T) {
	number := int32(1000)
	name := "name"
	values := []any{&number, &name, &[]int32{1, 2}, &[]string{"a", "b"}, "*"}
	report := Members(func(add func(string, any)) {
		for _, value := range values {
			add("key", value)
		}
	})

	encoder := NewYAMLEncoder(io.Discard)
	allocs := testing.AllocsPerRun(10, func() { encoder.w.writeJSON(report, 0) })
	if allocs > 0 {
		t.Errorf("writing JSON allocated %v times, want 0", allocs)
	}

	for _, s := range []string{"orders", "User:alice", "7hXq_0b", "_hXq", "compact,delete", "1000"} {
		raw := []byte(strconv.Quote(s))
		allocs := testing.AllocsPerRun(10, func() {
			var cache scalarCache
			cache.toYAML(raw, false)
		})
		if allocs > 0 {
			t.Errorf("converting %s to YAML allocated %v times, want 0", raw, allocs)
		}
	}
}
