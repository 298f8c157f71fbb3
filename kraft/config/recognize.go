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

	// sharedPrefixes begin keys that are no evidence either way: clients and plugins use them too.
	sharedPrefixes = []string{"ssl.", "sasl.", "security.", "confluent.", "metric", "config.providers", "zookeeper."}
)

// IsNodeConfig reports whether a properties file configures a Kafka node rather than another program.
//
// One shared key is not enough: Trino has node.id, Schema Registry has listeners, and Cruise
// Control has zookeeper.connect. A file without a KRaft key must therefore have several of the
// keys that are typical of a node, or consist mostly of broker settings.
func IsNodeConfig(text []byte) bool {
	props, _ := java.ParseProperties(text) // the readable part of a malformed file is enough
	has := func(key string) bool {
		_, ok := props.Get(key)
		return ok
	}
	if slices.ContainsFunc(kraftKeys, has) {
		return true
	}

	typical := 0
	for _, key := range nodeKeys {
		if has(key) {
			typical++
		}
	}
	listeners, _ := props.Get(listenersKey)
	servesHTTP := strings.HasPrefix(listeners, "http://") || strings.HasPrefix(listeners, "https://")
	switch {
	case typical == 0 || servesHTTP:
		return false
	case typical >= 3:
		return true
	case slices.ContainsFunc(clientKeys, has):
		return false
	}

	own, foreign := countBrokerKeys(props)
	if own == 1 && foreign == 0 {
		// A lone node.id counts only if it is a number, as Kafka requires.
		id, _ := props.Get("node.id")
		_, err := strconv.Atoi(java.Trim(id))
		return err == nil || has("broker.id") || has(listenersKey) || has(logDirsKey)
	}
	return own >= 2 && own > foreign
}

// countBrokerKeys counts the keys that some Kafka version reads, and the keys that none reads.
func countBrokerKeys(props *java.Properties) (own, foreign int) {
	for _, entry := range props.EffectiveEntries() {
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(entry.Key, prefix) }
		_, isKnown := release.ConfigKeyReleases(entry.Key)
		switch {
		case entry.Key != zookeeperKey && slices.ContainsFunc(sharedPrefixes, hasPrefix):
			continue
		case isKnown:
			own++
		case !release.IsReadOutsideConfigDef(entry.Key):
			foreign++
		}
	}
	return own, foreign
}
