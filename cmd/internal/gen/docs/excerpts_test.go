package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// excerptPattern matches a fenced code block that follows a comment such as
// <!-- From deploy/compose/compose.yaml -->. It captures the path in the comment, which is
// relative to the repository, and the text between the fences.
var excerptPattern = regexp.MustCompile("(?s)<!-- From (\\S+) -->\\s*```\\w*\n(.*?)\n *```")

// TestExcerpts checks that each excerpt in a guide is identical to a part of its file, except
// for the indentation of the whole excerpt.
func TestExcerpts(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(docsDir, "how-to", "*.md"))
	if err != nil {
		t.Fatal(err)
	}

	checked := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range excerptPattern.FindAllStringSubmatch(string(text), -1) {
			name := match[1]
			block := match[2]
			source, err := os.ReadFile(filepath.Join(repoDir, name))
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
	blockLines := strings.Split(block, "\n")
	want := unindent(blockLines)
	for start := 0; start+len(blockLines) <= len(lines); start++ {
		candidate := lines[start : start+len(blockLines)]
		if slices.Equal(unindent(candidate), want) {
			return true
		}
	}
	return false
}

// unindent returns lines with the indentation of the first line removed from each.
func unindent(lines []string) []string {
	width := len(lines[0]) - len(strings.TrimLeft(lines[0], " "))
	indentation := lines[0][:width]

	unindented := make([]string, len(lines))
	for i, line := range lines {
		unindented[i] = strings.TrimPrefix(line, indentation)
	}
	return unindented
}
