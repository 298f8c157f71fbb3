package validate_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/validate"
)

// exampleFile is one file of an example.
type exampleFile struct{ Name, Text string }

// filesOf are the files of an example; the one of a plain text is called server.properties.
func filesOf(example string) []exampleFile {
	archive := txtar.Parse([]byte(example))
	if len(archive.Files) == 0 {
		return []exampleFile{{"server.properties", example}}
	}
	var files []exampleFile
	for _, f := range archive.Files {
		files = append(files, exampleFile{f.Name, string(f.Data)})
	}
	return files
}

// checkFiles checks the files of an example as validate does those of a directory.
func checkFiles(t *testing.T, files []exampleFile, opts validate.Options) *validate.Report {
	t.Helper()
	var paths []string
	tree := memory{}
	for _, f := range files {
		tree[f.Name] = f.Text
	}
	for name := range tree {
		paths = append(paths, name)
	}
	found, err := validate.Find(tree.fs(), nil, nil, paths)
	if err != nil {
		t.Fatal(err)
	}
	opts.Metas = found.Metas
	return validate.Check(found.Sources, opts)
}

func has(report *validate.Report, slug string) bool {
	for _, f := range report.Findings {
		if f.Rule == slug {
			return true
		}
	}
	return false
}

// The bad example of a rule shows what it finds, and the good one how to write it, at the last release the rule holds for.
func TestExamples(t *testing.T) {
	for _, rule := range validate.Rules() {
		t.Run(rule.Slug, func(t *testing.T) {
			opts := validate.Options{Release: rule.Until, Profile: rule.Profile}
			bad := checkFiles(t, filesOf(rule.Bad), opts)
			if !has(bad, rule.Slug) {
				t.Errorf("the bad example is not found fault with: %+v", bad.Findings)
			}
			for _, f := range bad.Findings {
				if f.Rule == rule.Slug && (f.Message == "" || f.Fix == "" || f.Why == "" || f.Line < 1 || f.File == "" || f.Key == "") {
					t.Errorf("a finding lacks something: %+v", f)
				}
			}
			if good := checkFiles(t, filesOf(rule.Good), opts); has(good, rule.Slug) {
				t.Errorf("the good example is found fault with: %+v", good.Findings)
			}
		})
	}
}

// Every rule says what, why and what to do; slugs are unique.
func TestRulesAreDocumented(t *testing.T) {
	seen := map[string]bool{}
	for _, rule := range validate.Rules() {
		if seen[rule.Slug] {
			t.Errorf("%s is there twice", rule.Slug)
		}
		seen[rule.Slug] = true
		if rule.What == "" || rule.Why == "" || rule.Fix == "" || rule.Bad == "" || rule.Good == "" {
			t.Errorf("%s lacks documentation", rule.Slug)
		}
		if found, ok := validate.Lookup(rule.Slug); !ok || found != rule {
			t.Errorf("%s cannot be looked up", rule.Slug)
		}
	}
	if want := 127; len(seen) != want {
		t.Errorf("%d rules, want the %d of the catalogue", len(seen), want)
	}
}
