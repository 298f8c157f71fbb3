package manifest

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// HealthCheckFails is the rule about Docker health checks that cannot succeed.
const HealthCheckFails = "health-check-fails"

// healthCheck is the health check of a Docker container.
type healthCheck struct {
	script  string // the command line; empty if there is no health check
	place   finding.Place
	awaited bool // another service or a CI job starts only after the check succeeds
}

// setHealthCheck takes the words of a check, with or without Docker's CMD or CMD-SHELL.
func (c *container) setHealthCheck(words []string, at finding.Place) {
	c.probe = words
	c.ProbedPorts = portsIn(words)
	if len(words) > 0 && (words[0] == "CMD" || words[0] == "CMD-SHELL") {
		words = words[1:]
	}
	if len(words) == 3 && shellName().MatchString(words[0]) && words[1] == "-c" {
		words = words[2:]
	}
	c.health.script = strings.TrimSpace(strings.Join(words, " "))
	c.health.place = at
}

var (
	// failureSuffix matches a trailing "|| exit 1", which keeps a failure a failure.
	failureSuffix = text.LazyRegexp(`\s*\|\|\s*(exit -?[1-9]\d*|false)\s*;?$`)
	// localAddress captures a loopback host and its port.
	localAddress = text.LazyRegexp(`(?:^|[\s=/'"])(localhost|127\.0\.0\.1)[: /](\d{2,5})(?:$|[\s'"])`)
	// commonTool matches the tools that health checks use, which all full distributions have.
	commonTool = text.LazyRegexp(`^kafka-(topics|broker-api-versions|cluster|metadata-quorum|configs)(\.sh)?$`)
)

// checkHealth reports a health check whose first command always fails.
func (c *container) checkHealth(node *config.Node) {
	// With an alternative or a later command, the first command does not decide the result.
	script := failureSuffix().ReplaceAllString(c.health.script, "")
	if script == "" || strings.Contains(script, "||") || strings.ContainsAny(script, ";\n!") {
		return
	}
	first, _, _ := strings.Cut(script, "&&")
	words := strings.Fields(first)
	if len(words) == 0 || c.checkHealthTool(words[0]) || slices.Contains(c.Unknown, "listeners") {
		return
	}

	program := path.Base(words[0])
	connects := commonTool().MatchString(program) || program == "nc" || strings.Contains(first, "/dev/tcp/")
	addresses := localAddress().FindAllStringSubmatch(first, -1)
	if !connects || len(addresses) != 1 || c.Network.Host || !node.IsSet("listeners") {
		return
	}
	port, _ := strconv.Atoi(addresses[0][2]) // at most five digits
	target := config.HostPort{Host: addresses[0][1], Port: port}

	listeners := slices.DeleteFunc(slices.Clone(node.Listeners), func(l config.Endpoint) bool { return l.Port != port })
	switch {
	case len(listeners) == 0:
		c.checkHealthPort(port)
	case len(listeners) > 1:
		// It is unclear which of the listeners the check reaches.
	case c.isOwnAddress(listeners[0].Host):
		l := listeners[0]
		f := c.failHealth(fmt.Sprintf("the healthcheck connects to %s, but listener %s binds only to %s",
			target, l.Name, l.Host),
			fmt.Sprintf("Use %s://:%d in listeners, or connect to %s in the health check.", l.Name, port, l.HostPort))

		// The status of a pipeline is that of its last command, which may accept the failure.
		if c.health.awaited && c.known && !strings.Contains(first, "|") {
			f.Severity = finding.Error
		}
	case strings.HasPrefix(program, "kafka-topics"):
		c.checkHealthRedirect(node, listeners[0])
	}
}

// isOwnAddress reports whether host certainly stands for the container's address in a Docker network.
func (c *container) isOwnAddress(host string) bool {
	isOwn := slices.Contains(c.Network.Names, host) || slices.Contains(c.Network.Addresses, host)
	return isOwn && host != "" && host != "localhost" && !c.hasExtraHosts
}

// checkHealthPort reports a check of a port that neither Kafka nor an agent such as JMX opens.
func (c *container) checkHealthPort(port int) {
	mayOpen := func(v setting) bool {
		return !strings.HasSuffix(v.name, "ADVERTISED_LISTENERS") && strings.Contains(v.value, strconv.Itoa(port))
	}
	reportedAsNeverReady := localBootstrapPort().MatchString(c.health.script)
	isServer := c.image.is("confluentinc/cp-server") // it has an HTTP server
	mayHaveOtherPorts := !c.known || isServer || c.scripted || slices.ContainsFunc(c.env, mayOpen)
	if mayHaveOtherPorts || reportedAsNeverReady {
		return
	}
	c.failHealth(fmt.Sprintf("the healthcheck connects to port %d, which has no listener", port),
		"Use a port from listeners in the health check. Published ports exist only on the host.")
}

// checkHealthRedirect reports a listener that sends the tool to a port that exists only on the host.
// The admin client uses the bootstrap address only to look up the advertised addresses.
func (c *container) checkHealthRedirect(node *config.Node, listener config.Endpoint) {
	if slices.Contains(c.Unknown, "advertised.listeners") {
		return
	}
	for _, e := range node.Advertised {
		isLocal := e.Host == "localhost" || e.Host == "127.0.0.1"
		listens := slices.ContainsFunc(node.Listeners, func(l config.Endpoint) bool { return l.Port == e.Port })
		if e.Name == listener.Name && isLocal && !listens {
			c.failHealth(fmt.Sprintf("the health check is sent to listener %s at %s, but nothing listens there",
				e.Name, e.HostPort),
				"Connect to a listener that advertises the name and port of the container in the health check.")
		}
	}
}

// checkHealthTool reports a Kafka tool that the image does not have under the given name.
//
// Source: docker/jvm/Dockerfile and docker/native/Dockerfile of apache/kafka. Confluent's
// packages install the tools without the extension .sh.
func (c *container) checkHealthTool(program string) (reported bool) {
	tool := path.Base(program)
	if !c.known || !commonTool().MatchString(tool) || c.env.has("PATH") || c.mountOf(program).target != "" {
		return false
	}

	name := strings.TrimSuffix(tool, ".sh")
	var exists bool
	var replacement string
	switch {
	case c.image.is("apache/kafka-native"):
		replacement = "nc -z localhost PORT"
	case c.image.is("apache/kafka"):
		exists = tool != name && tool != program && !strings.Contains(program, "/bitnami/")
		replacement = "/opt/kafka/bin/" + name + ".sh"
	case c.family.confluent:
		exists = tool == name
		replacement = name
	default:
		exists = tool != name
		replacement = name + ".sh"
	}
	if !exists {
		c.failHealth("the healthcheck runs "+program+", which is not found in image "+c.image.name,
			"Use "+replacement+" in the health check.")
	}
	return !exists
}

// failHealth adds a fault about the health check and returns it for further changes.
func (c *container) failHealth(message, fix string) *finding.Finding {
	c.addFault(HealthCheckFails, "healthcheck", c.health.place, message, fix)
	return &c.Faults[len(c.Faults)-1]
}

// isAwaited reports whether a service that always starts waits for s to become healthy.
func (s *service) isAwaited(services []service) bool {
	return slices.ContainsFunc(services, func(other service) bool {
		return len(other.profiles) == 0 && other.After[s.Name].Line > 0
	})
}
