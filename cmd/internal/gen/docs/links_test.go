package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// relativeLink captures the path and the anchor of a link that has no scheme.
	relativeLink = regexp.MustCompile(`\]\(([^)#:\s]*)(#[^)\s]+)?\)`)
	heading      = regexp.MustCompile("(?m)^#+ (.*)$")
	// notInAnchor matches the characters that GitHub drops from a heading's anchor.
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestLinks checks that the file and the heading of every link between pages exist.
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
		for _, match := range relativeLink.FindAllStringSubmatch(string(text), -1) {
			checkLink(t, page, match[1], strings.TrimPrefix(match[2], "#"))
		}
	}
}

// checkLink checks a link from page to a relative path and an anchor. Either may be empty.
func checkLink(t *testing.T, page, path, anchor string) {
	t.Helper()
	target := page
	if path != "" {
		target = filepath.Join(filepath.Dir(page), path)
	}

	info, err := os.Stat(target)
	if err != nil {
		t.Errorf("%s: broken link to %s: %v", page, path, err)
		return
	}
	if anchor != "" && !info.IsDir() && !hasHeading(t, target, anchor) {
		t.Errorf("%s: %s has no heading with the anchor #%s", page, target, anchor)
	}
}

// hasHeading reports whether GitHub gives a heading of the page this anchor.
func hasHeading(t *testing.T, page, anchor string) bool {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}

	for _, match := range heading.FindAllStringSubmatch(string(text), -1) {
		title := notInAnchor.ReplaceAllString(strings.ToLower(match[1]), "")
		if strings.ReplaceAll(title, " ", "-") == anchor {
			return true
		}
	}
	return false
}
