package main

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// The paths of the repository and its documentation, relative to this package.
var (
	repoDir = filepath.Join("..", "..", "..", "..")
	docsDir = filepath.Join(repoDir, "docs")
)

// generatedDirs lists the subdirectories of docsDir that contain only generated pages.
var generatedDirs = []string{"commands", "rules", "json"}

// TestPages checks that the pages about commands, rules and JSON keys are up to date.
func TestPages(t *testing.T) {
	pages, err := renderPages(command.Tree())
	if err != nil {
		t.Fatal(err)
	}
	if golden.Updating() {
		writePages(t, pages)
	}

	committed := readFiles(t, docsDir, generatedDirs...)
	for name := range committed {
		if pages[name] == nil {
			t.Errorf("docs/%s is no longer generated; run: make docs", name)
		}
	}
	for name, want := range pages {
		if committed[name] != string(want) {
			t.Errorf("docs/%s is missing or stale; run: make docs", name)
		}
	}
}

// writePages replaces the contents of generatedDirs with pages.
func writePages(t *testing.T, pages map[string][]byte) {
	t.Helper()
	for _, dir := range generatedDirs {
		if err := recreateDir(filepath.Join(docsDir, dir)); err != nil {
			t.Fatal(err)
		}
	}
	for name, page := range pages {
		if err := os.WriteFile(filepath.Join(docsDir, filepath.FromSlash(name)), page, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// readFiles returns the contents of all files in subdirs of root. The keys are
// slash-separated paths relative to root.
func readFiles(t *testing.T, root string, subdirs ...string) map[string]string {
	t.Helper()
	fsys := os.DirFS(root)
	files := map[string]string{}
	for _, subdir := range subdirs {
		err := fs.WalkDir(fsys, subdir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			data, err := fs.ReadFile(fsys, name)
			if err != nil {
				return err
			}
			files[name] = string(data)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// TestManuals checks that hidden commands have no man page, and that the output does not
// depend on the time.
func TestManuals(t *testing.T) {
	// Cobra documents only commands that can be run.
	run := func(*cobra.Command, []string) {}
	root := &cobra.Command{Use: "tool", Short: "A tool"}
	root.AddCommand(&cobra.Command{Use: "shown", Short: "Does it", Run: run})
	root.AddCommand(&cobra.Command{Use: "secret", Hidden: true, Run: run})

	generateAt := func(unixTime string) map[string]string {
		t.Setenv("SOURCE_DATE_EPOCH", unixTime)
		dir := t.TempDir()
		if err := writeManuals(root, dir); err != nil {
			t.Fatal(err)
		}
		return readFiles(t, dir, ".")
	}

	files := generateAt("0")
	want := []string{
		"completions/_tool", "completions/tool.bash", "completions/tool.fish", "completions/tool.ps1",
		"man/tool-shown.1", "man/tool.1",
	}
	if got := slices.Sorted(maps.Keys(files)); !slices.Equal(got, want) {
		t.Errorf("generated files = %v, want %v", got, want)
	}
	if laterFiles := generateAt("1999999999"); !maps.Equal(files, laterFiles) {
		t.Error("the generated files depend on SOURCE_DATE_EPOCH")
	}
	if page := files["man/tool.1"]; !strings.Contains(page, `"Nov 2026"`) {
		t.Errorf("the man page is not dated Nov 2026:\n%s", page)
	}
}

func TestMessagesNameExistingRules(t *testing.T) {
	for _, message := range explain.Messages() {
		for _, slug := range message.Rules {
			if _, ok := finding.Lookup(slug); !ok {
				t.Errorf("%q names the rule %s, which does not exist", message.Text, slug)
			}
		}
	}
}

// ruleName matches two or more lowercase words that are joined by hyphens.
var ruleName = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)+$`)

func TestRulesAreUniqueAndExplained(t *testing.T) {
	seen := map[string]bool{}
	for _, rule := range finding.Rules() {
		if seen[rule.Slug] {
			t.Errorf("rule %s is defined twice", rule.Slug)
		}
		seen[rule.Slug] = true

		if !ruleName.MatchString(rule.Slug) {
			t.Errorf("rule %s does not name a subject and a fault; see docs/contributing/new-rule.md", rule.Slug)
		}
		if rule.What == "" {
			t.Errorf("rule %s has an empty What", rule.Slug)
		}
		if rule.Why == "" {
			t.Errorf("rule %s has an empty Why", rule.Slug)
		}
		if rule.Fix == "" {
			t.Errorf("rule %s has an empty Fix", rule.Slug)
		}
	}

	// These rules come from different packages, which must all have registered theirs.
	for _, slug := range []string{"voters-differ", "last-replica-lost"} {
		if !seen[slug] {
			t.Errorf("rule %s is not registered", slug)
		}
	}
}
