package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestGuaranteesNameExistingTests checks that every guarantee ends with the names of its tests,
// and that those tests exist.
func TestGuaranteesNameExistingTests(t *testing.T) {
	var (
		heading  = regexp.MustCompile(`(?m)^##+ .*$`)
		testList = regexp.MustCompile("Tests?: (`[^`]+`(?:, `[^`]+`)*)\\.$")
	)
	page, err := os.ReadFile(filepath.Join(docsDir, "reference", "guarantees.md"))
	if err != nil {
		t.Fatal(err)
	}

	// Below the introduction, every paragraph and every item of a list is a guarantee.
	var guarantees []string
	for _, section := range heading.Split(string(page), -1)[1:] {
		section = strings.ReplaceAll(strings.TrimSpace(section), "\n- ", "\n\n- ")
		guarantees = append(guarantees, strings.Split(section, "\n\n")...)
	}
	if len(guarantees) == 0 {
		t.Fatal("guarantees.md has no guarantees")
	}

	exists := findTestsAndScripts(t)
	for _, guarantee := range guarantees {
		guarantee = strings.Join(strings.Fields(guarantee), " ")
		match := testList.FindStringSubmatch(guarantee)
		if match == nil {
			t.Errorf("guarantees.md: %q does not end with \"Test: `NAME`.\"", guarantee)
			continue
		}
		for name := range strings.SplitSeq(strings.ReplaceAll(match[1], "`", ""), ", ") {
			if !exists[name] {
				t.Errorf("guarantees.md names %s, which is neither a Go test nor a file in testdata/scripts", name)
			}
		}
	}
}

// findTestsAndScripts returns the names of the repository's test functions, whatever their
// build tags, and the file names of its scripts.
func findTestsAndScripts(t *testing.T) map[string]bool {
	t.Helper()
	testFunc := regexp.MustCompile(`(?m)^func (Test\w+)\(t \*testing\.T\)`)
	repo := os.DirFS(repoDir)
	names := map[string]bool{}

	err := fs.WalkDir(repo, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case path.Dir(name) == "testdata/scripts":
			names[entry.Name()] = true
		case strings.HasSuffix(name, "_test.go"):
			source, err := fs.ReadFile(repo, name)
			if err != nil {
				return err
			}
			for _, match := range testFunc.FindAllSubmatch(source, -1) {
				names[string(match[1])] = true
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
