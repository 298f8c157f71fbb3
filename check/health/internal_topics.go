package health

import (
	"fmt"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

var tooFewBrokers = finding.Register(finding.Rule{
	Slug:     "internal-topic-needs-brokers",
	Severity: finding.Error,
	What: "The replication factor for __consumer_offsets or __transaction_state is higher than the number of " +
		"brokers, so Kafka cannot create the topic.",
	Why: "Clients that use consumer groups or transactions wait indefinitely.",
	Fix: "Lower offsets.topic.replication.factor and transaction.state.log.replication.factor, or add more " +
		"brokers.",
})

func init() {
	register(check.Check{
		Subject:  "the internal topics",
		Needs:    collect.KindConfig,
		Metadata: check.ObservedMetadata,
		Cluster:  checkInternalTopics,
	})
}

// internalTopics are created when a client first uses their feature.
var internalTopics = []struct {
	name      string
	factorKey string // the broker setting for the topic's replication factor
	feature   string // what fails without the topic
}{
	{name: "__consumer_offsets", factorKey: "offsets.topic.replication.factor", feature: "Consumer groups"},
	{name: "__transaction_state", factorKey: "transaction.state.log.replication.factor", feature: "Transactions"},
}

// checkInternalTopics reports an internal topic that does not exist yet and cannot be
// created, because its replication factor exceeds the number of brokers.
func checkInternalTopics(p *check.Pass) {
	metadata, _ := p.ObservedMetadata()
	if metadata == nil || len(metadata.Brokers) == 0 {
		return
	}
	brokerCount := len(metadata.Brokers)

	for _, topic := range internalTopics {
		if metadata.Topics.ByName(topic.name) != nil {
			continue
		}
		for _, n := range check.Configured(p.GivenNodes) {
			factor, ok := n.Int(topic.factorKey)
			if !ok || !n.IsBroker() || int(factor) <= brokerCount {
				continue
			}
			f := tooFewBrokers.At(n.Place(topic.factorKey),
				"%s is %d, but the cluster has only %s", topic.factorKey, factor, text.Count(brokerCount, "broker"))
			f.Key = topic.factorKey
			f.Why = fmt.Sprintf("%s will not work, because Kafka cannot create the topic %s.",
				topic.feature, topic.name)
			f.Fix = finding.Fixf("Set %s=%d on all brokers and restart them, or add more brokers.",
				topic.factorKey, brokerCount)
			p.Report(f)
			break // the fix covers all brokers
		}
	}
}
