// This file lets tests observe what each check has done. In a test file, these methods would make the
// go command compile every package of checks a second time.

package check

import (
	"github.com/kraftctl/kraftctl/internal/finding"
)

// SkipCount returns how many items the checks have passed to [Pass.Skip] so far.
func (p *Pass) SkipCount() int {
	return len(p.notChecked)
}

// Reported returns the findings of the current check so far.
func (p *Pass) Reported() []finding.Finding {
	return p.reported
}

// DoubtCount returns how many problems and gaps the conditions have so far, plus the number of preconditions.
func (p *Pass) DoubtCount() int {
	count := len(p.preconditions)
	for _, condition := range p.conditions {
		count += len(condition.Problems) + len(condition.Gaps)
	}
	return count
}
