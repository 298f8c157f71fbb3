package coordinators

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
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
	unregistered := findUnregisteredBrokers(p, metadata)
	if len(unregistered) > 0 {
		// Kafka keeps the replication factor with which it has created the topic.
		f = f.WithEvidence("not registered: " + text.Nodes("node", unregistered))
		f.IsSymptom = true
		f.Fix = finding.Fixf("Do not lower %s yet.", topic.FactorKey).
			Thenf("Find out why no broker has registered on %s. The server log shows any rejection.",
				text.Nodes("node", unregistered))
	} else {
		f.Fix = finding.Casef("If the cluster should have more brokers").
			Thenf("Start the missing brokers.").Does(finding.Start()).
			Casef("Otherwise").
			Thenf("Set %s=%d on all brokers and restart them.", topic.FactorKey, len(metadata.Brokers)).
			Does(finding.Restart())
	}
	p.Report(f)
}

// findUnregisteredBrokers returns the sorted IDs of the nodes that should be brokers, but have no registration.
func findUnregisteredBrokers(p *check.Pass, metadata *image.Image) []int32 {
	var ids []int32
	for _, n := range check.Configured(p.AllNodes) {
		if n.IsBroker() && n.NodeID >= 0 {
			ids = append(ids, n.NodeID)
		}
	}

	// A broker fetches the metadata log even if the controller rejects its registration.
	for _, node := range infer.NodeStates(p).Nodes {
		if node.Fetches && len(node.Roles) == 0 {
			ids = append(ids, node.ID)
		}
	}

	ids = slices.DeleteFunc(ids, func(id int32) bool { return metadata.Brokers[id] != nil })
	slices.Sort(ids)
	return slices.Compact(ids)
}
