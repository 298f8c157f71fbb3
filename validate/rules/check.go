package rules

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// isCompleteCluster reports whether the cluster certainly has no other brokers: one file starts
// all nodes, and no controller is missing.
func isCompleteCluster(c *model.Cluster) bool {
	deployment := c.Deployment()
	if deployment == nil || c.Partial {
		return false
	}

	hasAllNodes := !deployment.Scattered && !deployment.LeftOut
	return hasAllNodes && model.HasAllVoters(c.Nodes)
}

// CheckNode records the faults that the manifest reader found, and applies the rules of [ScopeFile].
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

	// No cluster completes this node. The report still counts its suppressed findings.
	if n.IsIgnored {
		n.Peers = []*model.Node{n}
		reportRefusals(n)
	}
}

// canBeCheckedBy reports whether the node's source is suitable for a rule of [ScopeFile].
func canBeCheckedBy(n *model.Node, rule *model.Rule) bool {
	if rule.Textual {
		return n.Source.HasPropertiesFile() // the user did not write the generated syntax
	}

	// If Java cannot load the file, only its syntax is checked, because a key that seems
	// to be missing may be the malformed one.
	isMalformed := n.Verdict.Refusal != nil && n.Verdict.Refusal.Code == config.BadEscape
	return !isMalformed
}

// CheckCluster applies the rules of [ScopeCluster], and then reports those of Kafka's own errors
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
	}
}

// checkFragment reports the values that Kafka rejects whatever the other settings are.
func checkFragment(n *model.Node) {
	n.Verdict.Problems = sliceutil.Filter(n.Verdict.Problems, func(problem *config.Problem) bool {
		return problem.Single && n.IsSet(problem.Key)
	})
	reportRefusals(n)
}
