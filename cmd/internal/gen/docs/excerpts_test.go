package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// excerpt matches a fenced block that follows a comment such as
// <!-- From deploy/compose/compose.yaml -->.
var excerpt = regexp.MustCompile("(?s)<!-- From (\\S+) -->\\s*```\\w*\n(.*?)\n *```")

// TestExcerpts checks that each excerpt in a guide is identical to a part of its file, except
// for the indentation of the whole excerpt.
func TestExcerpts(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(docs, "guides", "*.md"))
	if err != nil {
		t.Fatal(err)
	}

	checked := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range excerpt.FindAllStringSubmatch(string(text), -1) {
			name := match[1]
			block := match[2]
			source, err := os.ReadFile(filepath.Join(filepath.Dir(docs), name))
			if err != nil {
				t.Fatal(err)
			}
			if !containsLines(string(source), block) {
				t.Errorf("%s has an excerpt that is not in %s:\n%s", page, name, block)
			}
			checked++
		}
	}
	if checked == 0 {
		t.Error("found no excerpts in the guides")
	}
}

// containsLines reports whether block occurs in source as whole lines, at any indentation.
func containsLines(source, block string) bool {
	lines := strings.Split(source, "\n")
	want := strings.Split(block, "\n")
	for start := 0; start+len(want) <= len(lines); start++ {
		if unindent(lines[start:start+len(want)]) == unindent(want) {
			return true
		}
	}
	return false
}

// unindent removes the indentation of the first line from all lines, and joins them.
func unindent(lines []string) string {
	indentation := strings.TrimSuffix(lines[0], strings.TrimLeft(lines[0], " "))
	return strings.ReplaceAll("\n"+strings.Join(lines, "\n"), "\n"+indentation, "\n")
}
