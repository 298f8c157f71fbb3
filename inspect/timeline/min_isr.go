package timeline

// This file follows min.insync.replicas through the log. It answers the same question as
// ConfigResolver.MinISR in package facts, but for a state that changes with every record, and it never
// assumes a value: a broker's server.properties is not in the log.

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

const minISRKey = "min.insync.replicas"

// An availability tells which writes a partition accepts.
type availability uint8

const (
	available     availability = iota
	underMinISR                // the partition has a leader, but rejects writes with acks=all
	offline                    // the partition has no leader
	unknownMinISR              // the log does not show the minimum, and the ISR may be too small
)

// A minISRRule has all that determines the minimum ISR of a topic's partitions. A value of 0 is not set.
type minISRRule struct {
	ofTopic   int
	byBroker  map[int32]int // replaced instead of modified, so that a copy keeps its values
	ofCluster int

	uncapped     []int32 // see [image.Image.UncappedBrokers]
	isCapUnknown bool    // no snapshot precedes the records, so uncapped may lack brokers
}

// required returns the number of in-sync replicas that the leader of p requires, or 0 if it is unknown.
func (r *minISRRule) required(p *image.Partition) int {
	configured := cmp.Or(r.ofTopic, r.byBroker[p.Leader], r.ofCluster)
	switch {
	case configured <= len(p.Replicas), slices.Contains(r.uncapped, p.Leader):
		return configured
	case r.isCapUnknown:
		return 0
	default:
		return len(p.Replicas)
	}
}

// judge returns the availability of p.
func (r *minISRRule) judge(p *image.Partition) availability {
	if p.Offline() {
		return offline
	}

	isComplete := len(p.ISR) >= len(p.Replicas)
	if isComplete && len(r.uncapped) == 0 && !r.isCapUnknown {
		return available // the usual case, which needs no lookup
	}
	switch required := r.required(p); {
	case len(p.ISR) < required:
		return underMinISR
	case required == 0 && (!isComplete || r.isCapUnknown):
		return unknownMinISR
	default:
		return available
	}
}

// minISRSettings caches what the state has about min.insync.replicas, because nearly every record of a busy
// log needs the rule of a topic.
type minISRSettings struct {
	defaults       minISRRule // of the topics that have no value of their own
	hasTopicValues bool       // a record has set the value of a topic
}

// minISRRuleOf returns the rule of the topic with the given name.
func (o *observer) minISRRuleOf(topic string) minISRRule {
	rule := o.minISRs.defaults
	if o.minISRs.hasTopicValues {
		rule.ofTopic = parseMinISR(o.state().Configs[image.Resource{Type: image.TopicConfig, Name: topic}][minISRKey])
	}
	return rule
}

// parseMinISR returns the number in a setting, or 0 if the setting is empty or Kafka rejects it.
func parseMinISR(value string) int {
	if value == "" {
		return 0
	}
	number, _ := strconv.Atoi(strings.TrimSpace(value))
	return max(number, 0)
}

// observeConfig applies and reports a ConfigRecord, and the partitions whose availability it changes.
func (o *observer) observeConfig(r *metadata.ConfigRecord) {
	o.reportConfig(r)
	if r.Name != minISRKey || r.ResourceType != image.TopicConfig || !o.needsAvailability() {
		o.apply()
		return
	}

	old := o.minISRRuleOf(r.ResourceName)
	o.apply()
	o.minISRs.hasTopicValues = true
	if topic := o.state().Topics.ByName(r.ResourceName); topic != nil {
		o.rejudge(topic, old)
	}
}

// followMinISR updates o.minISRs after a record has been applied. If the record has changed the
// defaults, it reports the partitions whose availability has changed too.
func (o *observer) followMinISR(record metadata.Record) {
	if !o.judgesAvailability {
		return
	}

	defaults := o.minISRs.defaults
	switch r := record.(type) {
	case *metadata.ConfigRecord:
		if r.Name != minISRKey {
			return
		}
		o.minISRs.hasTopicValues = o.minISRs.hasTopicValues || r.ResourceType == image.TopicConfig
		if r.ResourceType == image.BrokerConfig {
			defaults.setForBrokers(r.ResourceName, parseMinISR(r.Value.String))
		}
	case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.FeatureLevelRecord:
		defaults.uncapped = o.state().UncappedBrokers()
	default:
		return
	}
	o.setMinISRDefaults(defaults)
}

// setForBrokers sets the value of the broker with the given ID, or of all brokers if id is empty.
func (r *minISRRule) setForBrokers(id string, value int) {
	if id == "" {
		r.ofCluster = value
	} else if number, err := strconv.ParseInt(id, 10, 32); err == nil {
		byBroker := map[int32]int{}
		maps.Copy(byBroker, r.byBroker)
		byBroker[int32(number)] = value
		r.byBroker = byBroker
	}
}

// setMinISRDefaults replaces the rule of the topics that have no value of their own.
func (o *observer) setMinISRDefaults(defaults minISRRule) {
	old := o.minISRs.defaults
	isSame := old.ofCluster == defaults.ofCluster && maps.Equal(old.byBroker, defaults.byBroker) &&
		slices.Equal(old.uncapped, defaults.uncapped)

	// Before the first snapshot, an unknown value of a broker may override the one that a record sets.
	if isSame || o.early != nil {
		return
	}

	o.minISRs.defaults = defaults
	if !o.needsAvailability() {
		return
	}
	for _, name := range o.state().Topics.Names() {
		old.ofTopic = o.minISRRuleOf(name).ofTopic
		o.rejudge(o.state().Topics.ByName(name), old)
	}
}

// rejudge reports the partitions of topic that had another availability under the rule old.
func (o *observer) rejudge(topic *image.Topic, old minISRRule) {
	rule := o.minISRRuleOf(topic.Name)
	for p := range topic.Partitions() {
		o.isMatch = o.opts.MatchesPartition(topic, &p)
		o.reportAvailability(&availabilityChange{
			topic:  topic,
			before: &p,
			after:  &p,
			from:   old.judge(&p),
			to:     rule.judge(&p),
			rule:   &rule,
		})
	}
}
