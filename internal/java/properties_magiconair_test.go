package java

import (
	"bytes"
	"maps"
	"testing"

	"github.com/magiconair/properties"
)

// loadLibrary parses data with magiconair/properties, configured to be as close to Java
// as possible.
func loadLibrary(data []byte) (map[string]string, error) {
	loader := properties.Loader{Encoding: properties.ISO_8859_1, DisableExpansion: true}
	p, err := loader.LoadBytes(data)
	if err != nil {
		return nil, err
	}
	return p.Map(), nil
}

func parseToMap(data []byte) (map[string]string, error) {
	p, err := ParseProperties(data)
	all := make(map[string]string)
	for _, e := range p.EffectiveEntries() {
		all[e.Key] = e.Value
	}
	return all, err
}

// TestDivergences records the inputs on which the library differs from Java, which are
// the reason that this package has its own parser.
func TestDivergences(t *testing.T) {
	for name, text := range map[string]string{
		"CRLF after a continuation": "a=b\\\r\nc=d\r\n",
		"continuation in a key":     "a\\\nb=c\n",
		"backslash at the end":      "a=b\\",
		"empty key":                 "=b\n",
		"surrogate pair":            `a=\uD83D\uDE00`,
	} {
		t.Run(name, func(t *testing.T) {
			mine, err := parseToMap([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			theirs, err := loadLibrary([]byte(text))
			if err == nil && maps.Equal(mine, theirs) {
				t.Errorf("no longer differs: %q", mine)
			}
		})
	}
}

// isInCommonSubset reports whether data avoids the features on which Java and the library
// differ, such as continuation lines, Unicode escapes, form feeds and empty keys.
func isInCommonSubset(data []byte) bool {
	hasContinuation := bytes.Contains(data, []byte("\\\n")) || bytes.HasSuffix(data, []byte("\\"))
	if hasContinuation || bytes.ContainsAny(data, "\f\r\x00") || bytes.Contains(data, []byte(`\u`)) {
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
		mine, _ := parseToMap(data)
		entries, _ := ScanProperties(data)
		for _, e := range entries {
			if e.KeyPos.Line < 1 || e.ValuePos.Line < e.KeyPos.Line || e.PositionAt(0).Line < e.ValuePos.Line {
				t.Fatalf("places of %+v", e)
			}
		}

		if !isInCommonSubset(data) {
			return
		}
		theirs, err := loadLibrary(data)
		if err != nil {
			t.Fatalf("the library: %v", err)
		}
		if !maps.Equal(mine, theirs) {
			t.Fatalf("ours %q, the library's %q", mine, theirs)
		}
	})
}
