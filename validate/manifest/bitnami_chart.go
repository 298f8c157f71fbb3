package manifest

// This file models the init container of Bitnami's Helm chart, which copies
// server.properties from a ConfigMap and completes it for each pod.

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// bitnamiFirstNodeID returns the ID that Bitnami's chart gives to the first pod. It returns
// false if the pod does not come from that chart.
func (p pod) bitnamiFirstNodeID() (int, bool) {
	for _, spec := range p.spec.list("initContainers") {
		for _, entry := range spec.list("env") {
			if entry.text("name") == "KAFKA_MIN_ID" {
				return entry.number(0, "value"), true
			}
		}
	}
	return 0, false
}

// isFromBitnamiChart reports whether the user configures the container through that chart's values.
func (c *container) isFromBitnamiChart() bool {
	if c.pod == nil {
		return false
	}
	_, found := c.pod.bitnamiFirstNodeID()
	return found
}

// completeLikeBitnamiChart edits the node's text as the init container of Bitnami's chart
// does: it fills in the host name and numbers the nodes from firstID. It returns the other
// properties that the init container sets, whose values are unknown.
func (c *container) completeLikeBitnamiChart(firstID int) settings {
	p := c.pod
	host := p.name + "." + p.text("spec", "serviceName")
	c.Text = []byte(strings.ReplaceAll(string(c.Text), "advertised-address-placeholder", host))
	nodeID := firstID
	if p.inStatefulSet() {
		nodeID += p.ordinal
	}
	c.appendProperty(setting{name: "node.id", value: strconv.Itoa(nodeID), place: p.Place})

	// The chart always writes logs.dir, which Kafka ignores, so it is not the user's mistake.
	c.Extensions = append(c.Extensions, "logs.dir")

	unknown := p.keysSetByBitnamiChart()
	for _, property := range unknown {
		c.appendProperty(setting{name: property.name, value: unknownValue, place: property.place})
	}
	return unknown
}

// bitnamiSetKey captures the key in a call of the shell functions with which Bitnami's
// image edits server.properties: "kafka_server_conf_set KEY VALUE" and
// "kafka_conf_set FILE KEY VALUE".
var bitnamiSetKey = text.LazyRegexp(`\b(?:kafka_server_conf_set|kafka_conf_set +\S+) +"?([a-z][a-z0-9.-]*)"? `)

// keysSetByBitnamiChart returns the keys other than node.id that the init containers of
// Bitnami's chart add to server.properties, such as the passwords of keystores.
func (p pod) keysSetByBitnamiChart() settings {
	var keys settings
	for _, spec := range p.spec.list("initContainers") {
		for _, word := range slices.Concat(spec.list("command"), spec.list("args")) {
			for _, match := range bitnamiSetKey().FindAllStringSubmatch(word.value, maxVariables) {
				key := match[1]
				keys.set(setting{name: key, place: word.Place, whyUnknown: "an init container sets the value"})
			}
		}
	}
	keys.remove("node.id")
	return keys
}
