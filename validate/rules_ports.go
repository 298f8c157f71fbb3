package validate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// randomHostPort is the host port of a mapping for which the container runtime picks the port.
const randomHostPort = 0

// hostListener is a listener of a container that advertises a loopback address.
type hostListener struct {
	config.Endpoint                 // the address that the listener binds to
	advertised      config.HostPort // the address that clients are told to use
}

// checkAdvertisedPortNotPublished reports containers whose published ports do not match what
// they advertise to clients on the host. Clients in containers may still work, so this is a
// warning. A node gets at most one finding.
func checkAdvertisedPortNotPublished(n *node, r *Rule) {
	network := n.src.Container.Network
	hasKnownMappings := !network.Host && !network.HasUnknownPorts
	if !hasKnownMappings || !n.hasAdvertised || !n.servesClients() {
		return
	}

	// A port that another container publishes may be a proxy for this node.
	listeners := n.hostListeners()
	unreachable := sliceutil.Reject(listeners, func(l hostListener) bool {
		return network.Proxied[l.advertised.Port] || n.publishesLoopbackListenerAt(l.advertised.Port)
	})

	for _, l := range unreachable {
		leadsToListener := func(m manifest.PortMapping) bool { return m.Container == l.Port }
		if mapping, found := sliceutil.Find(network.Mappings, leadsToListener); found {
			reportWrongHostPort(n, r, l, mapping)
			return
		}
	}

	// A listener that is not published may be meant for tools inside the container. It is
	// reported only if its advertised port leads elsewhere and no listener works from the host.
	hasReachableListener := len(unreachable) < len(listeners)
	if hasReachableListener || len(unreachable) == 0 {
		return
	}

	first := unreachable[0]
	usesAdvertisedPort := func(m manifest.PortMapping) bool { return m.Host == first.advertised.Port }
	if mapping, found := sliceutil.Find(network.Mappings, usesAdvertisedPort); found {
		reportWrongContainerPort(n, r, first, mapping)
	}
}

// hostListeners returns the broker listeners that advertise a loopback address. It omits those
// that also bind to one, because no published port can reach them.
func (n *node) hostListeners() []hostListener {
	var listeners []hostListener
	for _, l := range n.brokerEndpoints(n.listeners) {
		advertised, found := findEndpoint(n.advertised, l.Name)
		if found && isLoopback(advertised.Host) && !isLoopback(l.Host) {
			listeners = append(listeners, hostListener{Endpoint: l, advertised: advertised.HostPort})
		}
	}
	return listeners
}

// reportWrongHostPort reports a listener that is published on a port of the host other than
// the advertised one.
func reportWrongHostPort(n *node, r *Rule, l hostListener, mapping manifest.PortMapping) {
	published := "a random port"
	if mapping.Host != randomHostPort {
		published = fmt.Sprint("port ", mapping.Host)
	}

	r.at(n, advertisedKey, "listener %s advertises %s, but is published on %s of the host",
		l.Name, l.advertised, published).
		pointAt(listenerEntry(l.Name)).
		advise("%s", hostPortAdvice(n, l, mapping.Host)).
		addRelated(mapping.Place, "the port is published here")
}

// reportWrongContainerPort reports a listener whose advertised port is published, but leads
// to another port of the container.
func reportWrongContainerPort(n *node, r *Rule, l hostListener, mapping manifest.PortMapping) {
	r.at(n, advertisedKey, "listener %s advertises %s, but its container port %d is not published",
		l.Name, l.advertised, l.Port).
		pointAt(listenerEntry(l.Name)).
		advise("Publish the port as %d:%d.", l.advertised.Port, l.Port).
		addRelated(mapping.Place,
			fmt.Sprintf("host port %d is forwarded to container port %d instead", mapping.Host, mapping.Container))
}

// hostPortAdvice returns the fix for a listener that is published on hostPort.
func hostPortAdvice(n *node, l hostListener, hostPort int) string {
	switch {
	case hostPort == randomHostPort:
		return fmt.Sprintf("Publish the port as %d:%d.", l.advertised.Port, l.Port)
	case l.Name == n.interBroker:
		// The broker and the tools in its container connect to the advertised port, too.
		return fmt.Sprintf("Use port %d for listener %s in both listeners and advertised.listeners, "+
			"and publish the port as %[1]d:%[1]d.", hostPort, l.Name)
	default:
		correct := config.HostPort{Host: l.advertised.Host, Port: hostPort}
		return fmt.Sprintf("Use %s://%s in advertised.listeners.", l.Name, correct)
	}
}

// publishesLoopbackListenerAt reports whether a port of the host leads to a listener that
// advertises a loopback address.
func (n *node) publishesLoopbackListenerAt(hostPort int) bool {
	return slices.ContainsFunc(n.src.Container.Network.Mappings, func(m manifest.PortMapping) bool {
		advertised, found := n.advertisedFor(m.Container)
		return m.Host == hostPort && found && isLoopback(advertised.Host)
	})
}

// advertisedFor returns the advertised address of the broker listener that binds to a port.
func (n *node) advertisedFor(port int) (config.Endpoint, bool) {
	for _, l := range n.brokerEndpoints(n.listeners) {
		if l.Port == port {
			return findEndpoint(n.advertised, l.Name)
		}
	}
	return config.Endpoint{}, false
}
