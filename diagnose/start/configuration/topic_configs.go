package configuration

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TopicConfigsCheck finds topic configs that the Kafka version rejects. Each broker validates
// the configs of every topic in the cluster when it starts its log manager, so one finding
// covers all brokers.
//
// Brokers that are about to start are predicted to exit. If there are none, but the version
// may change, the finding is still reported, and no node's outcome changes.
var TopicConfigsCheck = &check.Check{
	Subject:  "the topic configs",
	Rules:    []*finding.Rule{loadrules.TopicConfig},
	Needs:    facts.KindVersion,
	Metadata: check.AnyMetadata,
	Cluster:  checkTopicConfigs,
}

func checkTopicConfigs(p *check.Pass) {
	var starting []*check.Node
	for _, n := range p.Nodes {
		if n.IsBroker() && n.Outcome == check.Starts {
			starting = append(starting, n)
		}
	}

	// Running brokers prove that the current version accepts the configs.
	mayTargetOtherVersion := p.Cluster.Premises.VersionMayChange && len(p.AllNodes) > 0
	if len(starting) == 0 && !mayTargetOtherVersion {
		return
	}

	if mayTargetOtherVersion {
		reportIgnoredTopicConfigs(p)
	}

	invalid := survey.FindInvalidTopics(p.Metadata, p.Version)
	if invalid == nil {
		return
	}
	f := loadrules.DescribeInvalidTopics(invalid, p.Version, replicadiff.BrokerConnection(p.Metadata))

	// The config may have been corrected since the node's own copy was written. Under this
	// assumption, no broker is predicted to exit, and the finding is only a warning. It remains an
	// error before a change of version, because nothing has forced anyone to correct the config yet.
	switch {
	case p.MetadataSource != check.FromOwnCopy:
	case mayTargetOtherVersion:
		f = f.WithEvidence("this finding assumes that " + check.OwnCopyIsCurrent)
		starting = nil
	default:
		p.Assume(check.OwnCopyIsCurrent)
	}

	if len(starting) == 0 {
		// The finding concerns the whole cluster, so any node's file can serve as its place.
		f.Place = finding.Place{File: p.AllNodes[0].File}
		p.Report(f)
		return
	}

	f.Place = finding.Place{File: starting[0].File}
	for _, n := range starting {
		p.Exit(n, f, invalid.KafkaMessage)
	}
}

// reportIgnoredTopicConfigs warns of topic configs that only other Kafka versions define.
func reportIgnoredTopicConfigs(p *check.Pass) {
	known := release.TopicConfigs.Names(p.Version)
	var ignored []string
	for resource, configs := range p.Metadata.Configs {
		if resource.Type != image.TopicConfig || p.Metadata.Topics.ByName(resource.Name) == nil {
			continue
		}
		for key := range configs {
			if !slices.Contains(known, key) && release.TopicConfigs.KnownToAnyRelease(key) {
				ignored = append(ignored, fmt.Sprintf("topic %s has %s", resource.Name, key))
			}
		}
	}
	if len(ignored) == 0 {
		return
	}
	slices.Sort(ignored)

	f := loadrules.TopicConfig.At(finding.Place{File: p.AllNodes[0].File}, "Kafka %s ignores %s",
		p.Version, text.Count(len(ignored), "topic config"))
	f.Severity = finding.Warning
	f.Why = "The brokers will start, but these configs will have no effect."
	f.Fix = finding.Advice("Check that no application relies on these configs, and remove them with " +
		"kafka-configs.sh before you change the Kafka version.")
	p.Report(f.WithEvidence(text.JoinFirstTen(ignored)))
}
