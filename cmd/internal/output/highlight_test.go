package output

import (
	"strings"
	"testing"
)

func TestHighlighterSkipsPaths(t *testing.T) {
	for line, want := range map[string]bool{
		"48 files: 47 valid, 1 damaged":  true,
		"the file is damaged.":           true,
		"offline,under-replicated":       true,
		"0 damaged":                      false,
		"damaged/meta.properties: valid": false,
		"/mnt/damaged: valid":            false,
		`C:\damaged\meta.properties`:     false,
		"wrote damaged.tar.zst":          false,
		"node2-damaged":                  false,
	} {
		var out strings.Builder
		if _, err := (highlighter{&out, newPalette(true)}).Write([]byte(line)); err != nil {
			t.Fatal(err)
		}
		if got := out.String() != line; got != want {
			t.Errorf("%q was written as %q: highlighted = %v, want %v", line, out.String(), got, want)
		}
	}
}
