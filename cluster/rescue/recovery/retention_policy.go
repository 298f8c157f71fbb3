package recovery

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file determines the retention that a broker applies to a topic. In order of
// precedence, a value comes from the topic, the broker's dynamic configuration, the dynamic
// defaults of the cluster, or the broker's configuration file.

// The topic settings that determine retention. The brokers' defaults have the prefix "log.".
const (
	cleanupPolicyKey  = "cleanup.policy"
	RetentionMsKey    = "retention.ms"
	RetentionBytesKey = "retention.bytes"

	unlimitedRetention = "-1"
)

// retentionPolicy holds the settings by which Kafka deletes old segments.
type retentionPolicy struct {
	deletes bool // cleanup.policy includes "delete"
	// milliseconds and bytes are negative if they are unlimited.
	milliseconds int64
	bytes        int64

	// isTimeAssumed and isSizeAssumed are true if the limit is Kafka's default, because the
	// broker's configuration file was not passed.
	isTimeAssumed bool
	isSizeAssumed bool

	// hasUnresolvedDefault is true if the broker's configuration file takes one of the settings
	// from a config provider that did not resolve it. The strictest value stands in for it.
	hasUnresolvedDefault bool
}

// isAssumed reports whether a limit that applies to the topic is only assumed.
func (p retentionPolicy) isAssumed() bool {
	return p.deletes && (p.isTimeAssumed || p.isSizeAssumed)
}

// isLimited reports whether the policy ever deletes records.
func (p retentionPolicy) isLimited() bool {
	return p.deletes && (p.milliseconds >= 0 || p.bytes >= 0)
}

// withTopicConfigs returns the policy of a topic that has the given overrides.
func (p retentionPolicy) withTopicConfigs(configs map[string]string) retentionPolicy {
	return p.with(configs, "")
}

// with returns the policy after applying the settings whose keys begin with prefix.
func (p retentionPolicy) with(configs map[string]string, prefix string) retentionPolicy {
	if policy, isSet := configs[prefix+cleanupPolicyKey]; isSet {
		p.deletes = strings.Contains(policy, "delete")
	}
	if milliseconds, isSet := integerConfig(configs, prefix+RetentionMsKey); isSet {
		p.milliseconds = milliseconds
		p.isTimeAssumed = false
	}
	if bytes, isSet := integerConfig(configs, prefix+RetentionBytesKey); isSet {
		p.bytes = bytes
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

// retentionDefaults returns the policy that a broker applies to topics without overrides.
func (e *evidence) retentionDefaults(brokerID int32) retentionPolicy {
	const kafkaDefault = 7 * 24 * time.Hour
	policy := retentionPolicy{
		deletes:       true,
		milliseconds:  kafkaDefault.Milliseconds(),
		bytes:         -1,
		isTimeAssumed: true,
		isSizeAssumed: true,
	}
	if node, isPassed := e.opts.Configs[brokerID]; isPassed && node.File != "" {
		policy = staticRetention(&node)
	}

	dynamic := facts.DynamicConfigs(e.state, brokerID)
	return policy.with(dynamic.Default, "log.").with(dynamic.Broker, "log.")
}

// staticRetention returns the policy in a broker's configuration file
// (KafkaConfig.logRetentionTimeMillis).
func staticRetention(node *config.Node) retentionPolicy {
	cleanup, _ := node.Text("log." + cleanupPolicyKey)
	policy := retentionPolicy{deletes: strings.Contains(cleanup, "delete"), bytes: -1}
	if bytes, isValid := node.Int("log." + RetentionBytesKey); isValid {
		policy.bytes = bytes
	}

	if milliseconds, isSet := node.Int("log." + RetentionMsKey); isSet {
		policy.milliseconds = milliseconds
	} else if minutes, isSet := node.Int("log.retention.minutes"); isSet {
		policy.milliseconds = minutes * time.Minute.Milliseconds()
	} else {
		hours, _ := node.Int("log.retention.hours") // this key has a default
		policy.milliseconds = hours * time.Hour.Milliseconds()
	}

	// For an unresolved key, node reports Kafka's default, which is not the broker's value.
	if node.Unresolved("log." + cleanupPolicyKey) {
		policy.deletes = true
		policy.hasUnresolvedDefault = true
	}
	if node.Unresolved("log." + RetentionBytesKey) {
		policy.bytes = 0
		policy.hasUnresolvedDefault = true
	}
	timeKeys := []string{"log." + RetentionMsKey, "log.retention.minutes", "log.retention.hours"}
	if slices.ContainsFunc(timeKeys, node.Unresolved) {
		policy.milliseconds = 0
		policy.hasUnresolvedDefault = true
	}
	return policy
}

// topicConfigs returns the overrides of a topic. The map must not be modified.
func topicConfigs(state *image.Image, topic string) map[string]string {
	return state.Configs[image.Resource{Type: image.TopicConfig, Name: topic}]
}
