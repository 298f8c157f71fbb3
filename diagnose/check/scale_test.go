package check_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestNoFixGrowsWithThePartitions requires that no fix has more steps for 300 partitions than for 3.
// Each copy of a topic has the same faults, so a command that repairs one copy must repair them all.
func TestNoFixGrowsWithThePartitions(t *testing.T) {
	const few, many = 3, 300
	for i, s := range loadScenarios(t) {
		if !sampling.Includes(i, 3) {
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(s.path), ".txtar"), func(t *testing.T) {
			t.Parallel()
			for command := range scenarioCommands {
				if !s.runs(command) {
					continue
				}

				// Large clusters take time, and a fix can grow only if its finding is about topics.
				smallFindings := s.scaledFindings(t, command, few)
				if !slices.ContainsFunc(smallFindings, namesCopy) {
					continue
				}
				fixes.CheckReport(t, smallFindings)

				small := stepsByRule(smallFindings)
				findings := s.scaledFindings(t, command, many)
				for rule, steps := range stepsByRule(findings) {
					if steps > small[rule] {
						t.Errorf("%s: the fixes of %s have %d steps for %d copies of each topic, but %d for %d",
							command, rule, steps, many, small[rule], few)
					}
				}

				for _, f := range findings {
					if f.Rule == "disk-full" {
						continue // deletes records, and so only from the largest topic
					}
					if got := countCopiesInCommands(f.Fix, many); got != 0 && got != many {
						t.Errorf("%s: the commands of %s cover %d of %d copies of a topic: %.500s",
							command, f.Rule, got, many, f.Fix)
					}
				}
			}
		})
	}
}

func namesCopy(f finding.Finding) bool {
	return strings.Contains(describeFinding(f), scenario.CopyPrefix(0))
}

// runs reports whether the scenario has a section for a command.
func (s *scenarioFile) runs(command string) bool {
	for _, section := range s.archive.Files {
		if strings.Fields(section.Name)[0] == command {
			return true
		}
	}
	return false
}

// scaledFindings returns the findings of a command if each topic exists factor times.
func (s *scenarioFile) scaledFindings(t *testing.T, command string, factor int) []finding.Finding {
	cluster := asSeenBy(command, s.files.ScaledCluster(t, factor))
	if command == "doctor" {
		return health.Diagnose([]*facts.Cluster{cluster}).Findings
	}
	return check.Merge([]*check.Report{check.Run(cluster, scenarioCommands[command]())}).Findings
}

// stepsByRule adds up the steps, because a finding for each partition is as long as a step for each.
func stepsByRule(findings []finding.Finding) map[string]int {
	steps := map[string]int{}
	for _, f := range findings {
		steps[f.Rule] += len(f.Steps())
	}
	return steps
}

// countCopiesInCommands returns how many copies of the topics the commands of a fix name. It is 0 if
// they name no topic at all.
func countCopiesInCommands(fix finding.Fix, factor int) int {
	var lines strings.Builder
	for _, command := range fix.Commands() {
		lines.WriteString(command.String())
	}

	count := 0
	for n := range factor {
		if strings.Contains(lines.String(), scenario.CopyPrefix(n)) {
			count++
		}
	}
	return count
}
