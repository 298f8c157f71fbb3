package migration

import "github.com/kraftctl/kraftctl/internal/finding"

// This file exposes the rule tables to the external tests.

// RuleFact describes when a rule is checked and whether its findings are blockers.
type RuleFact struct {
	Stages []Stage
	Blocks bool
}

// RuleFacts returns all rules that Examine checks, keyed by slug.
func RuleFacts() map[string]RuleFact {
	bySlug := map[string]RuleFact{}
	for _, r := range allRules() {
		slug := r.newFinding(finding.Place{}, "").Rule
		bySlug[slug] = RuleFact{Stages: r.stages, Blocks: r.blocks}
	}
	return bySlug
}
