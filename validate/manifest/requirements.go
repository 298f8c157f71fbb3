package manifest

// This file describes the variables for which the start script of an image exits.

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// requirement is a variable that a start script requires or forbids.
type requirement struct {
	variable  string
	forbidden bool                       // the variable must be absent instead of present
	releases  func(release.Release) bool // selects the affected releases; nil means all
	when      func(env settings) bool    // selects the affected containers; nil means all
	fix       string                     // advice for the user
}

// Advice that several requirements share.
const (
	fixUseListeners = "Remove the variable, and set the address in KAFKA_ADVERTISED_LISTENERS instead."
	fixNameSecret   = "Set the variable to the name of the file in /etc/kafka/secrets."
	fixSetJAASFile  = "Set KAFKA_OPTS to -Djava.security.auth.login.config=FILE, or to a single space if you " +
		"use *_SASL_JAAS_CONFIG variables."
)

// scriptRequirements are common to the start scripts of apache/kafka and cp-kafka.
//
// Source: docker/resources/common-scripts/configure of apache/kafka, 3.7.0 to trunk.
var scriptRequirements = []requirement{
	{
		variable:  "KAFKA_ADVERTISED_LISTENERS",
		forbidden: true,
		when:      isControllerOnly,
		fix:       "Remove KAFKA_ADVERTISED_LISTENERS from the controller.",
	},
	{variable: "KAFKA_SSL_KEYSTORE_FILENAME", when: advertisesSSL, fix: fixNameSecret},
	{variable: "KAFKA_SSL_KEY_CREDENTIALS", when: advertisesSSL, fix: fixNameSecret},
	{variable: "KAFKA_SSL_KEYSTORE_CREDENTIALS", when: advertisesSSL, fix: fixNameSecret},
	{variable: "KAFKA_SSL_TRUSTSTORE_FILENAME", when: usesClientCertificates, fix: fixNameSecret},
	{variable: "KAFKA_SSL_TRUSTSTORE_CREDENTIALS", when: usesClientCertificates, fix: fixNameSecret},
	{variable: "KAFKA_OPTS", when: advertisesSASL, fix: fixSetJAASFile},
	{
		variable: "KAFKA_CONTROLLER_QUORUM_VOTERS",
		releases: release.Since(release.V3_9).Contains,
		when:     isDynamicController,
		fix: "List the controllers in KAFKA_CONTROLLER_QUORUM_VOTERS. The image formats storage only for " +
			"a static quorum.",
	},
}

// confluentRequirements are the additional requirements of cp-kafka and cp-server.
//
// Source: kafka/include/etc/confluent/docker/configure of confluentinc/kafka-images, tags
// v7.3.0 to v8.2.0.
var confluentRequirements = []requirement{
	{
		variable: "KAFKA_ZOOKEEPER_CONNECT",
		releases: release.Until(release.V3_3).Contains,
		fix:      "Use image version 7.4 or later. The start script of this version supports only ZooKeeper.",
	},
	{
		variable: "KAFKA_PROCESS_ROLES",
		releases: release.Since(release.V4_0).Contains,
		fix:      "Set KAFKA_PROCESS_ROLES, for example to broker,controller for a combined node.",
	},
	{
		variable: "CLUSTER_ID",
		releases: release.Range{Since: release.V3_4, Until: release.V4_0}.Contains,
		when:     isKRaft,
		fix:      "Generate an ID with kraftctl random-uuid, and set CLUSTER_ID to that ID on all nodes.",
	},
	{
		variable: "KAFKA_ADVERTISED_LISTENERS",
		when:     isBroker,
		fix:      "Set KAFKA_ADVERTISED_LISTENERS to the addresses that clients and other brokers connect to.",
	},
	{variable: "KAFKA_ADVERTISED_PORT", forbidden: true, fix: fixUseListeners},
	{variable: "KAFKA_ADVERTISED_HOST", forbidden: true, fix: fixUseListeners},
	{variable: "KAFKA_HOST", forbidden: true, fix: fixUseListeners},
	{variable: "KAFKA_PORT", forbidden: true, fix: fixUseListeners},
}

func isKRaft(env settings) bool {
	return env.isSet("KAFKA_PROCESS_ROLES")
}

func isControllerOnly(env settings) bool {
	return env.value("KAFKA_PROCESS_ROLES") == "controller"
}

// isBroker reports whether the node is a broker. That includes ZooKeeper mode, in which no
// roles are set.
func isBroker(env settings) bool {
	return !isControllerOnly(env)
}

func isDynamicController(env settings) bool {
	return strings.Contains(env.value("KAFKA_PROCESS_ROLES"), "controller") &&
		env.isSet("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS")
}

func advertisesSSL(env settings) bool {
	return strings.Contains(env.value("KAFKA_ADVERTISED_LISTENERS"), "SSL://")
}

// saslListener is the pattern with which the start scripts detect a SASL listener.
var saslListener = text.LazyRegexp(`SASL_.*://`)

func advertisesSASL(env settings) bool {
	return saslListener().MatchString(env.value("KAFKA_ADVERTISED_LISTENERS"))
}

func usesClientCertificates(env settings) bool {
	auth := env.value("KAFKA_SSL_CLIENT_AUTH")
	asksForCertificate := strings.Contains(auth, "required") || strings.Contains(auth, "requested")
	return advertisesSSL(env) && asksForCertificate
}

// appliesTo reports whether the start script of c's image enforces the requirement. A
// requirement of specific releases applies only if the image's release is certain.
func (req requirement) appliesTo(c *container) bool {
	if req.when != nil && !req.when(c.env) {
		return false
	}
	if req.releases == nil {
		return true
	}
	return c.isReleaseCertain && req.releases(c.effectiveRelease())
}

// checkScriptRequirements reports the variables that make the image's start script exit.
func (c *container) checkScriptRequirements() {
	// Variables that were written for another image violate many requirements at once, so
	// only the common cause is reported.
	bitnamiRoles := c.env.get("KAFKA_CFG_PROCESS_ROLES")
	selectsMode := isKRaft(c.env) || c.env.isSet("KAFKA_ZOOKEEPER_CONNECT")
	if bitnamiRoles.name != "" && !selectsMode {
		c.addFault(ContainerExits, bitnamiRoles.name, bitnamiRoles.place,
			"image "+c.image.name+" does not support Bitnami's KAFKA_CFG_ variables",
			"Replace the prefix KAFKA_CFG_ with KAFKA_ in "+bitnamiRoles.name+" and similar variables.")
		c.ExitsBeforeKafka = true
		return
	}

	for _, req := range c.family.requirements {
		if req.appliesTo(c) {
			c.checkRequirement(req)
		}
	}
}

// checkRequirement reports a required variable that is missing, or a forbidden one that is set.
func (c *container) checkRequirement(req requirement) {
	const exits = "the container will exit because "
	name := req.variable
	if !req.forbidden {
		if !c.env.isSet(name) {
			c.addFault(ContainerExits, name, c.place, exits+c.image.name+" requires "+name, req.fix)
		}
		return
	}

	if c.env.isSet(name) {
		c.addFault(ContainerExits, name, c.env.get(name).place, exits+c.image.name+" does not allow "+name, req.fix)
		return
	}

	// The container's own variable overrides that of a Service, even with an empty value.
	if c.serviceLinks.has(name) && !c.env.has(name) {
		message := fmt.Sprintf(exits+"Kubernetes sets %s for Service %s, which %s does not allow",
			name, c.serviceLinks.value(name), c.image.name)
		c.addFault(ContainerExits, name, c.place, message,
			"Set enableServiceLinks: false in the pod's spec, or rename the Service.")
	}
}
