package coordinators

import (
	"fmt"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/infer"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// InternalTopicsCheck reports the internal topics that Kafka cannot create with the registered brokers.
var InternalTopicsCheck = &check.Check{
	Subject:  "the internal topics",
	Needs:    facts.KindConfig,
	Wants:    facts.KindRunningConfig,
	Metadata: check.ObservedMetadata,
	Cluster:  checkInternalTopics,
}

var transactionsTopic = infer.InternalTopic{
	Name:      "__transaction_state",
	FactorKey: "transaction.state.log.replication.factor",
	Feature:   "Transactions",
	Rule:      rules.ReplicationFactorExceedsBrokers,

	IsOptional: true,
}

func checkInternalTopics(p *check.Pass) {
	reportUncreatableTopic(p, infer.OffsetsTopic)
	reportUncreatableTopic(p, transactionsTopic)
}

// reportUncreatableTopic reports an internal topic that does not exist yet and cannot be
// created, because its replication factor exceeds the number of brokers.
func reportUncreatableTopic(p *check.Pass, topic infer.InternalTopic) {
	factors := infer.SettingsInFiles(p, topic.FactorKey)
	if !topic.IsOptional {
		factors = append(factors, infer.ReportedSettings(p, topic.FactorKey)...)
	}
	factor, isTooHigh := infer.FindExcessiveFactor(p, topic, factors)
	if !isTooHigh {
		return
	}

	metadata, _ := p.ObservedMetadata()
	f := topic.Rule.Finding(factor.Place, "%s", topic.DescribeFactor(factor, metadata))
	if topic.IsOptional && factor.IsDefault {
		f.Severity = finding.Info // nothing shows that the cluster uses the feature
	} else {
		f.Severity = finding.Error // unlike the linter, this check knows all brokers
		f.Impact = finding.Degraded
	}
	f.Key = topic.FactorKey
	f.Why = fmt.Sprintf("%s will not work, because Kafka cannot create the topic %s.", topic.Feature, topic.Name)
	f.Fix = finding.Fixf("Set %s=%d on all brokers and restart them, or add more brokers.",
		topic.FactorKey, len(metadata.Brokers)).Does(finding.Restart())
	p.Report(f)
}
