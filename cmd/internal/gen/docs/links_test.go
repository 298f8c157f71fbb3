package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// relativeLink captures the path and the anchor of a link that has no scheme,
	// such as "[text](../page.md#usage)".
	relativeLink = regexp.MustCompile(`\]\(([^)#:\s]*)(#[^)\s]+)?\)`)
	// heading captures the title of a heading such as "## Usage".
	heading = regexp.MustCompile("(?m)^#+ (.*)$")
	// notInAnchor matches the characters that GitHub drops from a heading's anchor.
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// TestLinks checks that the file and the heading of every link between pages exist.
func TestLinks(t *testing.T) {
	patterns := []string{
		"*.md",
		"docs/*.md",
		"docs/start/*.md",
		"docs/how-to/*.md",
		"docs/runbooks/*.md",
		"docs/reference/*.md",
		"docs/contributing/*.md",
		"docs/rules/README.md",
		"docs/errors/README.md",
		"findings/*.md",
		"testdata/*/*/*.md",
	}
	var pages []string
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(repoDir, pattern))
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
			path := match[1]
			anchor := strings.TrimPrefix(match[2], "#")
			checkLink(t, page, path, anchor)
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
	if anchor == "" || info.IsDir() {
		return
	}
	if !hasHeading(t, target, anchor) {
		t.Errorf("%s: %s has no heading with the anchor #%s", page, target, anchor)
	}
}

// hasHeading reports whether page has a heading from which GitHub derives anchor.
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
