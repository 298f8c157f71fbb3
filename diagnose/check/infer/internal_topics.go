// This file decides whether Kafka can create an internal topic.

package infer

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// InternalTopic is a topic that Kafka creates when a client first uses its feature.
type InternalTopic struct {
	Name      string
	FactorKey string // the broker setting for the topic's replication factor
	Feature   string // what fails without the topic
	Rule      *model.Rule

	// IsOptional is true if many clusters never use the feature, and keep a default that is too high.
	IsOptional bool
}

// DescribeFactor returns a clause about a result of [FindExcessiveFactor].
func (t InternalTopic) DescribeFactor(factor BrokerSetting, metadata *image.Image) string {
	return fmt.Sprintf("%s is %d, but the cluster has only %s",
		t.FactorKey, factor.value, text.Count(len(metadata.Brokers), "broker"))
}

// OffsetsTopic stores the offsets of consumer groups.
var OffsetsTopic = InternalTopic{
	Name:      "__consumer_offsets",
	FactorKey: "offsets.topic.replication.factor",
	Feature:   "Consumer groups",
	Rule:      rules.ConsumerGroupsCannotWork,
}

// FindExcessiveFactor returns the first of the replication factors with which Kafka cannot create
// topic. There is none if the topic may already exist.
func FindExcessiveFactor(p *check.Pass, topic InternalTopic, factors []BrokerSetting) (BrokerSetting, bool) {
	metadata, _ := p.ObservedMetadata()

	// Of two leaders, each knows only some of the brokers.
	if HasTwoLeaders(p) || !LacksTopic(p, topic.Name) || len(metadata.Brokers) == 0 {
		return BrokerSetting{}, false
	}
	return sliceutil.Find(factors, func(s BrokerSetting) bool { return s.value > int64(len(metadata.Brokers)) })
}

// BrokerSetting is the value of a numeric key on one broker.
type BrokerSetting struct {
	value int64
	Place finding.Place

	IsDefault bool // the broker's file is known, and does not set the key
}

// SettingsInFiles returns the values of a key in the brokers' configuration files, with the
// defaults last.
func SettingsInFiles(p *check.Pass, key string) []BrokerSetting {
	var settings []BrokerSetting
	for _, n := range check.Configured(p.GivenNodes) {
		if value, ok := n.Int(key); ok && n.IsBroker() {
			settings = append(settings, BrokerSetting{value: value, Place: n.Place(key), IsDefault: !n.IsSet(key)})
		}
	}
	slices.SortStableFunc(settings, func(a, b BrokerSetting) int {
		return sliceutil.CompareTrueFirst(!a.IsDefault, !b.IsDefault)
	})
	return settings
}

// ReportedSettings returns the values of a key on the running brokers. A file may have been
// corrected since its broker started.
func ReportedSettings(p *check.Pass, key string) []BrokerSetting {
	_, place := p.ObservedMetadata()
	var settings []BrokerSetting
	running := RunningConfigs(p)
	for _, id := range sliceutil.SortedKeys(running) {
		if value, ok := ParseNumber(running[id].Value[key].Value); ok {
			settings = append(settings, BrokerSetting{value: int64(value), Place: place})
		}
	}
	return settings
}

// LacksTopic reports whether a topic is known not to exist. ACLs can hide a topic from a broker's view.
func LacksTopic(p *check.Pass, name string) bool {
	metadata, _ := p.ObservedMetadata()
	view := p.Cluster.BrokerView
	mayBeHidden := view != nil && view.Filtered != nil
	return metadata != nil && metadata.Topics.ByName(name) == nil && !mayBeHidden
}
