package metadatalog

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var unsupportedDistribution = finding.Register(finding.Rule{
	Slug:     "unsupported-distribution",
	Severity: finding.Warning,
	What: "The cluster metadata has the feature confluent.metadata.version or automq.version, so it was written by " +
		"Confluent Server or AutoMQ. kraftctl supports only Apache Kafka.",
	Why: "kraftctl cannot interpret this metadata, so it has not checked the metadata log or the replicas.",
	Fix: "Use the vendor's tools to examine the metadata.",
})

// DistributionCheck reports a node whose metadata log is not that of Apache Kafka.
var DistributionCheck = &check.Check{
	Subject:      "the metadata log",
	Rules:        []*finding.Rule{unsupportedDistribution},
	Needs:        facts.KindDisks,
	Wants:        facts.KindMetadataLog,
	IncludeReady: true,
	EachNode:     checkDistribution,
}

func checkDistribution(p *check.Pass, n *check.Node) {
	if reason := n.Facts.MetadataLog.Reason; reason.Cause == facts.OtherDistribution {
		p.Report(DistributionFinding(finding.Place{File: n.MetadataLogDir}, reason))
	}
}

// DistributionFinding describes a reason with the cause [facts.OtherDistribution].
func DistributionFinding(place finding.Place, reason facts.Reason) finding.Finding {
	return unsupportedDistribution.At(place, "this Kafka distribution is not supported").WithEvidence(reason.Message)
}
