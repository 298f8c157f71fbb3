package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

func TestFixes(t *testing.T) {
	tests := []struct {
		name, before string
		line         int
		edit         finding.Edit
		after        string
	}{
		{
			name:   "set",
			before: "a=1\nb = 2\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "x"},
			after:  "a=1\nb = x\nc=3\n",
		},
		{
			name:   "set keeps the separator",
			before: "b: 2\r\nc=3\r\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "SSL://h:1"},
			after:  "b: SSL://h:1\r\nc=3\r\n",
		},
		{
			name:   "set an empty value",
			before: "b\nc=3",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "x"},
			after:  "b=x\nc=3",
		},
		{
			name:   "set a continued value",
			before: "# note\nb=1,\\\n  2\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "9"},
			after:  "# note\nb=9\nc=3\n",
		},
		{
			name:   "set an absent key",
			before: "a=1",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "2"},
			after:  "a=1\nb=2\n",
		},
		{
			name:   "set what needs escapes",
			before: "b=1\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: `a\b`},
			after:  "b=a\\\\b\n",
		},
		{
			name:   "rename",
			before: "  a.b=1\nc=3\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.RenameKey, Key: "a.b", Text: "A"},
			after:  "  A=1\nc=3\n",
		},
		{
			name:   "delete",
			before: "a=1\nb=2\\\n 3\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			after:  "a=1\nc=3\n",
		},
		{
			name:   "delete the last line",
			before: "a=1\nb=2",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			after:  "a=1\n",
		},
		{
			name:   "delete the one at the line",
			before: "a=1\na=2\na=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "a"},
			after:  "a=1\na=3\n",
		},
		{
			name:   "another key than the line's",
			before: "node.id=1\nbroker.id=2\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "broker.id"},
			after:  "node.id=1\n",
		},
		{
			name:   "nothing to delete",
			before: "a=1\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			after:  "a=1\n",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			f := finding.Finding{Place: finding.Place{File: "f", Line: test.line}, Edit: &test.edit}
			fixes := validate.Fixes([]validate.Source{{Path: "f", Text: []byte(test.before)}}, []finding.Finding{f})
			after := test.before
			if len(fixes) > 0 {
				after = string(fixes[0].After)
			}
			if after != test.after {
				t.Errorf("%q becomes %q, want %q", test.before, after, test.after)
			}
		})
	}
}

func TestFixDiff(t *testing.T) {
	text := "log.dir=1\n" +
		"log.dirs=2\n" +
		"node.id=3\n" +
		"listeners=4\n" +
		"broker.id=5\n" +
		"broker.rack=6\n" +
		"metrics=7\n" +
		"match=8\n" +
		"preallocate=9\n" +
		"ssl.key.password=secret\n"
	edits := []finding.Edit{
		{Kind: finding.SetValue, Key: "log.dir", Text: "x"},
		{Kind: finding.SetValue, Key: "ssl.key.password", Text: "hidden"},
		{Kind: finding.DeleteKey, Key: "preallocate"},
	}

	var findings []finding.Finding
	for i := range edits {
		findings = append(findings, finding.Finding{Place: finding.Place{File: "f", Line: 1}, Edit: &edits[i]})
	}

	fixes := validate.Fixes([]validate.Source{{Path: "f", Text: []byte(text)}}, findings)
	if len(fixes) != 1 || len(fixes[0].Findings) != 3 {
		t.Fatalf("Fixes = %v, want one fix for 3 findings", fixes)
	}

	const want = `--- f
+++ f
@@ -1,4 +1,4 @@
-log.dir=1
+log.dir=x
 log.dirs=2
 node.id=3
 listeners=4
@@ -6,5 +6,4 @@
 broker.rack=6
 metrics=7
 match=8
-preallocate=9
 ssl.key.password=(redacted)
`
	if got := fixes[0].Diff(); got != want {
		t.Errorf("the diff is\n%s\nwant\n%s", got, want)
	}
}

// TestEditsRemoveFindings verifies that the automatic fixes remove the findings from the
// rules' bad examples.
func TestEditsRemoveFindings(t *testing.T) {
	rules := 0
	for _, r := range validate.Rules() {
		opts := validate.Options{Release: r.Until, Profile: r.Profile}
		var sources []validate.Source
		for _, f := range filesOf(r.Bad) {
			if strings.HasSuffix(f.Name, "meta.properties") {
				continue
			}
			sources = append(sources, validate.Source{Path: f.Name, Text: []byte(f.Text)})
		}

		fixed := false
		left := findingsOfRule(validate.Check(sources, opts).Findings, r.Slug)
		// Some rules report only the first affected file, so fixing takes several rounds.
		for range filesOf(r.Bad) {
			fixes := validate.Fixes(sources, left)
			for _, fix := range fixes {
				fixed = true
				for i := range sources {
					if sources[i].Path == fix.Path {
						sources[i] = validate.Source{Path: fix.Path, Text: fix.After}
					}
				}
			}
			left = findingsOfRule(validate.Check(sources, opts).Findings, r.Slug)
		}

		if !fixed {
			continue
		}
		rules++
		if len(left) > 0 {
			t.Errorf("%s: its edits leave %v", r.Slug, left)
		}
	}
	if rules < 10 {
		t.Errorf("%d rules have automatic fixes, want at least 10", rules)
	}
}
