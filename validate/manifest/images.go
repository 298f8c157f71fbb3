package manifest

// This file models how each family of Kafka images turns variables into properties.

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// family is a group of images that interpret their variables in the same way.
type family struct {
	// names are the image names without a registry, such as "confluentinc/cp-kafka".
	names []string
	// scripts start Kafka in the container. A command that calls none of them runs
	// something else.
	scripts []string
	// configDirs are where a mounted server.properties replaces or extends the variables.
	configDirs []string
	// isConfluent is true for Confluent's images, whose tags are versions of Confluent
	// Platform instead of Kafka.
	isConfluent bool

	// clusterIDVariables hold the cluster ID. The first one that is set wins.
	clusterIDVariables []string
	// defaultClusterID applies if no variable is set. It is empty if the ID is then random
	// or missing.
	defaultClusterID string

	// generatedKeys are keys whose defaults differ between the images up to Kafka 3.4.
	generatedKeys []string
	// prefix is the prefix of the variables that become properties.
	prefix string
	// translate converts variables to properties. Properties that the image adds by itself
	// get the given position.
	translate func(env settings, at finding.Place) settings
	// appendsVariables is true if the variables override a mounted server.properties.
	// Otherwise the file is used as it is.
	appendsVariables bool
	// defaultFile names the file in shippedFiles that applies if no variable sets a
	// property. It is empty if the image does not start in that case.
	defaultFile string
	// requirements are the start script's conditions on the variables.
	requirements []requirement

	// user is the ID of the user that the image runs as.
	user int
	// volumes are the image's VOLUME directories, which get an anonymous volume if nothing
	// is mounted at them.
	volumes []string
	// lastZooKeeperTag is the tag of the last release line that supports ZooKeeper.
	lastZooKeeperTag string
}

// image is a parsed image reference. The name includes the registry.
type image struct{ name, tag string }

// parseImage parses [registry/]name[:tag][@digest].
func parseImage(reference string) image {
	reference, _, _ = strings.Cut(reference, "@")

	// A colon before the last slash separates the registry's port.
	slash := strings.LastIndexByte(reference, '/')
	colon := strings.LastIndexByte(reference, ':')
	if colon > slash {
		return image{name: reference[:colon], tag: reference[colon+1:]}
	}
	return image{name: reference}
}

// is reports whether the image has one of the names, in any registry or mirror.
func (i image) is(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix("/"+i.name, "/"+name) })
}

// familyOf returns the family of an image. For an unknown image, known is false and the
// family is guessed from the variables, or is nil if they do not configure a KRaft node.
func familyOf(img image, env settings) (f *family, known bool) {
	for _, candidate := range families {
		if img.is(candidate.names...) {
			return candidate, true
		}
	}
	switch {
	case env.has("KAFKA_CFG_PROCESS_ROLES"):
		return bitnamiFamily, false
	case env.has("KAFKA_PROCESS_ROLES"):
		return apacheFamily, false
	}
	return nil, false
}

// isKnownImage reports whether an image reference belongs to one of the families.
func isKnownImage(reference string) bool {
	_, known := familyOf(parseImage(reference), nil)
	return known
}

// tagVersion captures the major and minor version at the start of a tag.
var tagVersion = text.LazyRegexp(`^v?(\d+)\.(\d+)`)

// releaseOf returns the Kafka release of an image tag, or nil for a tag such as "latest"
// and for unsupported releases. The tooOld result is true for releases before Kafka 3.3.
func (f *family) releaseOf(tag string) (r *release.Release, tooOld bool) {
	match := tagVersion().FindStringSubmatch(tag)
	if match == nil {
		return nil, false
	}

	// Atoi fails only on overflow, and release.Parse then rejects the result.
	major, _ := strconv.Atoi(match[1])
	minor, _ := strconv.Atoi(match[2])
	if f.isConfluent {
		major -= 4 // Confluent Platform 7.2 is Kafka 3.2
	}

	parsed, err := release.Parse(fmt.Sprintf("%d.%d", major, minor))
	if err != nil {
		if major == 3 {
			return nil, minor < 3
		}
		return nil, major < 3
	}
	return &parsed, false
}

// configMount returns the first mount that may provide a server.properties, or nil.
func (c *container) configMount() *mount {
	for _, m := range c.mounts {
		dir := strings.TrimSuffix(m.target, "/server.properties")
		dir = strings.TrimSuffix(dir, "/kafka.properties")
		if !m.isEmpty && slices.Contains(c.family.configDirs, dir) {
			return &m
		}
	}
	return nil
}

// shippedFiles holds the default configurations of the images.
//
//go:embed shipped
var shippedFiles embed.FS

// shippedProperties returns the properties of a file in shippedFiles. All of them get the
// given position.
func shippedProperties(file string, at finding.Place) settings {
	// The files are embedded and the tests read each of them, so errors cannot occur.
	data, _ := shippedFiles.ReadFile("shipped/" + file)
	parsed, _ := java.ParseProperties(data)

	var props settings
	for _, entry := range parsed.Entries() {
		props = append(props, setting{name: entry.Key, value: entry.Value, place: at})
	}
	return props
}

// scriptKey returns the property that apache/kafka and cp-kafka derive from a variable.
// The two images differ only for names that match no Kafka property: those with more than
// three consecutive underscores, an underscore at either end, or a second KAFKA_.
func scriptKey(variable string) string {
	key := strings.ToLower(strings.TrimPrefix(variable, "KAFKA_"))
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(key)
}

// advertisedHost is the pattern with which the start scripts find the host of a listener.
var advertisedHost = text.LazyRegexp(`://[^:]*:`)

// scriptProperties returns the properties that apache/kafka writes to server.properties in
// place of its default file. The script of cp-kafka has the same origin.
func scriptProperties(env settings, _ finding.Place) settings {
	var props settings
	for _, variable := range env {
		if strings.HasPrefix(variable.name, "KAFKA_") && !slices.Contains(launcherVariables, variable.name) {
			property := variable
			property.name = scriptKey(variable.name)
			props.set(property)
		}
	}
	if !env.has("KAFKA_ADVERTISED_LISTENERS") {
		return props
	}

	advertised := env.get("KAFKA_ADVERTISED_LISTENERS")
	if isControllerOnly(env) && advertised.value == "" {
		props.remove("advertised.listeners")
	}

	// By default, a broker listens on all interfaces, on the ports that it advertises.
	if isBroker(env) && advertised.value != "" && !env.isSet("KAFKA_LISTENERS") {
		listeners := advertised
		listeners.name = "listeners"
		listeners.value = advertisedHost().ReplaceAllString(advertised.value, "://0.0.0.0:")
		props.set(listeners)
	}

	// The password of the keystore is in a file, so a description stands in for the value.
	keystore := env.get("KAFKA_SSL_KEYSTORE_FILENAME")
	if keystore.value != "" && advertisesSSL(env) {
		location := keystore
		location.name = "ssl.keystore.location"
		location.value = "/etc/kafka/secrets/" + keystore.value
		props.set(location)
		props.set(setting{name: "ssl.keystore.password", value: "(of a file)", place: keystore.place})
	}
	return props
}

// confluentProperties returns the properties that cp-kafka writes to kafka.properties.
func confluentProperties(env settings, at finding.Place) settings {
	props := scriptProperties(env, at)
	if len(props) > 0 && env.value("KAFKA_LOG_DIRS") == "" {
		props.set(setting{name: "log.dirs", value: "/var/lib/kafka/data", place: at})
	}
	return props
}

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
			props.set(setting{name: key, place: command.place, unknown: computedInContainer})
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
	protocols := cmp.Or(props.value("listener.security.protocol.map"), props.value("listeners"))
	if strings.Contains(protocols, "SSL") {
		setDefault("ssl.keystore.location", "/opt/bitnami/kafka/config/certs/kafka.keystore.jks")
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
