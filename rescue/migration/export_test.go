// This file exposes the rule tables to the external tests.

package migration

import "github.com/kraftctl/kraftctl/internal/finding"

// RuleInfo describes when a rule is checked and whether its findings are blockers.
type RuleInfo struct {
	Stages []Stage
	Blocks bool
}

// RulesBySlug returns all rules that Examine checks, keyed by slug.
func RulesBySlug() map[string]RuleInfo {
	bySlug := map[string]RuleInfo{}
	for _, r := range allRules() {
		// A rule holds only its constructor, so the slug is read from an empty finding.
		slug := r.newFinding(finding.Place{}, "").Rule
		bySlug[slug] = RuleInfo{Stages: r.stages, Blocks: r.blocks}
	}
	return bySlug
}
