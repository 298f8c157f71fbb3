package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

func TestRiskyRulesAreMarked(t *testing.T) {
	for _, rule := range finding.Rules() {
		if phrase := fixes.FindRiskyAdvice(rule.Fix); phrase != "" && rule.Risky == nil {
			t.Errorf("the fix of %s advises %q, so the rule must set Risky: %s", rule.Slug, phrase, rule.Fix)
		}
	}
}

// TestConstantStepsAreShort covers the advice that no scenario happens to print.
func TestConstantStepsAreShort(t *testing.T) {
	checkSteps := func(owner, steps string) {
		for _, step := range finding.Lines(steps).Steps() {
			if words := len(strings.Fields(step.Text)); words > finding.MaxStepWords {
				t.Errorf("a step of %s has %d words, want at most %d: %s",
					owner, words, finding.MaxStepWords, step.Text)
			}
		}
	}
	for _, rule := range finding.Rules() {
		checkSteps(rule.Slug, rule.Fix)
	}
	for _, procedure := range procedures.All() {
		for _, fact := range procedure.ReliesOn {
			checkSteps(procedure.Name, fact.HowToFindOut)
		}
	}
}

// The catalog cannot mark a fix as risky, so this test also rejects all risky advice. Name the command
// or the runbook that checks the facts instead.
func TestMessagesHaveValidFixes(t *testing.T) {
	for _, message := range explain.Messages() {
		fixes.Check(t, finding.Finding{Rule: message.Text, Fix: message.Fix})
	}
}

// TestRiskySectionsAreMarked checks that each section of a guide or runbook names its procedure if
// it has a risky command to paste.
func TestRiskySectionsAreMarked(t *testing.T) {
	var (
		heading    = regexp.MustCompile(`(?m)^##+ `)
		mark       = regexp.MustCompile(`<!-- risky: (\S+) -->`)
		shellBlock = regexp.MustCompile("(?s)```(?:sh|bash)\n(.*?)```")
	)
	for name, page := range readFiles(t, docsDir, "start", "how-to", "runbooks", "reference") {
		for _, section := range heading.Split(page, -1) {
			title, _, _ := strings.Cut(section, "\n")
			marks := mark.FindAllStringSubmatch(section, -1)
			for _, match := range marks {
				if _, exists := procedures.Lookup(match[1]); !exists {
					t.Errorf("docs/%s: section %q names the unknown procedure %s", name, title, match[1])
				}
			}

			for _, block := range shellBlock.FindAllStringSubmatch(section, -1) {
				command := fixes.FindRiskyCommand(block[1])
				movesMetrics := strings.HasSuffix(command, ".prom")
				if command != "" && !movesMetrics && len(marks) == 0 {
					t.Errorf("docs/%s: section %q has %q, but no comment <!-- risky: NAME -->", name, title, command)
				}
			}
		}
	}
}
