package validate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file checks the ports that containers publish on their host.

// isHostPortTaken reports whether a Kafka service publishes the advertised port, or a peer advertises it too.
func (s *server) isHostPortTaken() bool {
	n := s.node
	_, _, hasRival := n.src.Container.Network.Rival(manifest.PortMapping{Host: s.advertised.Port})
	isClaimed := slices.ContainsFunc(n.peers, func(peer *node) bool {
		other, _ := findEndpoint(peer.advertised, s.listener)
		return peer != n && other.HostPort == s.advertised
	})
	return hasRival || isClaimed || follow(manifest.Route{ToMachine: true}, s.advertised.Port, n).node != nil
}

// isPublishedByPeer reports whether clients on the host reach the same listener of another node.
func (s *server) isPublishedByPeer() bool {
	return slices.ContainsFunc(s.node.peers, func(peer *node) bool {
		other, _ := findEndpoint(peer.advertised, s.listener)
		reached := follow(manifest.Route{ToMachine: true}, other.Port, peer)
		return other.Host == s.advertised.Host && reached.listener == s.listener
	})
}

// adviseMapping returns the fix that makes a mapping forward the advertised port to the listener.
func (s *server) adviseMapping(mapping manifest.PortMapping) string {
	if s.node.src.Container.InPod {
		return fmt.Sprintf("In the Service, use nodePort: %d with targetPort: %d.", s.advertised.Port, s.bound.Port)
	}
	return fmt.Sprintf("Replace the port mapping with %s.", mapping.WithPorts(s.advertised.Port, s.bound.Port))
}

// adviseFreeHostPort returns the fix for a listener whose advertised port belongs to another container.
func (s *server) adviseFreeHostPort() string {
	return fmt.Sprintf("Choose an unused port for listener %s, and publish only that port for the listener.\n"+
		"Use the port in listeners, in advertised.listeners, and on both sides of the port mapping.\n"+
		"Use the port in any health check or client that connects to this listener.", s.listener)
}

// serverBehind returns the listener on a port of the container, if it advertises an address of the host.
func (n *node) serverBehind(port int) (*server, bool) {
	return sliceutil.Find(n.advertisedServers(), func(s *server) bool {
		return s.bound.Port == port && s.isAdvertisedOnMachine(true)
	})
}

// publishesByMistake reports whether a port of the host leads to a listener that advertises another, free port.
func (n *node) publishesByMistake(port int) bool {
	reached := follow(manifest.Route{ToMachine: true}, port, n)
	s, found := n.serverBehind(reached.port)
	return found && !s.isHostPortTaken()
}

// reportSharedHostPorts reports the ports of the host that another Kafka service also publishes. That is
// a warning, because the services may never run on one machine at the same time.
func reportSharedHostPorts(n *node, r *Rule) {
	network := &n.src.Container.Network
	if network.Host || network.HasUnknownPorts {
		return
	}

	for _, mapping := range network.Mappings {
		rival, isRivalEarlier, isShared := network.Rival(mapping)
		if !isShared {
			continue
		}

		// Blame the mapping that contradicts its own listener, or else the later one.
		isWrong := func(peer *node) bool { return peer.publishesByMistake(mapping.Host) }
		s, isAdvertised := n.serverBehind(mapping.Container)
		fix := fmt.Sprintf("In this port mapping, replace host port %d with an unused port.", mapping.Host)
		switch {
		case isAdvertised && isWrong(n):
			fix = s.adviseMapping(mapping)
		case !isRivalEarlier || slices.ContainsFunc(n.peers, isWrong):
			continue
		case isAdvertised:
			fix = s.adviseFreeHostPort()
		}

		message := fmt.Sprintf("host port %d is also published by another Kafka service", mapping.Host)
		f := r.add(n, "ports", mapping.Place, message).
			warn().
			because("Docker will fail to start the second container with \"port is already allocated\".")
		if rival.Place == mapping.Place {
			fix = "Give " + n.src.Container.Name + " its own list of ports.\n" + fix // it inherits the list
		}
		f.Fix = finding.Lines(fix)
		f.addRelated(rival.Place, "the other service publishes the port here")
	}
}

// checkPublishedPorts reports the listeners that clients on the host cannot use. If the brokers publish
// ports but advertise only the names of their containers, the cluster gets one suggestion.
func checkPublishedPorts(c *cluster, r *Rule) {
	reportMismatches(c, r)

	var published []*server
	for _, n := range c.brokers {
		network := n.src.Container.Network
		for _, s := range n.advertisedServers() {
			host := s.advertised.Host
			if network.Host || !slices.Contains(network.Names, host) || !isNamed(host) || strings.Contains(host, ".") {
				return
			}
			if slices.Contains(network.Published, s.bound.Port) && !n.isControllerName(s.listener) {
				published = append(published, s)
			}
		}
	}
	if len(published) == 0 {
		return
	}

	s := published[0]
	mapping, _ := sliceutil.Find(s.node.src.Container.Network.Mappings, func(m manifest.PortMapping) bool {
		return m.Container == s.bound.Port
	})
	message := fmt.Sprintf("listener %s is published, but advertises the container's name %s",
		s.listener, s.advertised.Host)
	f := r.add(s.node, "ports", mapping.Place, message).
		because("Clients on the host will bootstrap and then fail, unless the host can resolve that name.")
	f.Severity = finding.Info

	fix := "For clients on the host, give each broker another listener that advertises localhost, " +
		"and publish it in ports."
	working := sliceutil.Filter(published, (*server).worksFromMachine)
	hosts := sortedSet(sliceutil.Map(working, func(s *server) string { return s.advertised.Host }))
	if len(hosts) >= len(c.brokers) {
		fix += fmt.Sprintf(" Alternatively, add '127.0.0.1 %s' to the host's /etc/hosts.", strings.Join(hosts, " "))
	}
	f.Fix = finding.Advice(fix)
}
