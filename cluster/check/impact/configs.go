package impact

import (
	"cmp"
	"strconv"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file resolves the topic configs that determine the effect of an outage.

// Kafka's defaults for [MinISR] and [Unclean].
const (
	defaultMinISR  = "1"
	defaultUnclean = "false"
)

// assumedMinISR is the entry of [Report.Assumed] for Kafka's default of [MinISR].
const assumedMinISR = MinISR + "=" + defaultMinISR

// A configValue is the effective value of a config.
type configValue struct {
	text      string
	isAssumed bool // nothing sets the config, so text is Kafka's default
}

// A nodeConfig identifies a config as seen by the node that applies it.
type nodeConfig struct {
	key  string
	node int32
}

// LacksMinISR reports whether [MinISR] may come from a broker's server.properties, because the
// cluster has topics and no cluster-wide dynamic value.
func (c *Cluster) LacksMinISR() bool {
	if _, isSet := c.State.Configs[image.Resource{Type: image.BrokerConfig}][MinISR]; isSet {
		return false
	}
	for range c.State.Topics.IDs() {
		return true
	}
	return false
}

// ConfirmDefaultMinISR records that the brokers use Kafka's default for [MinISR], unless
// c.Defaults has another value. c.Defaults must not be nil.
func (c *Cluster) ConfirmDefaultMinISR() {
	c.Defaults[MinISR] = cmp.Or(c.Defaults[MinISR], defaultMinISR)
}

// minISR returns the number of in-sync replicas that the partition's leader requires for
// acks=all, at most the number of replicas. It records an assumed value for [Report.Assumed].
func (s *scenario) minISR(topic string, p *image.Partition) int {
	required, isAssumed := s.lookUpMinISR(topic, p)
	if isAssumed {
		s.assumed[assumedMinISR] = true
	}
	return required
}

// lookUpMinISR is like minISR, but returns whether the value is assumed instead of recording that.
func (s *scenario) lookUpMinISR(topic string, p *image.Partition) (required int, isAssumed bool) {
	value := s.topicConfig(topic, MinISR, defaultMinISR, p.Leader)
	configured, _ := strconv.Atoi(value.text) // a value that is not a number requires no replicas
	return min(configured, len(p.Replicas)), value.isAssumed
}

// allowsUncleanElection reports whether the active controller, which applies this config,
// may elect an out-of-sync replica of the topic. It records an assumed value for [Report.Assumed].
func (s *scenario) allowsUncleanElection(topic string) bool {
	value := s.topicConfig(topic, Unclean, defaultUnclean, s.cluster.State.Leader.ID)
	if value.isAssumed {
		s.assumed[Unclean+"="+defaultUnclean] = true
	}
	return value.text == "true"
}

// selectTopic caches the configs of a topic for the following calls of topicConfig.
func (s *scenario) selectTopic(name string, configs map[string]string) {
	s.topic = name
	s.topicConfigs = configs
}

// topicConfig returns the effective value of a topic config on the node that applies it.
func (s *scenario) topicConfig(topic, key, kafkaDefault string, node int32) configValue {
	if topic != s.topic {
		s.selectTopic(topic, s.cluster.State.Configs[image.Resource{Type: image.TopicConfig, Name: topic}])
	}
	if text, ok := s.topicConfigs[key]; ok {
		return configValue{text: text}
	}

	cacheKey := nodeConfig{key: key, node: node}
	value, ok := s.inherited[cacheKey]
	if !ok {
		value = s.cluster.brokerConfig(key, kafkaDefault, node)
		s.inherited[cacheKey] = value
	}
	return value
}

// brokerConfig returns the first value of key among the node's dynamic configs, the
// cluster-wide dynamic configs, [Cluster.BrokerValues], [Cluster.Defaults] and kafkaDefault.
func (c *Cluster) brokerConfig(key, kafkaDefault string, node int32) configValue {
	if text, ok := facts.DynamicConfigs(c.State, node).Get(key); ok {
		return configValue{text: text}
	}
	if text, ok := c.BrokerValues[node][key]; ok {
		return configValue{text: text}
	}
	if text, ok := c.Defaults[key]; ok {
		return configValue{text: text}
	}
	return configValue{text: kafkaDefault, isAssumed: true}
}
