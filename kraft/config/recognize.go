package config

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	// kraftKeys are keys that no program other than a Kafka node has.
	kraftKeys = []string{rolesKey, votersKey, bootstrapKey, controllerNamesKey}

	// nodeKeys are typical of a Kafka node, but other programs use some of them too.
	nodeKeys = []string{
		"node.id", "broker.id", zookeeperKey, logDirsKey, logDirKey, listenersKey, advertisedKey, protocolMapKey,
		interBrokerKey,
	}

	// clientKeys show that a program connects to Kafka.
	clientKeys = []string{"bootstrap.servers", "group.id", "metadata.broker.list"}

	// sharedPrefixes are the prefixes of keys that nodes, clients and plugins all use.
	sharedPrefixes = []string{"ssl.", "sasl.", "security.", "confluent.", "metric", "config.providers", "zookeeper."}
)

// IsNodeConfig reports whether a properties file configures a Kafka node rather than another program.
//
// One shared key is not enough: Trino has node.id, Schema Registry has listeners, and Cruise
// Control has zookeeper.connect. A file without a KRaft key must therefore have several of the
// keys that are typical of a node, or consist mostly of broker settings.
func IsNodeConfig(text []byte) bool {
	const (
		conclusiveNodeKeys = 3 // this many nodeKeys outweigh all other keys
		minBrokerKeys      = 2 // fewer are not enough to call a file "mostly broker settings"
	)

	props, _ := java.ParseProperties(text) // the readable part of a malformed file is enough
	if countSetKeys(props, kraftKeys...) > 0 {
		return true
	}

	nodeKeyCount := countSetKeys(props, nodeKeys...)
	listeners, _ := props.Get(listenersKey)
	servesHTTP := strings.HasPrefix(listeners, "http://") || strings.HasPrefix(listeners, "https://")
	switch {
	case nodeKeyCount == 0:
		return false
	case servesHTTP: // such as Schema Registry
		return false
	case nodeKeyCount >= conclusiveNodeKeys:
		return true
	case countSetKeys(props, clientKeys...) > 0:
		return false
	}

	broker, foreign := countBrokerKeys(props)
	if broker == 1 && foreign == 0 {
		// The file has a single relevant key, and only a few keys identify a node on their own.
		return hasNumericNodeID(props) || countSetKeys(props, "broker.id", listenersKey, logDirsKey) > 0
	}
	return broker >= minBrokerKeys && broker > foreign
}

// countSetKeys returns how many of keys are set in props.
func countSetKeys(props *java.Properties, keys ...string) int {
	count := 0
	for _, key := range keys {
		if _, ok := props.Get(key); ok {
			count++
		}
	}
	return count
}

// hasNumericNodeID reports whether node.id is a number, as Kafka requires.
func hasNumericNodeID(props *java.Properties) bool {
	id, _ := props.Get("node.id")
	_, err := strconv.Atoi(java.Trim(id))
	return err == nil
}

// countBrokerKeys counts the keys that some Kafka version defines, and the foreign keys that
// no version reads. Shared keys count as neither.
func countBrokerKeys(props *java.Properties) (broker, foreign int) {
	for _, entry := range props.EffectiveEntries() {
		if isSharedKey(entry.Key) {
			continue
		}
		if _, isDefined := release.ConfigKeyReleases(entry.Key); isDefined {
			broker++
		} else if !release.IsReadOutsideConfigDef(entry.Key) {
			foreign++
		}
	}
	return broker, foreign
}

// isSharedKey reports whether key says nothing about the program that a file configures.
func isSharedKey(key string) bool {
	if key == zookeeperKey {
		return false // has a shared prefix, but is one of nodeKeys
	}
	return slices.ContainsFunc(sharedPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}
