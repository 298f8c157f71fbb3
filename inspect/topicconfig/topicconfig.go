// Package topicconfig finds the effective values of the topic configs that determine whether a partition
// is available. A value comes from the topic, from a dynamic broker config, or from a server.properties.
package topicconfig

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// The topic configs that determine whether a partition is available, and Kafka's defaults for them.
const (
	MinISR  = "min.insync.replicas"
	Unclean = "unclean.leader.election.enable"

	DefaultMinISR  = "1"
	DefaultUnclean = "false"
)

// StaticConfigs holds the values of [MinISR] and [Unclean] that are not part of the metadata.
type StaticConfigs struct {
	// Defaults holds the values from the brokers' server.properties.
	Defaults map[string]string
	// BrokerValues holds the values that running brokers have reported, by node ID. They take
	// precedence over Defaults.
	BrokerValues map[int32]map[string]string
}

// AddDefaults copies values to c.Defaults.
func (c *StaticConfigs) AddDefaults(values map[string]string) {
	if c.Defaults == nil {
		c.Defaults = map[string]string{}
	}
	maps.Copy(c.Defaults, values)
}

// Configure copies the relevant values from a node's configuration to c.Defaults.
func (c *StaticConfigs) Configure(node *config.Node) {
	for _, key := range []string{MinISR, Unclean} {
		if value, ok := node.ExplicitValue(key); ok {
			c.AddDefaults(map[string]string{key: value})
		}
	}
}

// ConfirmDefaultMinISR records that the brokers use [DefaultMinISR], unless c.Defaults has another value.
func (c *StaticConfigs) ConfirmDefaultMinISR() {
	c.AddDefaults(map[string]string{MinISR: cmp.Or(c.Defaults[MinISR], DefaultMinISR)})
}

// UseBrokerValues sets c.BrokerValues. For the brokers that are not in values, it assumes the
// highest [MinISR] that any broker has reported.
func (c *StaticConfigs) UseBrokerValues(values map[int32]map[string]string) {
	c.BrokerValues = values
	highest := 0
	for _, configs := range values {
		if minISR, err := strconv.Atoi(configs[MinISR]); err == nil && minISR > highest {
			highest = minISR
			c.AddDefaults(configs)
		}
	}
}

// A Resolver finds the effective configs of topics.
type Resolver struct {
	state  *image.Image
	static StaticConfigs

	uncapped []int32 // the result of [image.Image.UncappedBrokers]

	// These fields cache the lookups, which would otherwise be repeated per partition.
	topic     string                         // most recently used topic
	overrides map[string]string              // configs of that topic
	minISRs   *sliceutil.IDMap[*minISRValue] // by leader, for the topics that do not override it
	unclean   *configValue                   // likewise, for the active controller
}

// A configValue is the effective value of a config.
type configValue struct {
	text      string
	isAssumed bool // nothing sets the config, so text is Kafka's default
}

// NewResolver returns a resolver for the topics in state. It does not notice later changes.
func NewResolver(state *image.Image, static StaticConfigs) Resolver {
	return Resolver{
		state:    state,
		static:   static,
		uncapped: state.UncappedBrokers(),
		minISRs:  new(sliceutil.IDMap[*minISRValue]),
	}
}

// MinISR returns the number of in-sync replicas that the partition's leader requires for
// acks=all. From Kafka 3.7 on, that is at most the number of replicas.
//
// The linter has no partitions, and compares the defaults instead.
func (c *Resolver) MinISR(topic string, p *image.Partition) (required int, isAssumed bool) {
	var value minISRValue
	if text, ok := c.Overrides(topic)[MinISR]; ok {
		value = parseMinISR(configValue{text: text})
	} else {
		cached := c.minISRs.At(p.Leader)
		if *cached == nil {
			*cached = new(parseMinISR(c.brokerConfig(MinISR, DefaultMinISR, p.Leader)))
		}
		value = **cached
	}

	if slices.Contains(c.uncapped, p.Leader) {
		return value.replicas, value.isAssumed
	}
	return min(value.replicas, len(p.Replicas)), value.isAssumed
}

// A minISRValue is a parsed value of [MinISR].
type minISRValue struct {
	replicas  int
	isAssumed bool
}

func parseMinISR(value configValue) minISRValue {
	replicas, _ := strconv.Atoi(strings.TrimSpace(value.text)) // a value that is not a number requires no replicas
	return minISRValue{replicas: replicas, isAssumed: value.isAssumed}
}

// IsShortOfReplicas reports whether the ISR of p lacks a replica, or is complete but below [MinISR].
// Unlike [image.Partition.UnderReplicated], it counts the replicas that a reassignment is adding,
// because they can raise the minimum.
func (c *Resolver) IsShortOfReplicas(topic string, p *image.Partition) bool {
	if len(p.ISR) < len(p.Replicas) {
		return true
	}
	if len(c.uncapped) == 0 {
		return false // the usual case, which needs no lookup
	}
	required, _ := c.MinISR(topic, p)
	return len(p.ISR) < required
}

// AllowsUncleanElection reports whether the active controller, which applies this config,
// may elect an out-of-sync replica of the topic.
//
// A recovery instead finds every place that enables unclean elections, in order to disable them.
func (c *Resolver) AllowsUncleanElection(topic string) (isAllowed, isAssumed bool) {
	if text, ok := c.Overrides(topic)[Unclean]; ok {
		return strings.EqualFold(text, "true"), false
	}
	if c.unclean == nil {
		c.unclean = new(c.brokerConfig(Unclean, DefaultUnclean, c.state.Leader.ID))
	}
	return strings.EqualFold(c.unclean.text, "true"), c.unclean.isAssumed
}

// Overrides returns the configs that the topic itself sets.
func (c *Resolver) Overrides(topic string) map[string]string {
	if topic != c.topic {
		c.Select(topic, c.state.Configs[image.Resource{Type: image.TopicConfig, Name: topic}])
	}
	return c.overrides
}

// Select caches an earlier result of [Resolver.Overrides] for the following calls.
func (c *Resolver) Select(topic string, overrides map[string]string) {
	c.topic = topic
	c.overrides = overrides
}

// brokerConfig returns the first value of key among the node's dynamic configs, the
// cluster-wide dynamic configs, the [StaticConfigs] and kafkaDefault.
func (c *Resolver) brokerConfig(key, kafkaDefault string, node int32) configValue {
	if text, ok := DynamicConfigs(c.state, node).Get(key); ok {
		return configValue{text: text}
	}
	if text, ok := c.static.BrokerValues[node][key]; ok {
		return configValue{text: text}
	}
	if text, ok := c.static.Defaults[key]; ok {
		return configValue{text: text}
	}
	return configValue{text: kafkaDefault, isAssumed: true}
}

// DynamicConfigs returns the dynamic configs that apply to a broker.
func DynamicConfigs(state *image.Image, brokerID int32) config.Dynamic {
	return config.Dynamic{
		Default: state.Configs[image.Resource{Type: image.BrokerConfig}],
		Broker:  state.Configs[image.Resource{Type: image.BrokerConfig, Name: strconv.Itoa(int(brokerID))}],
	}
}
