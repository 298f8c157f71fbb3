// This file looks up the rule of a finding, and the earlier findings about a node.

package clusterrules

import (
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// Of returns the rule of f. A rule that is not registered has no causes or effects.
func Of(f finding.Finding) *finding.Rule {
	if rule := rulesBySlug()[f.Rule]; rule != nil {
		return rule
	}
	return &finding.Rule{Slug: f.Rule}
}

// rulesBySlug finds the declarations of a finding's rule.
var rulesBySlug = sync.OnceValue(func() map[string]*finding.Rule {
	rules := map[string]*finding.Rule{}
	for _, rule := range finding.Rules() {
		rules[rule.Slug] = rule
	}
	return rules
})

// EarlierFinding returns the first finding about the node that has one of the rules.
func EarlierFinding(p *check.Pass, n *check.Node, rules ...*finding.Rule) (finding.Finding, bool) {
	return sliceutil.Find(p.Predictions(), func(f finding.Finding) bool {
		isAboutNode := f.NodeID != nil && *f.NodeID == n.NodeID || slices.Contains(f.NodeIDs, n.NodeID)
		return isAboutNode && check.HasRule(f, rules...) && !IsSuspectedReplacement(f)
	})
}

// IsSuspectedReplacement reports whether f only warns that a node may have been replaced.
func IsSuspectedReplacement(f finding.Finding) bool {
	return check.HasRule(f, NodeReplaced) && f.Severity < finding.Error
}

// HasForeignDisk reports whether an earlier check has found that a disk of n belongs to another cluster.
func HasForeignDisk(p *check.Pass, n *check.Node) bool {
	_, found := EarlierFinding(p, n, &rules.ClusterIDDiffers.Rule)
	return found
}
