package filekind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file tells the properties files of Kafka nodes from those of other programs.

const (
	zookeeperKey = "zookeeper.connect"
	listenersKey = "listeners"
	logDirsKey   = "log.dirs"
)

var (
	// kraftKeys are keys that no program other than a Kafka node has.
	kraftKeys = []string{
		"process.roles", "controller.quorum.voters", "controller.quorum.bootstrap.servers", "controller.listener.names",
	}

	// nodeKeys are typical of a Kafka node, but other programs use some of them too.
	nodeKeys = []string{
		"node.id", "broker.id", zookeeperKey, logDirsKey, "log.dir", listenersKey, "advertised.listeners",
		"listener.security.protocol.map", "inter.broker.listener.name",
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
	switch {
	case nodeKeyCount == 0:
		return false
	case servesHTTP(props):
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

// HasOtherProgramKeys reports whether a properties file has the keys of a client or of another
// program. Among the files for which [IsNodeConfig] returns false, it tells those of other
// programs from fragments with a few settings of a node.
func HasOtherProgramKeys(text []byte) bool {
	props, err := java.ParseProperties(text)
	if err != nil {
		return false // the part that cannot be parsed may have the keys of a node
	}

	// Frameworks add their own prefix, as in spring.kafka.bootstrap-servers.
	isClientKey := func(e java.Entry) bool {
		return slices.Contains(clientKeys, e.Key) || e.Key == "security.protocol" ||
			strings.HasSuffix(e.Key, "bootstrap.servers") || strings.HasSuffix(e.Key, "bootstrap-servers")
	}
	if slices.ContainsFunc(props.EffectiveEntries(), isClientKey) || servesHTTP(props) {
		return true
	}

	// A single unknown key may be a misspelled key of a node.
	broker, foreign := countBrokerKeys(props)
	return foreign > max(broker, 1)
}

// servesHTTP reports whether the listeners are those of a web server, such as Schema Registry.
func servesHTTP(props *java.Properties) bool {
	listeners, _ := props.Get(listenersKey)
	return strings.HasPrefix(listeners, "http://") || strings.HasPrefix(listeners, "https://")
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
