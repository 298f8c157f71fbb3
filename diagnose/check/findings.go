package check

// This file combines the findings of the checks. The simulated start is a conclusion that later
// checks can read. The findings of a health check are visible only to the guards.

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Predictions returns copies of the findings of the simulated start so far.
func (p *Pass) Predictions() []finding.Finding {
	if p.isSimulating() {
		return slices.Concat(p.predictions, p.reported)
	}
	return slices.Clone(p.predictions)
}

// Predicts reports whether one of the [Pass.Predictions] has the given rule.
func (p *Pass) Predicts(rule *finding.Rule) bool {
	return slices.ContainsFunc(p.Predictions(), func(f finding.Finding) bool { return HasRule(f, rule) })
}

// Withdraw removes the matching findings of earlier checks. Only [Suite.Guards] may call it.
func (p *Pass) Withdraw(matches func(finding.Finding) bool) {
	p.predictions = sliceutil.Reject(p.predictions, matches)
	for i, observed := range p.observations {
		p.observations[i] = sliceutil.Reject(observed, matches)
	}
}

// WithdrawSkips removes the items that earlier checks have skipped. Only [Suite.Guards] may call it.
func (p *Pass) WithdrawSkips() {
	p.notChecked = nil
	p.simulatedSkips = 0
	clear(p.skippedScopes)
}

// Require records what the operator must do before following the fixes of other checks.
func (p *Pass) Require(precondition finding.Precondition) {
	p.preconditions = append(p.preconditions, precondition)
}

// keepReported files the findings of the check that has just ended.
func (p *Pass) keepReported() {
	reported := p.reported
	p.reported = nil

	switch {
	case p.isSimulating():
		isPredicted := func(f finding.Finding) bool { return slices.ContainsFunc(p.predictions, f.Duplicates) }
		p.predictions = append(p.predictions, sliceutil.Reject(reported, isPredicted)...)
	case len(reported) > 0:
		p.observations = append(p.observations, reported)
	}
}

// Findings returns the predictions in Kafka's order, followed by the observations. An observation
// replaces the prediction of the same fault. The order of the health checks has no effect.
// Of the checks, only [Suite.Guards] may call it, because the health checks are independent of each other.
func (p *Pass) Findings() []finding.Finding {
	// A check reports its own findings in a meaningful order, such as that of a log.
	byCheck := slices.SortedFunc(slices.Values(p.observations), func(a, b []finding.Finding) int {
		return slices.CompareFunc(a, b, compareContents)
	})

	var observed []finding.Finding
	for _, f := range slices.Concat(byCheck...) {
		switch i := slices.IndexFunc(observed, f.Duplicates); {
		case i < 0:
			observed = append(observed, f)
		case compareContents(f, observed[i]) < 0:
			observed[i] = f
		}
	}

	isObserved := func(f finding.Finding) bool { return slices.ContainsFunc(observed, f.Duplicates) }
	return sliceutil.Reject(slices.Concat(sliceutil.Reject(p.predictions, isObserved), observed), p.isSuperseded)
}

// isSuperseded reports whether a call of [Pass.Supersede] has replaced f.
func (p *Pass) isSuperseded(f finding.Finding) bool {
	replaces := func(other finding.Finding) bool { return other.Rule == f.Rule && other.File == f.File }
	return slices.ContainsFunc(p.superseding, replaces) && !slices.ContainsFunc(p.superseding, f.Duplicates)
}

// compareContents is an arbitrary but complete order of findings. Of two duplicates, the more severe
// one comes first.
func compareContents(a, b finding.Finding) int {
	return cmp.Or(
		cmp.Compare(a.Rule, b.Rule),
		cmp.Compare(a.Place.String(), b.Place.String()),
		cmp.Compare(a.MessageWithEvidence(), b.MessageWithEvidence()),
		cmp.Compare(b.Severity, a.Severity),
		cmp.Compare(a.Fix.Text, b.Fix.Text),
	)
}
