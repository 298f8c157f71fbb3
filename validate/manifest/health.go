package manifest

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// setHealthCheck sets the health check to a command, which may start with CMD or CMD-SHELL.
func (c *container) setHealthCheck(words []string, at finding.Place) {
	c.probe = words
	c.ProbedPorts = portsIn(words)
	c.health.script = healthScript(words)
	c.health.place = at
}

// healthScript returns the command line of a health check without the prefixes CMD,
// CMD-SHELL and "sh -c".
func healthScript(words []string) string {
	if len(words) == 0 {
		return ""
	}
	if words[0] == "CMD" || words[0] == "CMD-SHELL" {
		words = words[1:]
	}
	if len(words) == 3 && shellName().MatchString(words[0]) && words[1] == "-c" {
		words = words[2:]
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

var (
	// failureSuffix matches a trailing "|| exit 1", which keeps a failure a failure.
	failureSuffix = text.LazyRegexp(`\s*\|\|\s*(exit -?[1-9]\d*|false)\s*;?$`)
	// localAddress captures a loopback host and its port, as in "localhost:9092",
	// "nc -z localhost 9092" or "/dev/tcp/127.0.0.1/9092".
	localAddress = text.LazyRegexp(`(?:^|[\s=/'"])(localhost|127\.0\.0\.1)[: /](\d{2,5})(?:$|[\s'"])`)
	// commonTool matches the tools that health checks use, which all full distributions have.
	commonTool = text.LazyRegexp(`^kafka-(topics|broker-api-versions|cluster|metadata-quorum|configs)(\.sh)?$`)
)

// checkHealth reports a health check whose first command always fails.
func (c *container) checkHealth(node *config.Node) {
	command := decisiveCommand(c.health.script)
	words := strings.Fields(command)
	if len(words) == 0 {
		return
	}
	if reported := c.checkHealthTool(words[0]); reported {
		return
	}

	knowsListeners := node.IsSet("listeners") && !slices.Contains(c.Unknown, "listeners")
	if !knowsListeners || c.Network.Host {
		return
	}
	program := path.Base(words[0])
	target, found := localTarget(program, command)
	if !found {
		return
	}

	listeners := sliceutil.Filter(node.Listeners, func(l config.Endpoint) bool { return l.Port == target.Port })
	switch {
	case len(listeners) == 0:
		c.checkHealthPort(target.Port)
	case len(listeners) > 1:
		// It is unclear which of the listeners the check reaches.
	case c.isOwnAddress(listeners[0].Host):
		c.reportHealthBinding(command, target, listeners[0])
	case strings.HasPrefix(program, "kafka-topics"):
		c.checkHealthRedirect(node, listeners[0])
	}
}

// decisiveCommand returns the first command of a script if its failure makes the script
// fail. It returns "" if an alternative, a later command or a negation may hide the failure.
func decisiveCommand(script string) string {
	script = failureSuffix().ReplaceAllString(script, "")
	if strings.Contains(script, "||") || strings.ContainsAny(script, ";\n!") {
		return ""
	}
	first, _, _ := strings.Cut(script, "&&")
	return first
}

// localTarget returns the loopback address to which a command connects. It returns false
// if the program is not known to connect, or if there is not exactly one such address.
func localTarget(program, command string) (config.HostPort, bool) {
	connects := commonTool().MatchString(program) || program == "nc" || strings.Contains(command, "/dev/tcp/")
	matches := localAddress().FindAllStringSubmatch(command, -1)
	if !connects || len(matches) != 1 {
		return config.HostPort{}, false
	}
	host := matches[0][1]
	digits := matches[0][2]
	port, _ := strconv.Atoi(digits) // the pattern matches at most five digits
	return config.HostPort{Host: host, Port: port}, true
}

// reportHealthBinding reports that command connects to the loopback address target, but
// the listener on that port binds only to the container's network address.
func (c *container) reportHealthBinding(command string, target config.HostPort, listener config.Endpoint) {
	message := fmt.Sprintf("the healthcheck connects to %s, but listener %s binds only to %s",
		target, listener.Name, listener.Host)
	fix := fmt.Sprintf("Use %s://:%d in listeners, or connect to %s in the health check.",
		listener.Name, target.Port, listener.HostPort)
	fault := c.failHealth(message, fix)

	// The status of a pipeline is that of its last command, which may accept the failure.
	isPipeline := strings.Contains(command, "|")
	if c.health.awaited && c.hasKnownImage && !isPipeline {
		fault.Severity = finding.Error
	}
}

// isOwnAddress reports whether host certainly stands for the container's address in a Docker network.
func (c *container) isOwnAddress(host string) bool {
	isOwn := slices.Contains(c.Network.Names, host) || slices.Contains(c.Network.Addresses, host)
	isSpecific := host != "" && host != "localhost"
	return isOwn && isSpecific && !c.hasExtraHosts
}

// checkHealthPort reports a check of a port that neither Kafka nor an agent such as JMX opens.
func (c *container) checkHealthPort(port int) {
	mayOpen := func(v setting) bool {
		return !strings.HasSuffix(v.name, "ADVERTISED_LISTENERS") && strings.Contains(v.value, strconv.Itoa(port))
	}
	reportedAsNeverReady := localBootstrapPort().MatchString(c.health.script)
	isServer := c.image.is("confluentinc/cp-server") // it has an HTTP server
	mayHaveOtherPorts := !c.hasKnownImage || isServer || c.hasCustomScript || slices.ContainsFunc(c.env, mayOpen)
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
	mayBeCustom := c.env.has("PATH") || c.mountOf(program).target != ""
	if !c.hasKnownImage || !commonTool().MatchString(tool) || mayBeCustom {
		return false
	}

	name := strings.TrimSuffix(tool, ".sh")
	hasExtension := tool != name
	hasDirectory := tool != program

	var exists bool
	var replacement string
	switch {
	case c.image.is("apache/kafka-native"):
		replacement = "nc -z localhost PORT"
	case c.image.is("apache/kafka"):
		exists = hasExtension && hasDirectory && !strings.Contains(program, "/bitnami/")
		replacement = "/opt/kafka/bin/" + name + ".sh"
	case c.family.isConfluent:
		exists = !hasExtension
		replacement = name
	default:
		exists = hasExtension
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
		waitsForHealth := other.After[s.Name].Line > 0
		return len(other.profiles) == 0 && waitsForHealth
	})
}
