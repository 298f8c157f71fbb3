package check

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// List is a selection of checks. A command chooses a list, collects the facts in
// [List.Needs], and passes both to [Run].
type List []*Check

// Needs returns the kinds of facts that the checks read.
func (l List) Needs() collect.Kinds {
	var kinds collect.Kinds
	for _, c := range l {
		kinds |= c.Reads()
	}
	return kinds
}

// Filter returns the checks for which keep is true.
func (l List) Filter(keep func(*Check) bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(c *Check) bool { return !keep(c) })
}

// Without returns the checks that need none of the given kinds of facts.
func (l List) Without(kinds collect.Kinds) List {
	return l.Filter(func(c *Check) bool { return c.Needs&kinds == 0 })
}

// Reports reports whether one of the checks lists the rule with the given slug.
func (l List) Reports(slug string) bool {
	hasSlug := func(rule *finding.Rule) bool { return rule.Slug == slug }
	return slices.ContainsFunc(l, func(c *Check) bool { return slices.ContainsFunc(c.Rules, hasSlug) })
}

// inOrder returns the checks in the order in which they run.
func (l List) inOrder() List {
	return slices.SortedStableFunc(slices.Values(l), func(a, b *Check) int { return cmp.Compare(a.Stage, b.Stage) })
}
