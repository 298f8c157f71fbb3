package facts

import (
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file determines the retention that a broker applies to a topic. In order of
// precedence, a value comes from the topic, the broker's dynamic configuration, the dynamic
// defaults of the cluster, or the broker's configuration file.

// The topic settings that determine retention. The brokers' defaults have the prefix "log.".
const (
	CleanupPolicyKey  = "cleanup.policy"
	RetentionMsKey    = "retention.ms"
	RetentionBytesKey = "retention.bytes"
)

// RetentionPolicy holds the settings by which Kafka deletes old segments.
type RetentionPolicy struct {
	Deletes  bool // cleanup.policy includes "delete"
	Compacts bool // cleanup.policy includes "compact"
	// Milliseconds and Bytes are negative if they are unlimited.
	Milliseconds int64
	Bytes        int64

	// isTimeAssumed and isSizeAssumed are true if the limit is Kafka's default, because the
	// broker's configuration file was not passed.
	isTimeAssumed bool
	isSizeAssumed bool

	// HasUnresolvedDefault is true if the broker's configuration file takes one of the settings
	// from a config provider that did not resolve it. The strictest value stands in for it.
	HasUnresolvedDefault bool
}

// IsAssumed reports whether a limit that applies to the topic is only assumed.
func (p RetentionPolicy) IsAssumed() bool {
	return p.Deletes && (p.isTimeAssumed || p.isSizeAssumed)
}

// IsLimited reports whether the policy ever deletes records.
func (p RetentionPolicy) IsLimited() bool {
	return p.Deletes && (p.Milliseconds >= 0 || p.Bytes >= 0)
}

// DeletesMoreThan reports whether the policy can remove a record that the other policy keeps.
func (p RetentionPolicy) DeletesMoreThan(other RetentionPolicy) bool {
	isStricter := func(limit, otherLimit int64) bool {
		return limit >= 0 && (!other.Deletes || otherLimit < 0 || limit < otherLimit)
	}
	expiresEarlier := isStricter(p.Milliseconds, other.Milliseconds) || isStricter(p.Bytes, other.Bytes)
	return p.Deletes && expiresEarlier || p.Compacts && !other.Compacts
}

// WithBrokerConfigs returns the defaults of a broker that has the given dynamic configs.
func (p RetentionPolicy) WithBrokerConfigs(configs map[string]string) RetentionPolicy {
	return p.with(configs, "log.")
}

// WithTopicConfigs returns the policy of a topic that has the given overrides.
func (p RetentionPolicy) WithTopicConfigs(configs map[string]string) RetentionPolicy {
	return p.with(configs, "")
}

// with returns the policy after applying the settings whose keys begin with prefix.
func (p RetentionPolicy) with(configs map[string]string, prefix string) RetentionPolicy {
	if policy, isSet := configs[prefix+CleanupPolicyKey]; isSet {
		p.Deletes = strings.Contains(policy, "delete")
		p.Compacts = strings.Contains(policy, "compact")
	}
	if milliseconds, isSet := integerConfig(configs, prefix+RetentionMsKey); isSet {
		p.Milliseconds = milliseconds
		p.isTimeAssumed = false
	}
	if bytes, isSet := integerConfig(configs, prefix+RetentionBytesKey); isSet {
		p.Bytes = bytes
		p.isSizeAssumed = false
	}
	return p
}

// integerConfig returns the value of key, if it is set to an integer.
func integerConfig(configs map[string]string, key string) (value int64, isSet bool) {
	text, exists := configs[key]
	if !exists {
		return 0, false
	}
	value, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return value, err == nil
}

// RetentionDefaults returns the policy that a broker applies to topics without overrides. file
// is the broker's configuration file. If that is unknown, file is nil or has no name.
func RetentionDefaults(state *image.Image, brokerID int32, file *config.Node) RetentionPolicy {
	const kafkaDefault = 7 * 24 * time.Hour
	policy := RetentionPolicy{
		Deletes:       true,
		Milliseconds:  kafkaDefault.Milliseconds(),
		Bytes:         -1,
		isTimeAssumed: true,
		isSizeAssumed: true,
	}
	if file != nil && file.File != "" {
		policy = staticRetention(file)
	}

	dynamic := topicconfig.DynamicConfigs(state, brokerID)
	return policy.WithBrokerConfigs(dynamic.Default).WithBrokerConfigs(dynamic.Broker)
}

// staticRetention returns the policy in a broker's configuration file.
func staticRetention(node *config.Node) RetentionPolicy {
	cleanup, _ := node.Text("log." + CleanupPolicyKey)
	policy := RetentionPolicy{Deletes: strings.Contains(cleanup, "delete"), Bytes: -1}
	policy.Compacts = strings.Contains(cleanup, "compact")
	if bytes, isValid := node.Int("log." + RetentionBytesKey); isValid {
		policy.Bytes = bytes
	}

	retention := node.Retention()
	policy.Milliseconds = retention.Milliseconds

	// For an unresolved key, node reports Kafka's default, which is not the broker's value.
	if node.Unresolved("log." + CleanupPolicyKey) {
		policy.Deletes = true
		policy.HasUnresolvedDefault = true
	}
	if node.Unresolved("log." + RetentionBytesKey) {
		policy.Bytes = 0
		policy.HasUnresolvedDefault = true
	}
	if node.Unresolved(retention.Key) {
		policy.Milliseconds = 0
		policy.HasUnresolvedDefault = true
	}
	return policy
}

// TopicConfigs returns the overrides of a topic. The map must not be modified.
func TopicConfigs(state *image.Image, topic string) map[string]string {
	return state.Configs[image.Resource{Type: image.TopicConfig, Name: topic}]
}
