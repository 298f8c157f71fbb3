package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// hasCaution reports whether a fix distinguishes a node or a cluster that has already run.
func hasCaution(f finding.Finding) bool {
	phrases := []string{"already run", "never run", "already has", "running cluster"}
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(f.Fix.Text, phrase) })
}

// needsNoCaution lists the rules whose correction --base warns about, and why their fixes are safe.
var needsNoCaution = map[string]string{
	"unsafe-change": "its example is a change, which the fix undoes",
}

// TestHarmfulCorrectionsHaveCautions verifies that validate does not advise, without a caution, a
// change that validate --base warns about.
func TestHarmfulCorrectionsHaveCautions(t *testing.T) {
	for _, rule := range rules.All() {
		t.Run(rule.Slug, func(t *testing.T) {
			bad, good := memoryFS{}, memoryFS{}
			for _, file := range filesOf(rule.Bad) {
				bad[file.Name] = file.Text
			}
			for _, file := range filesOf(rule.Good) {
				good[file.Name] = file.Text
			}

			changes := findChanges(t, bad, good)
			report := checkFiles(t, filesOf(rule.Bad), validate.Options{Release: rule.Until, Profile: rule.Profile})
			findings := findingsOfRule(report.Findings, rule.Slug)
			lacksCaution := len(changes) > 0 && !slices.ContainsFunc(findings, hasCaution)

			_, isExempt := needsNoCaution[rule.Slug]
			switch {
			case lacksCaution && !isExempt:
				t.Errorf("--base warns that %s, but the fix has no caution: %s", changes[0].Message, findings[0].Fix)
			case isExempt && !lacksCaution:
				t.Error("the rule no longer needs its entry in needsNoCaution")
			}
		})
	}
}

// TestCautionFollowsTheKey verifies that a rule about syntax gets the caution of the key that it changes.
func TestCautionFollowsTheKey(t *testing.T) {
	const moves, deletes = "move-log-directory", "permanently delete"
	tests := []struct{ rule, lines, want string }{
		{"quoted-value", `log.dirs="/data"`, moves},
		{"quoted-value", `broker.rack="a"`, ""},
		{"inline-comment", "metadata.log.dir=/data # fast", moves},
		{"non-ascii", "log.dir=/dätä", moves},
		{"windows-path", `log.dirs=C:\kafka\data`, moves},
		{"unresolved-placeholder", "log.dirs=/data/${NAME}", moves},
		{"trailing-backslash", "broker.rack=a\\\nlog.dirs=/data", moves},
		{"trailing-backslash", "broker.rack=a\\\nlog.retention.hours=1", deletes},
		{"unknown-key", "log.retention.hour=1", deletes},
		{"unknown-key", "num.io.thread=1", ""},
		{"duplicate-key", "node.id=1\nnode.id=2", "has used the last one"},
		{"duplicate-key", "log.cleanup.policy=delete\nlog.cleanup.policy=compact", deletes},
	}
	for _, test := range tests {
		files := filesOf("process.roles=broker\n" + test.lines + "\n")
		findings := findingsOfRule(checkFiles(t, files, validate.Options{Release: release.V4_4}).Findings, test.rule)
		if len(findings) != 1 {
			t.Errorf("%q has %d findings of %s, want 1", test.lines, len(findings), test.rule)
			continue
		}
		if f := findings[0]; hasCaution(f) != (test.want != "") || !strings.Contains(f.Fix.Text, test.want) {
			t.Errorf("the fix of %q is %q, want the caution %q", test.lines, f.Fix.Text, test.want)
		}
	}
}

// TestSafeFixesHaveNoCaution covers the fixes that name a key with a caution, but cannot lose data.
func TestSafeFixesHaveNoCaution(t *testing.T) {
	for _, slug := range []string{"data-dir-shared", "unclean-leader-election"} {
		rule, _ := rules.Lookup(slug)
		report := checkFiles(t, filesOf(rule.Bad), validate.Options{Release: rule.Until, Profile: rule.Profile})
		for _, fix := range []finding.Fix{lastFindingOfRule(t, report, slug).Fix, finding.Lines(rule.Fix)} {
			if len(fix.Steps()) != 1 {
				t.Errorf("%s has the fix %q, want one step and no caution", slug, fix)
			}
		}
	}
}
