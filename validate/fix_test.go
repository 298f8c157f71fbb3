package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

func TestFixes(t *testing.T) {
	tests := []struct {
		name   string
		before string
		line   int // line of the finding
		edit   finding.Edit
		want   string
	}{
		{
			name:   "set",
			before: "a=1\nb = 2\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "x"},
			want:   "a=1\nb = x\nc=3\n",
		},
		{
			name:   "set keeps the separator",
			before: "b: 2\r\nc=3\r\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "SSL://h:1"},
			want:   "b: SSL://h:1\r\nc=3\r\n",
		},
		{
			name:   "set an empty value",
			before: "b\nc=3",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "x"},
			want:   "b=x\nc=3",
		},
		{
			name:   "set a continued value",
			before: "# note\nb=1,\\\n  2\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "9"},
			want:   "# note\nb=9\nc=3\n",
		},
		{
			name:   "set an absent key",
			before: "a=1",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: "2"},
			want:   "a=1\nb=2\n",
		},
		{
			name:   "set a value that needs escaping",
			before: "b=1\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.SetValue, Key: "b", Text: `a\b`},
			want:   "b=a\\\\b\n",
		},
		{
			name:   "rename",
			before: "  a.b=1\nc=3\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.RenameKey, Key: "a.b", Text: "A"},
			want:   "  A=1\nc=3\n",
		},
		{
			name:   "delete",
			before: "a=1\nb=2\\\n 3\nc=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			want:   "a=1\nc=3\n",
		},
		{
			name:   "delete the last line",
			before: "a=1\nb=2",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			want:   "a=1\n",
		},
		{
			name:   "delete the duplicate on the line of the finding",
			before: "a=1\na=2\na=3\n",
			line:   2,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "a"},
			want:   "a=1\na=3\n",
		},
		{
			name:   "delete a key on another line",
			before: "node.id=1\nbroker.id=2\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "broker.id"},
			want:   "node.id=1\n",
		},
		{
			name:   "nothing to delete",
			before: "a=1\n",
			line:   1,
			edit:   finding.Edit{Kind: finding.DeleteKey, Key: "b"},
			want:   "a=1\n",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			f := finding.Finding{Place: finding.Place{File: "f", Line: test.line}, Edit: &test.edit}
			fixes := validate.Fixes([]validate.Source{{Path: "f", Text: []byte(test.before)}}, []finding.Finding{f})

			after := test.before // Fixes omits a file that does not change
			if len(fixes) > 0 {
				after = string(fixes[0].After)
			}
			if after != test.want {
				t.Errorf("applying %+v to %q gives %q, want %q", test.edit, test.before, after, test.want)
			}
		})
	}
}

// TestFixDiff verifies the hunks of a unified diff, and that the diff hides secrets.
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
	if len(fixes) != 1 {
		t.Fatalf("Fixes = %v, want one fix", fixes)
	}
	if got := len(fixes[0].Findings); got != len(findings) {
		t.Errorf("the fix covers %d findings, want %d", got, len(findings))
	}

	// The changed password is redacted on both sides, so it appears as an unchanged line.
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
	const minFixableRules = 10 // guards against a test that checks nothing

	fixableRules := 0
	for _, rule := range validate.Rules() {
		sources := badSources(rule)
		check := func() []finding.Finding {
			report := validate.Check(sources, validate.Options{Release: rule.Until, Profile: rule.Profile})
			return findingsOfRule(report.Findings, rule.Slug)
		}
		if len(validate.Fixes(sources, check())) == 0 {
			continue
		}
		fixableRules++

		t.Run(rule.Slug, func(t *testing.T) {
			// Some rules report only the first affected file, so allow one round for each file.
			for range filesOf(rule.Bad) {
				applyFixes(sources, check())
			}
			if remaining := check(); len(remaining) > 0 {
				t.Errorf("got findings %v after fixing, want none", remaining)
			}
		})
	}

	if fixableRules < minFixableRules {
		t.Errorf("%d rules have automatic fixes, want at least %d", fixableRules, minFixableRules)
	}
}

// badSources returns the files of a rule's bad example, except meta.properties files.
func badSources(rule *validate.Rule) []validate.Source {
	var sources []validate.Source
	for _, file := range filesOf(rule.Bad) {
		if !strings.HasSuffix(file.Name, "meta.properties") {
			sources = append(sources, validate.Source{Path: file.Name, Text: []byte(file.Text)})
		}
	}
	return sources
}

// applyFixes applies the edits of findings to sources, in place.
func applyFixes(sources []validate.Source, findings []finding.Finding) {
	for _, fix := range validate.Fixes(sources, findings) {
		for i, source := range sources {
			if source.Path == fix.Path {
				sources[i] = validate.Source{Path: fix.Path, Text: fix.After}
			}
		}
	}
}
