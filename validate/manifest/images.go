package manifest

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

// family is a group of images that read their variables alike.
type family struct {
	names []string // the last parts of the image's name, such as "confluentinc/cp-kafka"
	// scripts are what starts Kafka in the container; a command without any of them runs something else.
	scripts []string
	// mounts are where a server.properties may be mounted that mixes with, or replaces, what the variables say.
	mounts    []string
	confluent bool     // tags are versions of Confluent Platform, not of Kafka
	cluster   []string // the variables that hold the cluster ID, the first that is set wins
	// defaultCluster is the cluster ID when none of them is set; empty for a random one or none.
	defaultCluster string
	// filledIn are keys for which images up to Kafka 3.4 have values that changed from one to the next.
	filledIn  []string
	prefix    string                                        // what the variables for properties begin with
	translate func(env settings, at finding.Place) settings // makes properties of the variables
	// appends says that the variables win over a server.properties that is mounted, rather than that it is taken as it is.
	appends bool
	// shipped is the file that the image runs with when no variable says otherwise; empty when it does not start then.
	shipped  string
	requires []requirement // what the start script asks of the variables
	user     int           // the ID of the user that the image runs as
	// volumes are the directories that Docker keeps in a nameless volume when nothing is mounted at them.
	volumes       []string
	lastZooKeeper string // the tag of the last line that runs with ZooKeeper
}

// image is a reference taken apart: [registry/]name[:tag][@digest].
type image struct{ name, tag string }

func parseImage(reference string) image {
	reference, _, _ = strings.Cut(reference, "@")
	slash := strings.LastIndexByte(reference, '/')
	if colon := strings.LastIndexByte(reference, ':'); colon > slash {
		return image{reference[:colon], reference[colon+1:]}
	}
	return image{name: reference}
}

// is reports whether the image is of one of some names, whatever registry or mirror it is pulled from.
func (i image) is(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix("/"+i.name, "/"+name) })
}

// familyOf finds the family of an image; of an unknown or unnamed one it is guessed from the variables, and known is false.
func familyOf(i image, env settings) (f *family, known bool) {
	for _, f := range families {
		if i.is(f.names...) {
			return f, true
		}
	}
	switch {
	case env.has("KAFKA_CFG_PROCESS_ROLES"):
		return families[2], false
	case env.has("KAFKA_PROCESS_ROLES"):
		return families[0], false
	}
	return nil, false
}

// version is what a tag begins with that names a release.
var version = text.LazyRegexp(`^v?(\d+)\.(\d+)`)

// releaseOf returns the Kafka release an image's tag stands for; nil for latest, or a line we have no facts about. Of one before those
// kraftctl knows, tooOld is true.
func (f *family) releaseOf(tag string) (r *release.Release, tooOld bool) {
	parts := version().FindStringSubmatch(tag)
	if parts == nil {
		return nil, false
	}
	major, _ := strconv.Atoi(parts[1]) // too large for a number: no release
	minor, _ := strconv.Atoi(parts[2])
	if f.confluent {
		major -= 4 // Confluent Platform 7.2 is Kafka 3.2
	}
	known, err := release.Parse(fmt.Sprintf("%d.%d", major, minor))
	if err != nil {
		return nil, major < 3 || major == 3 && minor < 3
	}
	return &known, false
}

// configMount returns the first mount that may bring a server.properties; nil when there is none.
func (c *container) configMount() *mount {
	for _, m := range c.mounts {
		dir := strings.TrimSuffix(strings.TrimSuffix(m.target, "/server.properties"), "/kafka.properties")
		if !m.empty && slices.Contains(c.family.mounts, dir) {
			return &m
		}
	}
	return nil
}

// scriptKey returns the property a variable of apache/kafka or cp-kafka stands for. Their scripts differ only in names that no property of Kafka's has:
// with more than three underscores side by side, one at an end, or another KAFKA_.
func scriptKey(name string) string {
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(strings.TrimPrefix(name, "KAFKA_")))
}

// shippedFiles are the settings that images come with.
//
//go:embed shipped
var shippedFiles embed.FS

func shipped(file string, at finding.Place) (all settings) {
	text, _ := shippedFiles.ReadFile("shipped/" + file) // a test reads each
	props, _ := java.ParseProperties(text)
	for _, e := range props.Entries() {
		all = append(all, setting{name: e.Key, value: e.Value, place: at})
	}
	return all
}

// confluentProperties returns what cp-kafka writes into kafka.properties.
func confluentProperties(env settings, at finding.Place) settings {
	props := scriptProperties(env, at)
	if len(props) > 0 && env.value("KAFKA_LOG_DIRS") == "" {
		props.set(setting{name: "log.dirs", value: "/var/lib/kafka/data", place: at})
	}
	return props
}

// scriptProperties returns what apache/kafka writes into server.properties; its default file is not used then. The script of cp-kafka came from the
// same source.
func scriptProperties(env settings, _ finding.Place) settings {
	var props settings
	for _, v := range env {
		if strings.HasPrefix(v.name, "KAFKA_") && !slices.Contains(launcher, v.name) {
			props.set(setting{scriptKey(v.name), v.value, v.place, v.unknown})
		}
	}
	if advertised := env.get("KAFKA_ADVERTISED_LISTENERS"); advertised.name != "" {
		if isController(env) && advertised.value == "" {
			props.remove("advertised.listeners")
		}
		if advertised.value != "" && !env.isSet("KAFKA_LISTENERS") && !isController(env) { // brokers listen everywhere on the ports they advertise
			props.set(setting{"listeners", advertisedHost().ReplaceAllString(advertised.value, "://0.0.0.0:"), advertised.place, advertised.unknown})
		}
		if store := env.get("KAFKA_SSL_KEYSTORE_FILENAME"); store.value != "" && advertisesSSL(env) {
			props.set(setting{"ssl.keystore.location", "/etc/kafka/secrets/" + store.value, store.place, store.unknown})
			props.set(setting{"ssl.keystore.password", "(of a file)", store.place, ""})
		}
	}
	return props
}

// saslListener is a listener that logs clients in, as the images' scripts look for it.
var saslListener = text.LazyRegexp(`SASL_.*://`)

// advertisedHost is the host of a listener, as the images' scripts look for it.
var advertisedHost = text.LazyRegexp(`://[^:]*:`)

// bitnamiKey returns the property a KAFKA_CFG_ variable stands for. It has no way to write an underscore or a dash, but for the
// listener names that are the names of protocols.
func bitnamiKey(name string) string {
	if name == "KAFKA_CFG_ZOOKEEPER_CLIENTCNXNSOCKET" {
		return "zookeeper.clientCnxnSocket"
	}
	key := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "KAFKA_CFG_"), "_", "."))
	return strings.NewReplacer("sasl.ssl", "sasl_ssl", "sasl.plaintext", "sasl_plaintext").Replace(key)
}

// bitnamiVariable returns the KAFKA_CFG_ name of a variable; empty when it makes no property.
func bitnamiVariable(name string) string {
	if strings.HasPrefix(name, "KAFKA_CFG_") {
		return name
	}
	if renamed, ok := bitnamiRenamed[name]; ok {
		return renamed
	}
	if rest, ok := strings.CutPrefix(name, "KAFKA_"); ok && slices.Contains(bitnamiAliases, rest) {
		return "KAFKA_CFG_" + rest
	}
	return ""
}

// bitnamiProperties returns what the image writes: variables over the server.properties that Kafka is shipped with, of which it
// removes what distinguishes KRaft from ZooKeeper.
func bitnamiProperties(env settings, at finding.Place) settings {
	var props settings
	for _, aliases := range []bool{false, true} { // an older name wins over KAFKA_CFG_
		for _, v := range env {
			if name := bitnamiVariable(v.name); name != "" && (name != v.name) == aliases {
				v.name = bitnamiKey(name)
				props.set(v)
			}
		}
	}
	for name, key := range bitnamiCommands {
		if v := env.get(name); v.value != "" {
			props.set(setting{key, "", v.place, "the value is computed by a command in the container"})
		}
	}
	if len(props) == 0 {
		return nil
	}
	// Of what the image derives for listeners with TLS or SASL, our rules look at this.
	protocols := cmp.Or(props.value("listener.security.protocol.map"), props.value("listeners"))
	if strings.Contains(protocols, "SSL") {
		props.setDefault(setting{name: "ssl.keystore.location", value: "/opt/bitnami/kafka/config/certs/kafka.keystore.jks", place: at})
		props.setDefault(setting{name: "ssl.keystore.password", value: "(of KAFKA_CERTIFICATE_PASSWORD)", place: at})
	}
	if strings.Contains(protocols, "SASL_") {
		props.setDefault(setting{name: "sasl.enabled.mechanisms", value: "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", place: at})
	}
	for _, v := range shipped("bitnami.properties", at) {
		props.setDefault(v)
	}
	return props
}
