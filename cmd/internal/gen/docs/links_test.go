package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	link    = regexp.MustCompile(`\]\(([^)#:\s]*)(#[^)\s]+)?\)`)
	heading = regexp.MustCompile("(?m)^#+ (.*)$")
	noise   = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestLinks follows every link between pages, to the heading it names.
func TestLinks(t *testing.T) {
	root := filepath.Dir(docs)
	var pages []string
	patterns := []string{
		"*.md", "docs/*.md", "docs/guides/*.md", "docs/runbooks/*.md", "docs/reference/*.md", "docs/contributing/*.md",
		"docs/rules/README.md", "docs/errors/README.md", "testdata/*/*/*.md",
	}
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range link.FindAllStringSubmatch(string(text), -1) {
			target := filepath.Join(filepath.Dir(page), l[1])
			if l[1] == "" {
				target = page
			}
			to, err := os.Stat(target)
			if err != nil {
				t.Errorf("%s: dead link %s", page, l[0])
			} else if l[2] != "" && !to.IsDir() && !hasHeading(t, target, l[2][1:]) {
				t.Errorf("%s: no such heading: %s", page, l[0])
			}
		}
	}
}

// hasHeading reports whether GitHub gives a heading of the page this anchor.
func hasHeading(t *testing.T, page, anchor string) bool {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range heading.FindAllStringSubmatch(string(text), -1) {
		if strings.ReplaceAll(noise.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-") == anchor {
			return true
		}
	}
	return false
}
