package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Upgrade describes what changes when the nodes are upgraded to a newer Kafka version.
type Upgrade struct {
	To             release.Release `json:"kafkaVersion"`
	finding.Report                 // new or more severe findings
	Defaults       []DefaultChange `json:"defaults,omitempty"` // changed defaults that a node relies on
}

// DefaultChange is a key whose default value differs between two Kafka versions.
type DefaultChange struct {
	Key  string `json:"key"`
	From string `json:"before"`
	To   string `json:"after"`
}

// findingsAfterUpgrade checks the sources again for opts.UpgradeTo, and returns the
// findings that are new or more severe than in r.
func (r *Report) findingsAfterUpgrade(sources []Source, opts Options) []finding.Finding {
	opts.Release = *opts.UpgradeTo
	opts.UpgradeTo = nil // Check would otherwise call this method again
	opts.Base = nil
	opts.Patch = release.Patch{}
	opts.ReleaseAssumed = false

	// The target version also replaces the versions from image tags.
	sources = slices.Clone(sources)
	for i := range sources {
		sources[i].Release = nil
	}

	current := map[Accepted]finding.Severity{}
	for _, f := range r.Findings {
		for _, id := range identitiesOf(&f, f.File) {
			current[id] = f.Severity
		}
	}

	upgraded := Check(sources, opts)
	return slices.DeleteFunc(upgraded.Findings, func(f finding.Finding) bool {
		return !slices.ContainsFunc(identitiesOf(&f, f.File), func(id Accepted) bool {
			severity, exists := current[id]
			return !exists || f.Severity > severity
		})
	})
}

// changedDefaults returns the public keys whose default differs between two versions, and
// that at least one node does not set.
func changedDefaults(nodes []*node, from, to release.Release) []DefaultChange {
	var changes []DefaultChange
	for _, before := range release.ConfigKeys(from) {
		after, exists := release.LookupConfigKey(to, before.Name)
		if !exists || before.Internal || after.Internal {
			continue
		}
		if after.Kind != release.DefaultValue || after.Default == before.Default {
			continue
		}

		if slices.ContainsFunc(nodes, func(n *node) bool { return !n.IsSet(before.Name) }) {
			changes = append(changes, DefaultChange{Key: before.Name, From: before.Default, To: after.Default})
		}
	}
	return changes
}
