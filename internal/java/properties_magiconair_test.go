package java

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"github.com/magiconair/properties"
)

// parseWithLibrary parses data with magiconair/properties, configured to be as close to Java
// as possible.
func parseWithLibrary(data []byte) (map[string]string, error) {
	loader := properties.Loader{Encoding: properties.ISO_8859_1, DisableExpansion: true}
	p, err := loader.LoadBytes(data)
	if err != nil {
		return nil, err
	}
	return p.Map(), nil
}

// parseToMap parses data with ParseProperties. After an error, the map still has the valid
// entries.
func parseToMap(data []byte) (map[string]string, error) {
	p, err := ParseProperties(data)
	values := make(map[string]string)
	for _, e := range p.EffectiveEntries() {
		values[e.Key] = e.Value
	}
	return values, err
}

// TestLibraryDiffersFromJava records the inputs on which the library differs from Java, which are
// the reason that this package has its own parser.
func TestLibraryDiffersFromJava(t *testing.T) {
	inputs := map[string]string{
		"CRLF after a continuation": "a=b\\\r\nc=d\r\n",
		"continuation in a key":     "a\\\nb=c\n",
		"backslash at the end":      "a=b\\",
		"empty key":                 "=b\n",
		"surrogate pair":            `a=\uD83D\uDE00`,
	}

	for name, input := range inputs {
		t.Run(name, func(t *testing.T) {
			ours, err := parseToMap([]byte(input))
			if err != nil {
				t.Fatalf("ParseProperties(%q): %v", input, err)
			}
			theirs, err := parseWithLibrary([]byte(input))
			if err == nil && maps.Equal(ours, theirs) {
				t.Errorf("both parsers read %q as %q, want the library to fail or differ", input, ours)
			}
		})
	}
}

// isInCommonSubset reports whether data avoids the features on which Java and the library
// differ, such as continuation lines, Unicode escapes, form feeds and empty keys.
func isInCommonSubset(data []byte) bool {
	hasContinuation := bytes.Contains(data, []byte("\\\n")) || bytes.HasSuffix(data, []byte("\\"))
	hasControlChar := bytes.ContainsAny(data, "\f\r\x00")
	hasUnicodeEscape := bytes.Contains(data, []byte(`\u`))
	if hasContinuation || hasControlChar || hasUnicodeEscape {
		return false
	}

	parsed, err := parseToMap(data)
	_, hasEmptyKey := parsed[""]
	return err == nil && !hasEmptyKey
}

// FuzzAgainstLibrary checks that positions are consistent for any input, and that both
// parsers agree on the common subset.
func FuzzAgainstLibrary(f *testing.F) {
	seeds := []string{
		"a=b\n",
		"a b\nc:d # x\n! y\n",
		"k\\ ey = va\\tlue\\\\ \n",
		"a=b\\\r\n c",
		"a=\\u00e9",
		"\\\n#",
		"x=${y}\ny=1",
	}
	for _, seed := range seeds {
		f.Add([]byte(seed))
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		checkPositionsAreOrdered(t, data)
		if !isInCommonSubset(data) {
			return
		}

		got, err := parseToMap(data)
		if err != nil {
			t.Fatalf("ParseProperties(%q): %v", data, err)
		}
		want, err := parseWithLibrary(data)
		if err != nil {
			t.Fatalf("parseWithLibrary(%q): %v", data, err)
		}
		if !maps.Equal(got, want) {
			t.Fatalf("ParseProperties(%q) = %q, want %q", data, got, want)
		}
	})
}

// checkPositionsAreOrdered verifies for each valid entry in data that the key, the value and
// the first decoded byte of the value are on lines in that order.
func checkPositionsAreOrdered(t *testing.T, data []byte) {
	t.Helper()
	const firstLine = 1
	entries, _ := ScanProperties(data) // the valid entries are returned despite an error
	for _, entry := range entries {
		lines := []int{firstLine, entry.KeyPos.Line, entry.ValuePos.Line, entry.PositionAt(0).Line}
		if !slices.IsSorted(lines) {
			t.Fatalf("input %q: positions of key %q are on lines %v, want ascending order", data, entry.Key, lines)
		}
	}
}
