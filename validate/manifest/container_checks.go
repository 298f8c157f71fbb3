package manifest

// This file finds the reasons why a container fails even though its properties are valid.

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// withdrawnImage matches the image name that Bitnami has withdrawn from Docker Hub.
var withdrawnImage = text.LazyRegexp(`^((index\.|registry-1\.)?docker\.io/)?bitnami/kafka$`)

// checkKnownImage records the faults of a container whose image is known. The props are
// the properties that the image derives from variables, and may be nil.
func (c *container) checkKnownImage(props settings) {
	if withdrawnImage().MatchString(c.image.name) {
		replacement := strings.Replace(c.Image, "bitnami/", "bitnamilegacy/", 1)
		c.addFault(ImageGone, "image", c.imagePlace,
			"image "+c.Image+" is no longer available on Docker Hub",
			"Use "+replacement+" as a temporary replacement (it receives no updates), or switch to another image.")
	}

	if c.runsKafka4() && usesZooKeeperOnly(props) {
		c.addFault(ZooKeeperGone, "zookeeper.connect", props.get("zookeeper.connect").place,
			c.Image+" runs Kafka 4, which does not support zookeeper.connect",
			"Pin "+c.image.name+":"+c.family.lastZooKeeperTag+
				" to stay with ZooKeeper, or configure the node for KRaft.")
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
	c.checkHeap()
	if !c.image.is("apache/kafka-native") { // the native image has no JVM
		c.checkJavaOptions()
	}
	c.checkConfluentClasses(props)
	if !c.hasCustomScript && len(c.family.requirements) > 0 {
		c.checkScriptRequirements()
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
	// kafkaTool matches the name of one of Kafka's command-line tools.
	kafkaTool = text.LazyRegexp(`kafka-[a-z][a-z-]*(\.sh)?(\s|$)`)
	// metricsPortOption matches a JVM option that opens a port for metrics, such as
	// -javaagent:exporter.jar=7071 or -Dcom.sun.management.jmxremote.port=9999.
	metricsPortOption = text.LazyRegexp(`-javaagent:\S*=\S*\d|jmxremote\.port=\d`)
)

// checkProbePortConflict reports a health check that runs a Kafka tool while a variable
// opens a metrics port. The tool inherits the variable and cannot bind the port, because
// Kafka already has it.
func (c *container) checkProbePortConflict() {
	command := strings.Join(c.probe, " ")
	tool := strings.TrimSpace(kafkaTool().FindString(command))
	if tool == "" {
		return
	}

	for _, name := range []string{"JMX_PORT", "KAFKA_OPTS", "KAFKA_JMX_OPTS"} {
		variable := c.env.get(name)
		isOverridden := strings.Contains(command, name)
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

var (
	// byteSize captures the number and the unit of a lower-case size in the notation of
	// Kubernetes (1gi), Compose (1.5gb) or Java (512m).
	byteSize = text.LazyRegexp(`^(\d{1,15}(?:\.\d+)?)([kmgt]?)(i?)b?$`)
	// heapSize captures the value of the last -Xmx option, which is the one that Java uses.
	heapSize = text.LazyRegexp(`(?s).*-Xmx(\d+[kKmMgG]?)`)
)

// parseBytes converts a size such as "512m" or "1Gi" to bytes, treating all units as powers
// of 1024. It returns 0 for an invalid size.
func parseBytes(size string) int {
	match := byteSize().FindStringSubmatch(strings.ToLower(size))
	if match == nil {
		return 0
	}
	digits := match[1]
	unit := match[2]
	number, _ := strconv.ParseFloat(digits, 64) // the pattern matches only numbers

	power := 0 // of 1024
	if unit != "" {
		power = strings.Index("kmgt", unit) + 1
	}
	byteCount := number * math.Pow(1024, float64(power))

	// The limit keeps the conversion to int from overflowing.
	return int(min(byteCount, math.MaxInt/2))
}

// checkExplicitHeap checks the heap of an unknown image. Kafka's own start script reads
// KAFKA_HEAP_OPTS in any image, but the image may have a different default.
func (c *container) checkExplicitHeap() {
	if c.env.isSet("KAFKA_HEAP_OPTS") {
		c.checkHeap()
	}
}

// checkHeap reports a heap that does not fit into the container's memory limit.
func (c *container) checkHeap() {
	options := "-Xmx1G" // the default of Kafka's start script
	if c.env.has("KAFKA_HEAP_OPTS") {
		options = c.env.value("KAFKA_HEAP_OPTS")
	}

	match := heapSize().FindStringSubmatch(options)
	if match == nil {
		return
	}
	heap := match[1]
	limit := parseBytes(c.memory.text())
	if limit == 0 || parseBytes(heap) < limit {
		return
	}
	c.addFault(HeapTooLarge, "KAFKA_HEAP_OPTS", c.memory.Place,
		fmt.Sprintf("the JVM heap can grow to %s, but the container's memory limit is %s", heap, c.memory.value),
		"Set the heap in KAFKA_HEAP_OPTS to half of the memory limit (-Xmx512m -Xms512m for 1Gi), or "+
			"raise the limit.")
}

// javaVariables are the variables that Kafka's start script passes to Java as options.
var javaVariables = []string{
	"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS",
	"KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS",
}

// removedJavaOption matches options that do not exist in Java 17, the oldest version that
// runs Kafka 4.
var removedJavaOption = text.LazyRegexp(`-XX:[+-]?(UseConcMarkSweepGC|UseParNewGC|\w*CMS\w*|` +
	`PrintGC(Date|Time)Stamps|PrintGCApplicationStoppedTime|PrintGCCause|PrintHeapAtGC|` +
	`PrintTenuringDistribution|PrintAdaptiveSizePolicy|UseGCLogFileRotation|NumberOfGCLogFiles|` +
	`GCLogFileSize|(Max)?PermSize|AggressiveOpts|UseCGroupMemoryLimitForHeap)\b`)

// javaOptions returns the JVM options from the container's variables. A variable with an
// unknown value appears as ${NAME}.
func (c *container) javaOptions() string {
	options := make([]string, len(javaVariables))
	for i, name := range javaVariables {
		variable := c.env.get(name)
		options[i] = variable.value
		if variable.unknown != "" {
			options[i] = "${" + name + "}"
		}
	}
	return strings.Join(options, " ")
}

// checkJavaOptions reports the first variable whose value prevents Java from starting.
func (c *container) checkJavaOptions() {
	for _, name := range javaVariables {
		variable := c.env.get(name)
		if startsWithQuote(variable.value) {
			c.addFault(ContainerExits, name, variable.place,
				"Java will not start because the value of "+name+" contains literal quotes",
				"Remove the quotes, or quote the whole entry: - \""+name+"=...\".")
			return
		}

		removed := removedJavaOption().FindString(variable.value)
		ignoresUnknownOptions := strings.Contains(variable.value, "-XX:+IgnoreUnrecognizedVMOptions")
		if removed != "" && c.runsKafka4() && !ignoresUnknownOptions {
			c.addFault(ContainerExits, name, variable.place,
				"Kafka 4 requires Java 17 or later, which will not start with "+removed,
				"Remove "+removed+" from "+name+". To configure GC logging, use -Xlog:gc*.")
			return
		}
	}
}

func startsWithQuote(value string) bool {
	return strings.IndexAny(value, `"'`) == 0
}
