package manifest

// This file finds the reasons why a container fails even though its properties are valid.

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// withdrawnImage matches the image name that Bitnami has withdrawn from Docker Hub.
var withdrawnImage = text.LazyRegexp(`^((index\.|registry-1\.)?docker\.io/)?bitnami/kafka$`)

// checkKnownImage records the faults of a container whose image is known. The config is
// empty if the container does not run the image's start script.
func (c *container) checkKnownImage(config imageConfig) {
	props := config.effective()
	if withdrawnImage().MatchString(c.image.name) {
		replacement := strings.Replace(c.Image, "bitnami/", "bitnamilegacy/", 1)
		fix := "Use " + replacement + " as a temporary replacement (it receives no updates), " +
			"or switch to another image."
		if c.isFromBitnamiChart() {
			// Some versions of the chart refuse to render another image without the second value.
			fix += " In the chart's values, set image.repository and global.security.allowInsecureImages=true."
		}
		c.addFault(ImageGone, "image", c.imagePlace, "image "+c.Image+" is no longer available on Docker Hub", fix)
	}

	// After either of the next two faults, the container exits before the remaining
	// problems could occur, so those are not reported.
	if c.runsKafka4() && usesZooKeeperOnly(props) {
		c.addFault(ZooKeeperGone, "zookeeper.connect", props.get("zookeeper.connect").place,
			c.Image+" runs Kafka 4, which does not support zookeeper.connect",
			"Pin "+c.image.name+":"+c.family.lastZooKeeperTag+", and migrate the cluster to KRaft before you "+
				"upgrade; see 'kraftctl help upgrade'. Only a cluster without data can skip the migration.")
		c.ExitsBeforeKafka = true
		return
	}
	if c.missingScript != nil {
		c.addFault(ContainerExits, "command", c.missingScript.place,
			"the container will exit because its start script "+c.missingScript.source+" does not exist",
			"Create the script or correct its path. Docker mounts an empty directory in place of a missing file.")
		c.ExitsBeforeKafka = true
		return
	}

	c.checkProbePortConflict()
	if !c.image.is("apache/kafka-native") { // the native image has no JVM, and ignores KAFKA_HEAP_OPTS
		c.checkHeap()
		c.checkJavaOptions()
	}
	c.checkConfluentClasses(config.generated)

	// A custom script may set the variables that the image's own script requires.
	readsVariables := config.file == nil || c.family.fileUse != prefersFile
	if !c.hasCustomScript && readsVariables && len(c.family.requirements) > 0 {
		c.checkScriptRequirements(props)
		c.checkEmptyClusterID()
	}
	c.checkClusterIDFormat()
}

// runsKafka4 reports whether the image certainly contains Kafka 4.0 or later.
func (c *container) runsKafka4() bool {
	return c.isReleaseCertain && c.effectiveRelease() >= release.V4_0
}

// usesZooKeeperOnly reports whether props configure ZooKeeper mode and not KRaft.
func usesZooKeeperOnly(props settings) bool {
	return props.has("zookeeper.connect") && !props.has("process.roles")
}

// checkConfluentClasses reports properties that name a class that only cp-server contains.
func (c *container) checkConfluentClasses(props settings) {
	if c.image.is("confluentinc/cp-server") || c.env.isSet("CLASSPATH") {
		return
	}
	for _, property := range props {
		_, isKafkaKey := release.LookupConfigKey(c.effectiveRelease(), property.name)
		if isKafkaKey && strings.HasPrefix(property.value, "io.confluent.") {
			c.addFault(ContainerExits, property.name, property.place,
				"image "+c.image.name+" does not contain the class "+property.value,
				"Remove "+property.name+", or use the image confluentinc/cp-server, which contains the class.")
		}
	}
}

// checkClusterIDFormat reports a cluster ID that is not a UUID if the release requires one.
func (c *container) checkClusterIDFormat() {
	requiresUUID := c.isReleaseCertain && release.FormatsByName.Contains(c.effectiveRelease())
	if c.ClusterID == "" || !requiresUUID {
		return
	}
	if _, err := clusterid.Parse(c.ClusterID); err != nil {
		c.addFault(ClusterIDRefused, "cluster.id", c.ClusterIDPlace,
			fmt.Sprintf("Kafka %s requires cluster.id to be a UUID, but it is %q", c.effectiveRelease(), c.ClusterID),
			"Generate a cluster ID with kraftctl random-uuid.")
	}
}

var (
	// toolCall captures the name of one of Kafka's command-line tools. The option distinguishes
	// a tool from a host such as kafka-broker.
	toolCall = text.LazyRegexp(
		`(kafka-[a-z][a-z-]*(?:\.sh)?)\s[^;&|]*--(?:bootstrap-|broker-list|zookeeper|version)`)
	// metricsPortOption matches a JVM option that opens a port for metrics, such as
	// -javaagent:exporter.jar=7071 or -Dcom.sun.management.jmxremote.port=9999.
	metricsPortOption = text.LazyRegexp(`-javaagent:\S*=\S*\d|jmxremote\.port=\d`)
)

// checkProbePortConflict reports a health check that runs a Kafka tool while a variable
// opens a metrics port. The tool inherits the variable and cannot bind the port, because
// Kafka already has it.
func (c *container) checkProbePortConflict() {
	command := strings.Join(c.probe, " ")
	match := toolCall().FindStringSubmatch(command)
	if match == nil {
		return
	}
	tool := match[1]

	for _, name := range []string{"JMX_PORT", "KAFKA_OPTS", "KAFKA_JMX_OPTS"} {
		variable := c.env.get(name)
		isOverridden := strings.Contains(command, name) // as in "env -u JMX_PORT"
		if variable.value == "" || isOverridden {
			continue
		}
		if name == "JMX_PORT" || metricsPortOption().MatchString(variable.value) {
			c.addFault(NeverReady, name, variable.place,
				fmt.Sprintf("%s will never become healthy because %s makes %s bind a port that Kafka uses",
					c.Name, name, tool),
				fmt.Sprintf("Unset the variable in the health check: env -u %s %s", name, tool))
			return
		}
	}
}
