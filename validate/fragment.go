package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// A fragment has only the settings that a user adds to a configuration that an operator generates.
// It belongs to no cluster, and each of its lines is checked by itself.

// fragmentRules are the rules that draw no conclusion from a missing key.
var fragmentRules = []string{
	"inline-comment", "quoted-value", "null-value", "listener-prefix-case", "unknown-key", "removed-key",
	"allow-everyone", "unclean-leader-election",
}

// checkFragment applies fragmentRules, and reports the values that Kafka rejects whatever the
// other settings are.
func (n *node) checkFragment(profile Profile) {
	n.verdict.Problems = sliceutil.Filter(n.verdict.Problems, func(problem *config.Problem) bool {
		return problem.Single && n.IsSet(problem.Key)
	})

	for _, rule := range Rules() {
		if slices.Contains(fragmentRules, rule.Slug) && rule.appliesTo(n.Release, profile) && n.canBeCheckedBy(rule) {
			rule.file(n, rule)
		}
	}
	n.reportRefusals()
}

// isInNoCluster reports whether the node cannot be compared with other nodes.
func (n *node) isInNoCluster() bool {
	return n.src.Container.ExitsBeforeKafka || n.src.Container.IsFragment
}
