// This file lets tests verify that each check reads only the facts that it declares. In a test file,
// these methods would make the go command compile every package of checks a second time.

package check

import (
	"reflect"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// SkipCount returns how many items the checks have passed to [Pass.Skip] so far.
func (p *Pass) SkipCount() int {
	return len(p.notChecked)
}

// UseFactsOf makes the next check see the facts of other, which must have the same nodes. The
// results of earlier checks, such as the election, are kept.
func (p *Pass) UseFactsOf(other *Pass) {
	p.Cluster = other.Cluster
	p.Version = other.Version
	p.remote = nil
	p.cache = map[reflect.Type]any{}

	for _, n := range p.GivenNodes {
		index := slices.IndexFunc(other.GivenNodes, func(m *Node) bool { return m.File == n.File })
		replacement := other.GivenNodes[index]
		n.Node = replacement.Node
		n.Facts = replacement.Facts
		n.Version = replacement.Version
		n.Log = replacement.Log
		n.Effective = replacement.Effective
		n.ReplacedStores = replacement.ReplacedStores
		n.replicaIndex = nil
	}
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
