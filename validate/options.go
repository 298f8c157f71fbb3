package validate

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// Options control how [Check] checks sources.
type Options struct {
	Release release.Release // the Kafka version of sources that do not specify one
	Patch   release.Patch   // the patch release of Release; the zero value is the newest
	Profile model.Profile   // the set of rules to apply; the zero value is the default set
	// ReleaseAssumed means that Release is a guess. An error becomes a warning if it does
	// not occur in some other Kafka version.
	ReleaseAssumed bool
	// Reading returns the overrides and the config provider access for the source at path.
	// The File and Release of the result are ignored. If Reading is nil, providers resolve
	// nothing.
	Reading func(path string) config.Options

	// ClusterID is the ID that every meta.properties must have, or "" if unknown. Setting
	// it implies OneCluster.
	ClusterID string
	// OneCluster treats all sources as one cluster instead of detecting clusters.
	OneCluster bool
	// Partial means that the cluster has more nodes, so a missing node is not reported.
	Partial bool
	// DescribesDeployed means that the caller examines the nodes themselves, whose DNS aliases, JAAS
	// files and ACLs may exist. A fault that one of these could explain is then only a suspicion.
	DescribesDeployed bool
	// Metas are the meta.properties files of the sources.
	Metas []find.Meta
	// Base, if not nil, is the previous version of the sources. Changes that would harm a cluster
	// that runs it are reported.
	Base *find.Base
	// NotChecked is [find.Found.NotChecked]. A node of Base that may be among them is not reported as removed.
	NotChecked []finding.Skipped

	Settings *Settings // the project's severities and ignores, or nil
	Ignored  []string  // the slugs of rules whose findings are suppressed
	// UpgradeFrom, if not nil, is the Kafka version that the nodes run before an upgrade to Release.
	// It adds a finding about the defaults that change, and does not affect the other findings.
	UpgradeFrom *release.Release
}

// modelOptions returns the options that affect how nodes are parsed and grouped.
func (o Options) modelOptions() model.Options {
	return model.Options{
		Release: o.Release, Patch: o.Patch, Profile: o.Profile, Reading: o.Reading,
		ClusterID: o.ClusterID, OneCluster: o.OneCluster, Partial: o.Partial, DescribesDeployed: o.DescribesDeployed,
	}
}
