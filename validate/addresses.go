package validate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file answers one question for Compose and Kubernetes: which listener does an address reach
// from a given container? The other addresses_*.go files ask it for voters, advertised addresses
// and clients.

// An arrival is where a connection ends.
type arrival struct {
	node     *node  // nil if the address is not known to lead to a node
	port     int    // the container's port, manifest.ClosedPort or manifest.UnknownPort
	listener string // the listener that binds to port, or ""
}

// follow returns where a connection along a route ends. If the route leads to several of the nodes,
// it prefers one that has a listener on the port.
func follow(route manifest.Route, port int, nodes ...*node) arrival {
	var first arrival
	for _, n := range nodes {
		if n.site() == nil {
			continue
		}
		arrivesAt, ok := n.site().Receives(route, port)
		if !ok {
			continue
		}
		if listener := n.listenerAt(arrivesAt); listener != "" {
			return arrival{node: n, port: arrivesAt, listener: listener}
		}
		if first.node == nil {
			first = arrival{node: n, port: arrivesAt}
		}
	}
	return first
}

// isUnclear reports whether something that the files do not show may accept the connection.
func (a arrival) isUnclear() bool {
	if a.node == nil || a.port == manifest.UnknownPort {
		return true
	}
	mayHaveOtherPorts := a.node.src.Container.Network.HasSidecar || !a.node.hasKnownListeners()
	return a.listener == "" && a.port != manifest.ClosedPort && mayHaveOtherPorts
}

// site returns nil unless the node is a Compose service or a pod.
func (n *node) site() manifest.Site { return n.src.Container.Network.Site }

// resolve returns what a host means in the node's container.
func (n *node) resolve(host string) manifest.Route {
	if n.site() == nil {
		return manifest.Route{}
	}
	return n.site().Resolve(host)
}

// listenerAt returns the name of the listener that binds to a port, or "".
func (n *node) listenerAt(port int) string {
	listener, _ := sliceutil.Find(n.listeners, func(l config.Endpoint) bool { return isPort(port) && l.Port == port })
	return listener.Name
}

// hasInvalidListeners reports whether the listeners are malformed or share a port.
func (n *node) hasInvalidListeners() bool {
	ports := sliceutil.GroupBy(n.listeners, func(l config.Endpoint) int { return l.Port })
	return len(ports) != len(n.list(listenersKey))
}

// hasKnownListeners reports whether the files show all ports on which the node listens.
func (n *node) hasKnownListeners() bool {
	container := &n.src.Container
	return len(n.listeners) > 0 && !n.hasInvalidListeners() && !container.ExitsBeforeKafka && !container.IsFragment
}

// addressFrom returns the address that leads from a site to the listener, and is most like a wrong one.
// The address leads to no other node.
func (s *server) addressFrom(from manifest.Site, like config.HostPort) (config.HostPort, bool) {
	return s.findAddress(from, like, sliceutil.Reject(s.node.peers, func(n *node) bool { return n == s.node }))
}

// findAddress is like addressFrom, but the address may also lead to nodes that are not excluded.
func (s *server) findAddress(from manifest.Site, like config.HostPort, excluded []*node) (config.HostPort, bool) {
	hosts := s.node.site().HostsFrom(from, like.Host)
	if isNamed(like.Host) {
		hosts = slices.Insert(hosts, 0, like.Host)
	}

	for _, host := range hosts {
		route := from.Resolve(host)
		ports := []int{like.Port, s.bound.Port}
		if route.Service != nil {
			ports = append(ports, route.Service.Ports...)
		}

		// Other pods cannot use a name that is only in this pod's hosts file.
		if route.InOwnHostsFile && route.Service == nil {
			continue
		}
		for _, port := range ports {
			reached := follow(route, port, s.node).listener
			if reached != "" && reached == s.listener && follow(route, port, excluded...).node == nil {
				return config.HostPort{Host: host, Port: port}, true
			}
		}
	}
	return config.HostPort{}, false
}

// isMisspelledAs reports whether host is almost one of the node's names.
func (n *node) isMisspelledAs(host string, from manifest.Site) bool {
	resembles := func(own string) bool { return manifest.Resembles(host, own) }
	return slices.ContainsFunc(n.site().HostsFrom(from, host), resembles)
}

// followAddresses adds the faults of the advertised addresses and of the clients to the mismatches
// between the nodes.
func (c *cluster) followAddresses(mismatches []mismatch) []mismatch {
	nodes := sliceutil.Filter(c.nodes, func(n *node) bool { return n.site() != nil })
	clients := clientsOf(nodes)
	visits := visitsByNode(clients, nodes)

	for _, n := range sliceutil.Filter(nodes, (*node).hasKnownListeners) {
		for _, s := range n.advertisedServers() {
			m := s.followAdvertised(visits[n])
			if m.rule == nil {
				continue
			}

			// Following an address tells more than comparing it with those of the peers.
			isAtListener := func(other mismatch) bool { return other.at.node == n && other.at.listener == s.listener }
			mismatches = slices.DeleteFunc(mismatches, func(other mismatch) bool {
				return isAtListener(other) && other.rule == listenerAddressMismatch
			})
			earlier := slices.IndexFunc(mismatches, func(other mismatch) bool {
				return isAtListener(other) && other.key == m.key
			})
			if earlier < 0 {
				mismatches = append(mismatches, m)
			} else if !n.src.Container.InPod { // replicas would all get the address of one pod
				mismatches[earlier].edit = m.edit
			}
		}
	}

	for _, client := range clients {
		mismatches = append(mismatches, followClient(client, nodes)...)
	}
	return mismatches
}

func relatedService(service *manifest.Service) finding.Related {
	return finding.Related{Place: service.Place, Message: "the Service is defined here"}
}

func relatedPort(service *manifest.Service, port int) finding.Related {
	related := relatedService(service)
	related.Place = service.PortPlace(port)
	return related
}

// recreateService follows each fix that changes the clusterIP of a Service.
const recreateService = " The clusterIP field is immutable, so you must recreate an existing Service."

// blameSelector completes m for an address whose Service selects no pod.
func (m *mismatch) blameSelector(service *manifest.Service) {
	m.evidence = fmt.Sprintf("the selector of Service %s matches no pod in the given files", service.Name)
	m.fix = fmt.Sprintf("Use the labels of the Kafka pod as the selector of Service %s.", service.Name)
	m.edit = addressEdit{}
	m.related = relatedService(service)
}
