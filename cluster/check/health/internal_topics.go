package health

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// tooFewBrokersRules report a replication factor that exceeds the number of brokers. The linter
// counts the brokers in the files, and checkInternalTopics counts the registered ones.
var tooFewBrokersRules = []*finding.Rule{
	&rules.ConsumerGroupsCannotWork.Rule,
	&rules.ReplicationFactorExceedsBrokers.Rule,
}

var internalTopicsCheck = &check.Check{
	Subject:  "the internal topics",
	Needs:    facts.KindConfig,
	Wants:    facts.KindRunningConfig,
	Metadata: check.ObservedMetadata,
	Cluster:  checkInternalTopics,
}

// internalTopic is a topic that Kafka creates when a client first uses its feature.
type internalTopic struct {
	name      string
	factorKey string // the broker setting for the topic's replication factor
	feature   string // what fails without the topic
	rule      *model.Rule

	// isOptional is true if many clusters never use the feature, and keep a default that is too high.
	isOptional bool
}

var offsetsTopic = internalTopic{
	name:      "__consumer_offsets",
	factorKey: "offsets.topic.replication.factor",
	feature:   "Consumer groups",
	rule:      rules.ConsumerGroupsCannotWork,
}

var transactionsTopic = internalTopic{
	name:      "__transaction_state",
	factorKey: "transaction.state.log.replication.factor",
	feature:   "Transactions",
	rule:      rules.ReplicationFactorExceedsBrokers,

	isOptional: true,
}

func checkInternalTopics(p *check.Pass) {
	reportUncreatableTopic(p, offsetsTopic)
	reportUncreatableTopic(p, transactionsTopic)
}

// reportUncreatableTopic reports an internal topic that does not exist yet and cannot be
// created, because its replication factor exceeds the number of brokers.
func reportUncreatableTopic(p *check.Pass, topic internalTopic) {
	factors := settingsInFiles(p, topic.factorKey)
	if !topic.isOptional {
		factors = append(factors, reportedSettings(p, topic.factorKey)...)
	}
	factor, isTooHigh := findExcessiveFactor(p, topic, factors)
	if !isTooHigh {
		return
	}

	metadata, _ := p.ObservedMetadata()
	f := topic.rule.Finding(factor.place, "%s", topic.describeFactor(factor, metadata))
	if topic.isOptional && factor.isDefault {
		f.Severity = finding.Info // nothing shows that the cluster uses the feature
	} else {
		f.Severity = finding.Error // unlike the linter, this check knows all brokers
		f.Impact = finding.Degraded
	}
	f.Key = topic.factorKey
	f.Why = fmt.Sprintf("%s will not work, because Kafka cannot create the topic %s.", topic.feature, topic.name)
	f.Fix = finding.Fixf("Set %s=%d on all brokers and restart them, or add more brokers.",
		topic.factorKey, len(metadata.Brokers)).Does(finding.Restart())
	p.Report(f)
}

// findExcessiveFactor returns the first of the replication factors with which Kafka cannot create
// topic. There is none if the topic may already exist.
func findExcessiveFactor(p *check.Pass, topic internalTopic, factors []brokerSetting) (brokerSetting, bool) {
	metadata, _ := p.ObservedMetadata()

	// Of two leaders, each knows only some of the brokers.
	if hasTwoLeaders(p) || !lacksTopic(p, topic.name) || len(metadata.Brokers) == 0 {
		return brokerSetting{}, false
	}
	return sliceutil.Find(factors, func(s brokerSetting) bool { return s.value > int64(len(metadata.Brokers)) })
}

// describeFactor returns a clause about a result of [findExcessiveFactor].
func (t internalTopic) describeFactor(factor brokerSetting, metadata *image.Image) string {
	return fmt.Sprintf("%s is %d, but the cluster has only %s",
		t.factorKey, factor.value, text.Count(len(metadata.Brokers), "broker"))
}

// brokerSetting is the value of a numeric key on one broker.
type brokerSetting struct {
	value int64
	place finding.Place

	isDefault bool // the broker's file is known, and does not set the key
}

// settingsInFiles returns the values of a key in the brokers' configuration files, with the
// defaults last.
func settingsInFiles(p *check.Pass, key string) []brokerSetting {
	var settings []brokerSetting
	for _, n := range check.Configured(p.GivenNodes) {
		if value, ok := n.Int(key); ok && n.IsBroker() {
			settings = append(settings, brokerSetting{value: value, place: n.Place(key), isDefault: !n.IsSet(key)})
		}
	}
	slices.SortStableFunc(settings, func(a, b brokerSetting) int {
		return sliceutil.CompareTrueFirst(!a.isDefault, !b.isDefault)
	})
	return settings
}

// reportedSettings returns the values of a key on the running brokers. A file may have been
// corrected since its broker started.
func reportedSettings(p *check.Pass, key string) []brokerSetting {
	_, place := p.ObservedMetadata()
	var settings []brokerSetting
	running := runningConfigs(p)
	for _, id := range sliceutil.SortedKeys(running) {
		if value, ok := numberOf(running[id].Value[key].Value); ok {
			settings = append(settings, brokerSetting{value: int64(value), place: place})
		}
	}
	return settings
}
