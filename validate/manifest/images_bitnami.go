package manifest

// This file models how Bitnami's image turns variables into properties.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// bitnamiKey returns the property that Bitnami's image derives from a KAFKA_CFG_ variable.
// The image cannot express dashes or underscores in keys, except in listener names that
// equal a protocol name.
func bitnamiKey(name string) string {
	if name == "KAFKA_CFG_ZOOKEEPER_CLIENTCNXNSOCKET" {
		return "zookeeper.clientCnxnSocket"
	}
	key := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "KAFKA_CFG_"), "_", "."))
	return strings.NewReplacer("sasl.ssl", "sasl_ssl", "sasl.plaintext", "sasl_plaintext").Replace(key)
}

// bitnamiVariable returns the KAFKA_CFG_ name of a variable or of its alias, or "" if the
// variable does not become a property.
func bitnamiVariable(name string) string {
	if strings.HasPrefix(name, "KAFKA_CFG_") {
		return name
	}
	if renamed, ok := bitnamiRenamed[name]; ok {
		return renamed
	}
	if suffix, ok := strings.CutPrefix(name, "KAFKA_"); ok && slices.Contains(bitnamiAliases, suffix) {
		return "KAFKA_CFG_" + suffix
	}
	return ""
}

// bitnamiProperties returns the properties that Bitnami's image writes. The image applies
// the variables to Kafka's own server.properties, from which it has removed the keys that
// select KRaft or ZooKeeper.
func bitnamiProperties(env settings, at finding.Place) settings {
	var props, aliases settings
	for _, variable := range env {
		canonical := bitnamiVariable(variable.name)
		if canonical == "" {
			continue
		}
		property := variable
		property.name = bitnamiKey(canonical)
		if canonical == variable.name {
			props.set(property)
		} else {
			aliases = append(aliases, property)
		}
	}

	// An alias overrides the KAFKA_CFG_ variable, and a command overrides both.
	for _, property := range aliases {
		props.set(property)
	}
	for name, key := range bitnamiCommands {
		if command := env.get(name); command.value != "" {
			props.set(setting{name: key, place: command.place, whyUnknown: computedInContainer})
		}
	}
	if len(props) == 0 {
		return nil
	}
	return withBitnamiDefaults(props, at)
}

// withBitnamiDefaults adds the properties that Bitnami's image sets unless a variable does.
func withBitnamiDefaults(props settings, at finding.Place) settings {
	setDefault := func(name, value string) {
		props.setDefault(setting{name: name, value: value, place: at})
	}

	// The image derives more properties for TLS and SASL, but the rules read only these.
	// Without a protocol map, the names of the listeners are their protocols.
	protocols := cmp.Or(props.value("listener.security.protocol.map"), props.value("listeners"))
	if strings.Contains(protocols, "SSL") {
		setDefault("ssl.keystore.location", "/opt/bitnami/kafka/config/certs/kafka.keystore.jks")
		// The password is in another variable, so a description stands in for the value.
		setDefault("ssl.keystore.password", "(of KAFKA_CERTIFICATE_PASSWORD)")
	}
	if strings.Contains(protocols, "SASL_") {
		setDefault("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512")
	}

	for _, property := range shippedProperties("bitnami.properties", at) {
		props.setDefault(property)
	}
	return props
}
