package validate_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// TestExamples verifies that each rule reports its bad example and accepts its good
// example, in the last Kafka version to which the rule applies.
func TestExamples(t *testing.T) {
	for _, rule := range rules.All() {
		t.Run(rule.Slug, func(t *testing.T) {
			opts := validate.Options{Release: rule.Until, Profile: rule.Profile}
			if rule.Slug == "default-changed" {
				opts.UpgradeFrom = new(release.V4_1)
			}
			bad := checkFiles(t, filesOf(rule.Bad), opts)
			if !hasFinding(bad, rule.Slug) {
				t.Errorf("the bad example has the findings %+v, want one of this rule", bad.Findings)
			}

			for _, f := range findingsOfRule(bad.Findings, rule.Slug) {
				if slices.Contains([]string{f.Message, f.Fix.Text, f.Why, f.File, f.Key}, "") {
					t.Errorf("got finding %+v, want a message, fix, reason, file and key", f)
				}
				fixes.Check(t, f)
				if f.Line < 1 {
					t.Errorf("got finding %+v, want a line number", f)
				}
			}

			good := checkFiles(t, filesOf(rule.Good), opts)
			if hasFinding(good, rule.Slug) {
				t.Errorf("the good example has the findings %+v, want none of this rule", good.Findings)
			}
		})
	}
}

// TestRulesAreDocumented verifies that every rule has a unique slug and a complete page.
func TestRulesAreDocumented(t *testing.T) {
	seen := map[string]bool{}
	for _, rule := range rules.All() {
		if seen[rule.Slug] {
			t.Errorf("slug %s is used twice", rule.Slug)
		}
		seen[rule.Slug] = true

		fields := map[string]string{
			"What": rule.What,
			"Why":  rule.Why,
			"Fix":  rule.Fix,
			"Bad":  rule.Bad,
			"Good": rule.Good,
		}
		for name, value := range fields {
			if value == "" {
				t.Errorf("%s: %s is empty, want text from the rule's page", rule.Slug, name)
			}
		}

		if found, ok := rules.Lookup(rule.Slug); !ok || found != rule {
			t.Errorf("Lookup(%q) = %v, %t; want the rule", rule.Slug, found, ok)
		}
	}
}
