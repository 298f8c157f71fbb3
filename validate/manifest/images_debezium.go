package manifest

// This file models how Debezium's Kafka image turns variables into properties.
//
// Source: kafka/*/docker-entrypoint.sh and Dockerfile of debezium/container-images, 2.0 to 3.7.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// debeziumVersions maps each version of Debezium to the version of Kafka in its image.
var debeziumVersions = map[string]string{
	"1.7": "2.8", "1.8": "3.0", "1.9": "3.2",
	"2.0": "3.3", "2.1": "3.3", "2.2": "3.4", "2.3": "3.4", "2.4": "3.5", "2.5": "3.6", "2.6": "3.7", "2.7": "3.7",
	"3.0": "3.9", "3.1": "3.9", "3.2": "4.0", "3.3": "4.1", "3.4": "4.1", "3.5": "4.2", "3.6": "4.3", "3.7": "4.3",
}

// debeziumRoles holds the settings for each value of NODE_ROLE. They come from the file of Kafka's
// distribution that the image selects, except for the listeners, whose host is the container's
// address. The image names the only listener of a controller PLAINTEXT.
var debeziumRoles = map[string]struct{ processRoles, listeners string }{
	"combined":   {"broker,controller", "PLAINTEXT://HOST:PORT,CONTROLLER://HOST:CONTROLLER_PORT"},
	"broker":     {"broker", "PLAINTEXT://HOST:PORT"},
	"controller": {"controller", "PLAINTEXT://HOST:CONTROLLER_PORT"},
}

// debeziumUsesZooKeeper reports whether Debezium's image starts in ZooKeeper mode. Before Kafka 4,
// only CLUSTER_ID selects KRaft. If the tag is unknown, the variables show what the author meant.
func (c *container) debeziumUsesZooKeeper() bool {
	if !c.family.is(debeziumFamily) || c.env.isSet("CLUSTER_ID") {
		return false
	}
	if c.Release != nil {
		return *c.Release < release.V4_0
	}
	return c.PrecedesOldestRelease || c.env.isSet("ZOOKEEPER_CONNECT") || !c.env.isSet("NODE_ROLE")
}

// debeziumProperties returns the properties that Debezium's image writes in KRaft mode.
func debeziumProperties(env settings, at finding.Place) settings {
	var props settings
	for _, variable := range env {
		name, isProperty := strings.CutPrefix(variable.name, "KAFKA_")
		if isProperty && name != "DATA" && !slices.Contains(launcherVariables, variable.name) {
			variable.name = strings.ToLower(strings.ReplaceAll(name, "_", "."))
			props.set(variable)
		}
	}

	// The image ignores KAFKA_NODE_ID, KAFKA_BROKER_ID and KAFKA_LOG_DIRS.
	id := env.firstSet(setting{value: "1", place: at}, "NODE_ID", "BROKER_ID")
	id.name = "node.id"
	props.set(id)
	props.remove("broker.id")
	dir := cmp.Or(env.value("KAFKA_DATA"), "/kafka/data") + "/" + id.value
	props.set(setting{name: "log.dirs", value: dir, place: at, whyUnknown: id.whyUnknown})

	variable := env.firstSet(setting{place: at}, "NODE_ROLE")
	role := cmp.Or(debeziumRoles[variable.value], debeziumRoles["combined"])
	variable.name = "process.roles"
	variable.value = role.processRoles
	props.setDefault(variable)

	addDebeziumListeners(&props, env, role.listeners, at)
	for _, property := range shippedProperties("debezium.properties", at) {
		props.setDefault(property)
	}
	if strings.Contains(role.processRoles, "broker") {
		props.setDefault(setting{name: "inter.broker.listener.name", value: "PLAINTEXT", place: at})
	}
	return props
}

// addDebeziumListeners adds the listeners that the image derives from host names and ports, and
// removes the variables for those, which do not become properties.
func addDebeziumListeners(props *settings, env settings, pattern string, at finding.Place) {
	address := setting{place: at, whyUnknown: "the value has the IP address of the running container"}
	host := env.firstSet(address, "KAFKA_HOST_NAME", "HOST_NAME")
	port := env.firstSet(setting{value: "9092"}, "KAFKA_PORT", "PORT")
	controllerPort := env.firstSet(setting{value: "9093"}, "CONTROLLER_PORT")
	placeholders := strings.NewReplacer("HOST", host.value, "CONTROLLER_PORT", controllerPort.value, "PORT", port.value)
	props.setDefault(setting{
		name:       "listeners",
		isDerived:  true,
		value:      placeholders.Replace(pattern),
		place:      host.place,
		whyUnknown: cmp.Or(host.whyUnknown, port.whyUnknown, controllerPort.whyUnknown),
	})

	host = env.firstSet(address, "KAFKA_ADVERTISED_HOST_NAME", "ADVERTISED_HOST_NAME", "HOST_NAME")
	port = env.firstSet(setting{value: "9092"}, "KAFKA_ADVERTISED_PORT", "ADVERTISED_PORT")
	props.setDefault(setting{
		name:       "advertised.listeners",
		isDerived:  true,
		value:      "PLAINTEXT://" + host.value + ":" + port.value,
		place:      host.place,
		whyUnknown: cmp.Or(host.whyUnknown, port.whyUnknown),
	})

	for _, name := range []string{"host.name", "port", "advertised.host.name", "advertised.port"} {
		props.remove(name)
	}
}

// voterID matches the ID in an entry of controller.quorum.voters.
var voterID = text.LazyRegexp(`[0-9]*@|[][]`)

// The keys that locate the quorum.
const (
	votersKey    = "controller.quorum.voters"
	bootstrapKey = "controller.quorum.bootstrap.servers"
)

// defaultToLocalVoter gives a node without quorum settings a static quorum of its own.
func defaultToLocalVoter(props *settings, at finding.Place) {
	if !props.has(bootstrapKey) {
		props.setDefault(setting{name: votersKey, value: "1@localhost:9093", place: at})
	}
}

// defaultToLocalBootstrapServer gives a node without quorum settings a dynamic quorum of its own.
func defaultToLocalBootstrapServer(props *settings, at finding.Place) {
	if !props.has(votersKey) {
		props.setDefault(setting{name: bootstrapKey, value: "localhost:9093", place: at})
	}
}

// bootstrapFromFirstVoter makes the address of the first voter the only bootstrap server.
func bootstrapFromFirstVoter(props *settings, at finding.Place) {
	defaultToLocalBootstrapServer(props, at)
	if props.has(bootstrapKey) {
		return
	}

	server := props.get(votersKey)
	server.name = bootstrapKey
	server.value, _, _ = strings.Cut(voterID().ReplaceAllString(server.value, ""), ",")
	props.remove(votersKey)
	props.set(server)
}
