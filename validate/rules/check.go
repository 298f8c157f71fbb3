package rules

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// CheckNode records the faults that the manifest reader found, and applies the rules of [model.ScopeFile].
func CheckNode(n *model.Node, profile model.Profile) {
	for _, fault := range n.Source.Container.Faults {
		addFault(n, fault)
	}

	if n.Source.Container.ExitsBeforeKafka {
		return
	}
	if n.Source.Container.IsFragment {
		checkFragment(n)
		return
	}

	for _, rule := range All() {
		if rule.CheckNode == nil || !appliesTo(rule, n.Release, profile) {
			continue
		}
		if canBeCheckedBy(n, rule) {
			rule.CheckNode(n, rule)
		}
	}

	// The lines that an image appends to a mounted file are meant to override it.
	if file := n.Source.Container.HostFile; file != "" {
		n.Drafts = slices.DeleteFunc(n.Drafts, func(f *model.Draft) bool { return f.Origin.Textual && f.File != file })
	}

	if canBeCheckedBy(n, logDirRelativeRule) {
		reportMisreadDirectories(n)
	}

	// No cluster completes this node. The report counts even the suppressed findings of an ignored one.
	if n.IsIgnored || n.LacksID {
		n.Peers = []*model.Node{n}
		reportRefusals(n)
	}
}

// appliesTo reports whether the rule is active for a Kafka version and a profile.
func appliesTo(r *model.Rule, rel release.Release, profile model.Profile) bool {
	if r.Profile == model.Production && profile != model.Production {
		return false
	}
	return r.Contains(rel)
}

// canBeCheckedBy reports whether the node's source is suitable for a rule of [model.ScopeFile].
func canBeCheckedBy(n *model.Node, rule *model.Rule) bool {
	if rule.Textual {
		return n.Source.HasPropertiesFile() // the user did not write the generated syntax
	}

	// If Java cannot load the file, only its syntax is checked, because a key that seems
	// to be missing may be the malformed one.
	isMalformed := n.Verdict.Refusal != nil && n.Verdict.Refusal.Code == config.BadEscape
	return !isMalformed
}

// CheckCluster applies the rules of [model.ScopeCluster], and then reports those of Kafka's own errors
// that no rule has explained.
func CheckCluster(c *model.Cluster) {
	for _, n := range c.Nodes {
		n.Peers = c.Nodes
	}
	c.Mismatches = followAddresses(c, newTopology(c).compare())

	for _, rule := range All() {
		if rule.CheckCluster != nil && appliesTo(rule, c.Release, c.Profile) {
			rule.CheckCluster(c, rule)
		}
	}

	for _, n := range c.Nodes {
		reportRefusals(n)
		mergeJoinedConsequences(n)
	}
}

// checkFragment reports the values that Kafka rejects whatever the other settings are. A fragment has
// only some settings of a template that a start script completes, and belongs to no cluster.
func checkFragment(n *model.Node) {
	n.Verdict.Problems = sliceutil.Filter(n.Verdict.Problems, func(problem *config.Problem) bool {
		return problem.Single && n.IsSet(problem.Key)
	})
	reportRefusals(n)
}
