package config

// This file has the settings of tiered storage (KIP-405) that Kafka examines only after it has
// accepted the configuration.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	// RemoteMetadataListenerKey names the listener to which the remote log metadata manager connects.
	RemoteMetadataListenerKey = "remote.log.metadata.manager.listener.name"

	// topicBasedManager is the default manager. It stores its state in __remote_log_metadata.
	topicBasedManager = "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager"
)

// usesTieredStorage reports whether the node is a broker with tiered storage.
func (n *Node) usesTieredStorage() bool { return n.Bool(tieredKey) && n.IsBroker() }

// usesRemoteMetadataTopic reports whether the node is a broker that needs __remote_log_metadata.
func (n *Node) usesRemoteMetadataTopic() bool {
	return n.usesTieredStorage() && n.value("remote.log.metadata.manager.class.name") == topicBasedManager
}

// ExitsWithoutRemoteMetadata reports whether a broker shuts down if it cannot use
// __remote_log_metadata. Before Kafka 4.2, it keeps running without tiered storage.
func (n *Node) ExitsWithoutRemoteMetadata() bool { return n.Release >= release.V4_2 }

// remoteMetadataKey returns the key that passes a setting to the remote log metadata manager.
func (n *Node) remoteMetadataKey(setting string) string {
	return n.value("remote.log.metadata.manager.impl.prefix") + "remote.log.metadata." + setting
}

// RemoteMetadataPartitions returns the number of partitions that a broker expects in
// __remote_log_metadata, and the key that sets it. ok is false if the node does not use that
// topic or the number is unknown.
func (n *Node) RemoteMetadataPartitions() (key string, count int64, ok bool) {
	const defaultCount = 50
	return n.remoteMetadataNumber("topic.num.partitions", defaultCount)
}

// RemoteMetadataReplicas is like [Node.RemoteMetadataPartitions], for the replication factor
// with which a broker creates the topic.
func (n *Node) RemoteMetadataReplicas() (key string, count int64, ok bool) {
	const defaultCount = 3
	return n.remoteMetadataNumber("topic.replication.factor", defaultCount)
}

func (n *Node) remoteMetadataNumber(setting string, defaultValue int64) (key string, value int64, ok bool) {
	key = n.remoteMetadataKey(setting)
	if !n.usesRemoteMetadataTopic() || HasReference(key) {
		return key, 0, false
	}
	if !n.IsSet(key) {
		return key, defaultValue, true
	}

	const intBits = 32
	value, ok = parseInteger(n.original(key), intBits)
	return key, value, ok
}

// LacksRemoteMetadataAddress reports whether the node is a broker whose remote log metadata
// manager has no address at which it could reach __remote_log_metadata.
func (n *Node) LacksRemoteMetadataAddress() bool {
	serversKey := n.remoteMetadataKey("common.client.bootstrap.servers")
	mayHaveAddress := n.IsSet(RemoteMetadataListenerKey) || n.IsSet(serversKey) || HasReference(serversKey)
	return n.usesRemoteMetadataTopic() && !mayHaveAddress
}

// RemoteMetadataListenerHint explains how to connect the remote log metadata manager to a listener.
// Kafka passes only the listener's address and protocol to the manager's clients, so a secured
// listener needs further keys (RemoteLogManager.configureRLMM).
func (n *Node) RemoteMetadataListenerHint() string {
	listener := n.InterBrokerListenerName
	hint := "set " + RemoteMetadataListenerKey + " to a broker listener"
	if listener == "" {
		return hint
	}
	hint += ", such as " + listener

	protocol := n.ProtocolMap[listener]
	prefix := n.remoteMetadataKey("common.client.")
	var keys []string
	if strings.HasPrefix(protocol, "SASL") {
		keys = append(keys, prefix+"sasl.mechanism", prefix+"sasl.jaas.config")
	}
	if strings.HasSuffix(protocol, "SSL") {
		keys = append(keys, prefix+"ssl.*")
	}
	if len(keys) == 0 {
		return hint
	}
	return hint + "; a client of that listener also needs " + text.And(keys)
}

// tieredStorageProblems checks the settings that a broker needs if tiered storage is enabled.
func (n *Node) tieredStorageProblems() []*Problem {
	if !n.usesTieredStorage() {
		return nil
	}

	problems := n.localRetentionProblems()
	if n.Release >= release.V3_6 && !n.IsSet("remote.log.storage.manager.class.name") {
		return append(problems, &Problem{
			Key:      tieredKey,
			Headline: "tiered storage is enabled, but remote.log.storage.manager.class.name is not set",
			Message:  "java.lang.NullPointerException",
			Hint: "set remote.log.storage.manager.class.name to the tiered storage plugin's class, and " +
				"remote.log.storage.manager.class.path to its JAR files",
		})
	}

	// The remote log metadata manager must connect to a broker listener.
	listenerHint := n.RemoteMetadataListenerHint()
	if n.LacksRemoteMetadataAddress() && n.ExitsWithoutRemoteMetadata() {
		return append(problems, &Problem{
			Key:      tieredKey,
			Headline: "tiered storage is enabled, but " + RemoteMetadataListenerKey + " is not set",
			Message:  "Stopping the server as it failed to initialize topic-based RLMM resources",
			Hint:     listenerHint,
		})
	}

	brokerListeners := sliceutil.Reject(n.Listeners, n.isControllerEndpoint)
	hasConfiguredName := func(e Endpoint) bool {
		return strings.EqualFold(e.Name, n.original(RemoteMetadataListenerKey))
	}
	if !slices.ContainsFunc(brokerListeners, hasConfiguredName) {
		problems = append(problems, &Problem{
			Key:     RemoteMetadataListenerKey,
			Message: "Should be set as a listener name within valid broker listener name list",
			Hint:    listenerHint,
		})
	}
	return problems
}

// localRetentionProblems finds local retention limits that exceed the total retention.
//
// Source: LogConfig.validateBrokerLogConfigValues.
func (n *Node) localRetentionProblems() []*Problem {
	retention := n.Retention()
	bytes, hasBytes := n.Int("log.retention.bytes")
	limits := []struct {
		topicKey string // Kafka's message names the topic setting
		totalKey string
		total    int64 // in the unit of topicKey
		isKnown  bool
	}{
		{
			topicKey: "retention.bytes", totalKey: "log.retention.bytes", total: bytes,
			isKnown: hasBytes && !HasReference(n.original("log.retention.bytes")),
		},
		{topicKey: "retention.ms", totalKey: retention.Key, total: retention.Milliseconds, isKnown: retention.IsKnown},
	}

	var problems []*Problem
	for _, limit := range limits {
		localKey := "log.local." + limit.topicKey
		local, hasLocal := n.Int(localKey)
		total := limit.total
		if !hasLocal || !limit.isKnown || total < 0 {
			continue
		}

		const unlimited = -1
		var reason string
		switch {
		case local == unlimited:
			reason = fmt.Sprintf("Value must not be -1 as %s value is set as %d.", limit.topicKey, total)
		case local > total:
			reason = fmt.Sprintf("Value must not be more than %s property value: %d", limit.topicKey, total)
		default:
			continue
		}
		problems = append(problems, &Problem{
			Key:     localKey,
			Message: fmt.Sprintf("Invalid value %d for configuration local.%s: %s", local, limit.topicKey, reason),
			Hint: fmt.Sprintf("increase %s, which also covers the records in remote storage, or set %s to at "+
				"most %d", limit.totalKey, localKey, total),
		})
	}
	return problems
}
