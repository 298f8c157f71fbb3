package configuration

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ClusterLevelsCheck finds a feature level that the node's Kafka version lacks, and that is not in the
// node's own log yet, because the node is new or was stopped during an upgrade.
var ClusterLevelsCheck = &check.Check{
	Subject:  "the feature levels",
	Needs:    facts.KindConfig | facts.KindVersion,
	EachNode: checkClusterLevels,
}

func checkClusterLevels(p *check.Pass, n *check.Node) {
	isInOwnLog := n.Log.Survey.HasKind(survey.FeatureLevel)
	if p.Metadata == nil || p.MetadataSource == check.FromOwnCopy || isInOwnLog || p.Version.IsFuture() {
		return
	}

	// metadata.version comes first, because its name shows the Kafka version.
	names := append([]string{release.MetadataVersionFeature}, sliceutil.SortedKeys(p.Metadata.Features)...)
	for _, name := range names {
		level, isSet := p.Metadata.Features[name]
		supported := survey.SupportedLevels(p.Version, name, n.UnstableFeatureVersions)

		// A level from the future shows only that the assumed version is wrong.
		isDoubtful := !loadrules.IsKnownLevel(name, level) && p.Cluster.Version.Certainty != facts.Observed
		if !isSet || supported.Has(level) || name == release.KRaftVersionFeature || isDoubtful {
			continue
		}

		f := loadrules.FeatureLevel.At(n.Place(), "the cluster has %s %s, but Kafka %s supports %s",
			name, survey.FormatLevel(name, level), p.Version, survey.FormatLevelRange(supported))
		f.Why = "The node cannot join the cluster, and will exit."
		f.Fix = finding.Fixf("Run the same Kafka version on %s as on the other nodes.", n.Title())
		var kafkaMessage string
		if !n.IsController() {
			kafkaMessage = survey.RegistrationRefused
		}
		p.Exit(n, f, kafkaMessage)
		return
	}
}
