package manifest

// This file reads the probes of Kubernetes containers, and checks the ports that probes
// and Docker health checks connect to.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// readProbes records the commands of all probes, and the ports that must respond before
// the container is ready.
func (c *container) readProbes() {
	portsByName := map[string]string{}
	for _, port := range c.spec.list("ports") {
		if name := port.text("name"); name != "" {
			portsByName[name] = port.text("containerPort")
		}
	}

	for _, kind := range []string{"startupProbe", "readinessProbe"} {
		command := c.spec.texts(kind, "exec", "command")
		port := c.spec.text(kind, "tcpSocket", "port")
		port = cmp.Or(portsByName[port], port)
		c.probe = append(c.probe, command...)
		c.ProbedPorts = append(c.ProbedPorts, portsIn(append(command, port))...)
	}

	// A liveness probe does not delay readiness, so its ports are not recorded.
	c.probe = append(c.probe, c.spec.texts("livenessProbe", "exec", "command")...)
}

// portNumber matches a number with two to five digits.
var portNumber = text.LazyRegexp(`\b\d{2,5}\b`)

// portsIn returns the numbers in a command that may be ports.
func portsIn(words []string) []int {
	var ports []int
	for _, number := range portNumber().FindAllString(strings.Join(words, " "), -1) {
		port, _ := strconv.Atoi(number) // the pattern matches only digits
		ports = append(ports, port)
	}
	return ports
}

// localBootstrapPort captures the local port to which a Kafka tool connects.
var localBootstrapPort = text.LazyRegexp(`--bootstrap-server[ =](?:localhost|127\.0\.0\.1):(\d+)`)

// checkProbeBootstrapPort reports a probe or health check that runs a Kafka tool against a
// local port on which the node does not listen.
func (c *container) checkProbeBootstrapPort(node *config.Node) {
	match := localBootstrapPort().FindStringSubmatch(strings.Join(c.probe, " "))
	if match == nil {
		return
	}
	port, _ := strconv.Atoi(match[1]) // the pattern matches only digits
	if slices.ContainsFunc(node.Listeners, func(listener config.Endpoint) bool { return listener.Port == port }) {
		return
	}

	c.addFault(NeverReady, "listeners", c.place,
		fmt.Sprintf("%s will never become healthy because its healthcheck uses port %d, which has no listener",
			c.Name, port),
		"Use a port from listeners in the healthcheck. For a dedicated controller, check only "+
			"that the port is open: nc -z localhost 9093.")
}
