package validate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// hostListener is a listener of a container that advertises a loopback address.
type hostListener struct {
	config.Endpoint
	advertised config.HostPort
}

// checkAdvertisedPortNotPublished finds containers whose published ports do not match what they
// advertise to clients on the host. Clients in containers may still work, so this is a warning.
func checkAdvertisedPortNotPublished(n *node, r *Rule) {
	network := n.src.Container.Network
	if network.Host || network.HasUnknownPorts || !n.hasAdvertised || !n.servesClients() {
		return
	}

	var unreachable []hostListener
	hasReachableListener := false
	for _, l := range n.brokerEndpoints(n.listeners) {
		advertised, found := findEndpoint(n.advertised, l.Name)
		switch {
		case !found || !isLoopback(advertised.Host) || isLoopback(l.Host):
		case network.Proxied[advertised.Port] || n.publishesLoopbackListenerAt(advertised.Port):
			hasReachableListener = true
		default:
			unreachable = append(unreachable, hostListener{Endpoint: l, advertised: advertised.HostPort})
		}
	}

	for _, l := range unreachable {
		toListener := func(m manifest.PortMapping) bool { return m.Container == l.Port }
		if i := slices.IndexFunc(network.Mappings, toListener); i >= 0 {
			reportWrongHostPort(n, r, l, network.Mappings[i])
			return
		}
	}

	// A listener that is not published may be meant for tools inside the container. It is
	// reported only if its advertised port leads elsewhere and no listener works from the host.
	if hasReachableListener || len(unreachable) == 0 {
		return
	}

	l := unreachable[0]
	for _, m := range network.Mappings {
		if m.Host != l.advertised.Port {
			continue
		}
		r.at(n, advertisedKey, "listener %s advertises %s, but its port %d is not published",
			l.Name, l.advertised, l.Port).
			pointAt(listenerEntry(l.Name)).
			advise("Publish the port as %d:%d.", l.advertised.Port, l.Port).
			addRelated(m.Place, fmt.Sprintf("port %d of the container is published instead", m.Container))
		return
	}
}

func reportWrongHostPort(n *node, r *Rule, l hostListener, mapping manifest.PortMapping) {
	published := "a random port"
	fix := fmt.Sprintf("Publish the port as %d:%d.", l.advertised.Port, l.Port)
	if mapping.Host != 0 {
		published = fmt.Sprint("port ", mapping.Host)
		correct := config.HostPort{Host: l.advertised.Host, Port: mapping.Host}
		fix = fmt.Sprintf("Use %s://%s in advertised.listeners.", l.Name, correct)
	}

	// The broker and the tools in its container connect to the advertised port, too.
	if mapping.Host != 0 && l.Name == n.interBroker {
		fix = fmt.Sprintf("Use port %d for %s in both listeners and advertised.listeners, "+
			"and publish it as %[1]d:%[1]d.", mapping.Host, l.Name)
	}

	r.at(n, advertisedKey, "listener %s advertises %s, but is published on %s of the host",
		l.Name, l.advertised, published).
		pointAt(listenerEntry(l.Name)).
		advise("%s", fix).
		addRelated(mapping.Place, "the port is published here")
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
