package rules

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// defaultChangedRule is reported only by [ReportChangedDefaults].
var defaultChangedRule = &model.Rule{Rule: advice("default-changed")}

// defaultChange is a key whose default value differs between two Kafka versions.
type defaultChange struct {
	key      string
	from, to string // empty if there is no default
}

// ReportChangedDefaults records one finding with all changed defaults that any of nodes
// relies on. The list is nearly the same for every node, so it is not repeated for each.
func ReportChangedDefaults(nodes []*model.Node, from, to release.Release) {
	changes := slices.DeleteFunc(changedDefaults(from, to), func(c defaultChange) bool {
		return !slices.ContainsFunc(nodes, c.affects)
	})
	if len(changes) == 0 {
		return
	}

	first := changes[0]
	n := nodes[slices.IndexFunc(nodes, first.affects)]
	f := defaultChangedRule.Report(n, first.key, "the upgrade from Kafka %s to %s changes %s",
		from, to, text.Count(len(changes), "default value"))
	for _, c := range changes {
		f.AddEvidence("%s changes from %s to %s", c.key, cmp.Or(c.from, none), cmp.Or(c.to, none))
	}
}

// affects reports whether n relies on the default value.
func (c defaultChange) affects(n *model.Node) bool { return !n.IsSet(c.key) }

// unkeepableDefaults have an old value that must not be set explicitly.
var unkeepableDefaults = []string{
	"metric.reporters",                               // Kafka 3 added the JMX reporter to the empty list
	"remote.log.manager.copier.thread.pool.size",     // Kafka 4 rejects -1
	"remote.log.manager.expiration.thread.pool.size", // Kafka 4 rejects -1
	config.ProtocolMapKey,                            // only the order differs
}

// changedDefaults returns the public keys whose default differs between two versions.
func changedDefaults(from, to release.Release) []defaultChange {
	var changes []defaultChange
	for _, before := range release.ConfigKeys(from) {
		after, exists := release.LookupConfigKey(to, before.Name)
		if !exists || before.Internal || after.Internal || slices.Contains(unkeepableDefaults, before.Name) {
			continue
		}
		if after.Kind == release.DefaultValue && after.Default != before.Default {
			changes = append(changes, defaultChange{key: before.Name, from: before.Default, to: after.Default})
		}
	}
	return changes
}
