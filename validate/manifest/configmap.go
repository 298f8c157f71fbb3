package manifest

// This file reads nodes whose server.properties is stored in a ConfigMap.

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// addFromConfigMap adds the node of a container whose image reads a server.properties from
// a ConfigMap, or the reason why the node cannot be checked. It returns false if the files
// contain no such ConfigMap.
func (c *container) addFromConfigMap() bool {
	p := c.pod
	configMount := c.configMount()
	if configMount == nil {
		return false
	}

	// In Bitnami's chart, an init container copies the file from another volume.
	firstID, isBitnamiChart := p.bitnamiFirstNodeID()
	configMap, file := p.findServerProperties(func(volume string) bool {
		return isBitnamiChart || volume == configMount.name
	})
	if file == nil {
		return false
	}
	p.used[file] = true
	c.Text = []byte(file.value)
	c.Lines = p.textLines(file)

	var unknown settings
	if isBitnamiChart {
		unknown = c.completeLikeBitnamiChart(firstID)
	}
	if c.family.appendsVariables {
		for _, property := range c.family.translate(c.env, c.imagePlace) {
			c.appendProperty(property)
		}
	}
	if reason := whyIncomplete(c.Text); reason != "" {
		p.result.leaveOut(c.Name, "server.properties is mounted from ConfigMap %s, and %s", configMap.name(), reason)
		return true
	}

	for _, property := range unknown {
		c.markUnknown(property, p.result)
	}
	c.checkKnownImage(nil)
	c.checkDeployment()
	p.result.Nodes = append(p.result.Nodes, c.Node)
	return true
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

	unknown := p.keysSetByBitnamiChart()
	for _, property := range unknown {
		c.appendProperty(setting{name: property.name, value: unknownValue, place: property.place})
	}
	return unknown
}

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

// findServerProperties returns the first server.properties in the ConfigMaps of the volumes
// for whose names matches returns true. The file is nil if there is none.
func (p pod) findServerProperties(matches func(volume string) bool) (configMap resource, file *node) {
	for _, volume := range p.spec.list("volumes") {
		if !matches(volume.text("name")) {
			continue
		}
		for _, source := range volumeSources(volume) {
			configMap, _ = p.findResource("ConfigMap", source.text("configMap", "name"))
			file = configMap.get("data", "server.properties")
			if file.isServerProperties() {
				return configMap, file
			}
		}
	}
	return resource{}, nil
}

// readConfigMap adds a node for each KRaft configuration in a ConfigMap that no container
// reads. Fragments and templates are left out.
func (res resource) readConfigMap() {
	for _, f := range res.pairs("data") {
		name := f.key.value
		file := f.value
		if res.used[file] || !strings.HasSuffix(name, ".properties") || !file.isServerProperties() {
			continue
		}

		n := Node{Name: "ConfigMap/" + res.name() + " " + name, Text: []byte(file.value), Lines: res.textLines(file)}
		if reason := whyIncomplete(n.Text); reason != "" {
			res.result.leaveOut(n.Name, "%s", reason)
			continue
		}
		res.result.Nodes = append(res.result.Nodes, n)
	}
}

// isServerProperties reports whether a scalar is the configuration of a KRaft node.
func (n *node) isServerProperties() bool {
	props, _ := java.ParseProperties([]byte(n.text())) // the valid part of a malformed file is enough
	_, found := props.Get("process.roles")
	return found
}

// whyIncomplete returns why Kafka would not be started with this exact properties text, or
// "" if the text may be complete.
func whyIncomplete(properties []byte) string {
	if !hasNodeID(properties) {
		return "the file has no node.id, so a script probably completes it"
	}
	props, _ := java.ParseProperties(properties) // the linter reports malformed escapes
	for _, entry := range props.EffectiveEntries() {
		if marker := TemplateMarker(entry.Value); marker != "" && entry.Value != unknownValue {
			return "the file is a template that contains " + marker
		}
	}
	return ""
}

// textLines returns the position of each line of a scalar. Only the lines of a literal
// block (|) can be located; in any other style, all lines get the scalar's position.
func (t *tree) textLines(scalar *node) []finding.Place {
	lines := strings.Split(scalar.value, "\n")
	places := make([]finding.Place, len(lines))
	for i, line := range lines {
		at := scalar.Place
		if scalar.literal {
			firstLine := scalar.Line + 1 // the text starts below the "|"
			at = newPlace(scalar.File, t.lines[scalar.File], firstLine+i, 1)
			indent := strings.Index(at.Excerpt, strings.TrimSuffix(line, "\r"))
			at.Column += max(0, indent)
		}
		places[i] = at
	}
	return places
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
				keys.set(setting{name: key, place: word.Place, unknown: "an init container sets the value"})
			}
		}
	}
	keys.remove("node.id")
	return keys
}
