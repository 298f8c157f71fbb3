package validate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file has the rules about the addresses on which nodes listen.

// checkPortOutOfRange reports invalid ports in listeners and quorum addresses.
func checkPortOutOfRange(n *node, r *Rule) {
	for _, e := range n.listeners {
		if e.Port != 0 && !isPort(e.Port) { // port 0 binds to any free port
			reportInvalidPort(n, r, listenersKey, e.Port)
		}
	}

	for _, e := range n.advertised {
		if n.hasAdvertised && !isPort(e.Port) {
			reportInvalidPort(n, r, advertisedKey, e.Port)
		}
	}

	n.forEachQuorumAddress(func(key string, address config.HostPort) {
		isWildcardVoter := key == votersKey && config.IsWildcard(address.Host) // see voter-unroutable
		if !isWildcardVoter && !isPort(address.Port) {
			reportInvalidPort(n, r, key, address.Port)
		}
	})
}

// reportInvalidPort records the finding for a port in the value of key.
func reportInvalidPort(n *node, r *Rule, key string, port int) {
	why := "No node or client can connect to this port."
	if key == listenersKey {
		why = "The node cannot listen on this port."
	}

	r.at(n, key, "invalid port %d in %s", port, key).
		because(why).
		advise("Use a port from 1 to 65535 in %s.", key).
		pointAt(portEntry(port))
}

// checkIPv6Unbracketed reports IPv6 addresses that are not enclosed in brackets.
func checkIPv6Unbracketed(n *node, r *Rule) {
	for _, key := range []string{listenersKey, advertisedKey, votersKey, bootstrapKey} {
		for _, entry := range n.list(key) {
			address := entry
			if _, withoutID, found := strings.Cut(entry, "@"); found && key == votersKey {
				address = withoutID
			}

			// A mistyped separator also leaves several colons, as in PLAINTEXT:host:9092.
			hostPort := afterLast(address, '/') // without NAME://
			parsed, _ := parseHostPort(hostPort)
			isIPv6 := strings.Count(hostPort, ":") > 1 && (isIP(parsed.Host) || isIP(hostPort))
			if isIPv6 && !strings.HasPrefix(hostPort, "[") {
				r.at(n, key, "IPv6 address %s in %s has no brackets", address, key).
					advise("Write the address in %s as [address]:port.", key).
					pointAt(func(written string) bool { return strings.HasSuffix(written, address) })
			}
		}
	}
}

// checkSeveralControllerListeners reports brokers with controller listener names that they
// do not use.
func checkSeveralControllerListeners(n *node, r *Rule) {
	if n.onlyBroker() && len(n.controllerNames) > 1 {
		r.at(n, controllerKey, "controller.listener.names has %d entries, but a broker uses only the first (%s)",
			len(n.controllerNames), n.controllerName())
	}
}

// checkListenerUnreachable reports listeners that bind to a loopback address although other
// hosts connect to them, and listeners that bind to an address that their container does not
// have.
func checkListenerUnreachable(c *cluster, r *Rule) {
	// If all controllers bind to loopback, each may have a proxy, which a properties file does not show.
	mayHaveProxies := len(c.controllers) > 1 && !slices.ContainsFunc(c.controllers, func(n *node) bool {
		listener, _ := findEndpoint(n.listeners, n.controllerName())
		return !isLoopback(listener.Host) || !n.isPropertiesFile()
	})

	for _, n := range c.nodes {
		if n.canBeCheckedBy(r) {
			reportUnreachableListeners(n, r, mayHaveProxies)
			reportForeignHostNames(n, r)
			c.reportRefusedLoopback(n, r)
		}
	}
}

// reportUnreachableListeners applies listener-unreachable to one node.
func reportUnreachableListeners(n *node, r *Rule, mayHaveProxies bool) {
	network := n.src.Container.Network
	for _, l := range n.listeners {
		remote := n.remoteAddress(l.Name)
		isForeignIP := isIP(l.Host) && isNamed(l.Host) && !slices.Contains(network.Addresses, l.Host)
		isPublished := slices.Contains(network.Published, l.Port)

		switch {
		case isLoopback(l.Host) && isNamed(remote.Host):
			breaksQuorum := n.isControllerName(l.Name) && n.hasRemoteVoters(remote.Port) && !mayHaveProxies
			r.at(n, listenersKey, "listener %s binds to %s, but remote connections use %s", l.Name, l.Host, remote).
				pointAt(listenerEntry(l.Name)).
				severityIf(!breaksQuorum, finding.Warning).
				because("Connections from other hosts will be refused unless a proxy forwards them.").
				advise("Use %s://:%d in listeners.", l.Name, l.Port)

		case n.hasOwnNetwork() && isForeignIP:
			r.at(n, listenersKey, "listener %s cannot bind to %s, which is not an address of the container",
				l.Name, l.Host).
				pointAt(listenerEntry(l.Name)).
				because("Kafka will exit with \"Cannot assign requested address\".").
				advise("Use %s://:%d in listeners, and put the IP address in advertised.listeners.", l.Name, l.Port)

		case n.hasOwnNetwork() && isLoopback(l.Host) && isPublished:
			r.at(n, listenersKey, "port %d is published, but listener %s binds to %s inside the container",
				l.Port, l.Name, l.Host).
				pointAt(listenerEntry(l.Name)).
				warn().
				because("Connections from outside the container will be refused.").
				advise("Use %s://:%d in listeners.", l.Name, l.Port)
		}
	}
}

// reportForeignHostNames reports the listeners that bind to a name which is not their container's.
func reportForeignHostNames(n *node, r *Rule) {
	var edits []addressEdit
	for _, l := range n.listeners {
		route := n.resolve(l.Host)
		isClusterIP := route.Service != nil && !route.Service.Headless && route.Pod == ""
		if isNamed(l.Host) && !route.InOwnHostsFile && (route.WhyUnresolvable != "" || isClusterIP) {
			anyHost := config.HostPort{Port: l.Port}
			edits = append(edits, addressEdit{entry: listenerEntry(l.Name), from: l.HostPort, to: anyHost})
		}
	}
	if len(edits) == 0 {
		return
	}

	first := edits[0]
	route := n.resolve(first.from.Host)
	r.at(n, listenersKey, "a listener binds to %s, which is not a name of the container", first.from.Host).
		evidence("%s", cmp.Or(route.WhyUnresolvable, "the name resolves to the cluster IP of a Service")).
		pointAt(first.entry).
		severityIf(!route.IsCertain, finding.Warning).
		because("Kafka will exit with \"Unresolved address\" or \"Cannot assign requested address\".").
		advise("%s", n.adviseAddresses(listenersKey, edits...))
}

// reportRefusedLoopback reports a broker that connects to itself on a loopback address, although the
// listener binds only to the container's name. With several voters or brokers, the loopback address
// itself is the fault, which other rules report.
func (c *cluster) reportRefusedLoopback(n *node, r *Rule) {
	if !n.hasOwnNetwork() || !n.broker {
		return
	}

	var edits []addressEdit
	var failsToStart bool
	for _, l := range n.listeners {
		isOnlyVoter := l.Name == n.controllerName() && len(n.voters) == 1
		isOnlyBroker := l.Name == n.interBroker && len(c.brokers) == 1
		remote := n.remoteAddress(l.Name)
		usesLoopback := (isOnlyVoter || isOnlyBroker) && isLoopback(remote.Host) && remote.Port == l.Port
		if usesLoopback && isNamed(l.Host) && follow(n.resolve(l.Host), l.Port, n).node != nil {
			anyHost := config.HostPort{Port: l.Port}
			edits = append(edits, addressEdit{entry: listenerEntry(l.Name), from: l.HostPort, to: anyHost})
			failsToStart = failsToStart || isOnlyVoter
		}
	}
	if len(edits) == 0 {
		return
	}

	// Both effects were seen on 3.9.2 and 4.3.1.
	why := "The broker will start, but transactions will hang because it cannot reach its own inter-broker listener."
	if failsToStart {
		why = "The broker cannot register with the controller in controller.quorum.voters, so the node will exit."
	}
	r.at(n, listenersKey, "a listener binds only to %s, but the node connects to it on localhost", edits[0].from).
		pointAt(edits[0].entry).
		severityIf(!failsToStart || n.src.Container.Network.HasSidecar, finding.Warning).
		because(why).
		advise("%s", n.adviseAddresses(listenersKey, edits...))
}

// hasOwnNetwork reports whether the node runs in a container with its own network interfaces.
func (n *node) hasOwnNetwork() bool {
	return n.src.Deployment != nil && !n.src.Container.Network.Host
}

// hasRemoteVoters reports whether other voters cannot reach the node's controller port through
// the loopback interface. That is the case if the node has its own network, or if another
// voter uses the same port and must therefore be on another machine.
func (n *node) hasRemoteVoters(port int) bool {
	usesSamePort := func(v config.Voter) bool { return v.ID != n.id && v.Port == port }
	return n.hasOwnNetwork() || slices.ContainsFunc(n.voters, usesSamePort)
}

// remoteAddress returns the address that others use for a listener, from the voter list or
// advertised.listeners. It returns the zero value if neither has one.
func (n *node) remoteAddress(listener string) config.HostPort {
	if voter, isVoter := n.voter(n.id); isVoter && n.isControllerName(listener) {
		return voter.HostPort
	}

	if e, ok := findEndpoint(n.advertised, listener); ok && n.hasAdvertised {
		return e.HostPort
	}
	return config.HostPort{}
}

// machineOf returns a name for the machine on which a listener of n runs. It returns "" if
// the bind address does not identify the machine, and for a container, which has its own
// ports and directories.
func (c *cluster) machineOf(n *node, e config.Endpoint) string {
	switch {
	case n.src.Deployment != nil:
		return ""
	case c.isLocal:
		return "this machine"
	case isNamed(e.Host):
		return e.Host
	}
	return ""
}

// checkPortConflict reports nodes that listen on the same port of the same machine.
func checkPortConflict(c *cluster, r *Rule) {
	type binding struct {
		owner *node
		host  string
	}
	bindings := map[config.HostPort][]binding{} // by machine and port
	for _, n := range c.nodes {
		reportSharedHostPorts(n, r)
		if !n.servesClients() && !n.IsSet(listenersKey) {
			continue // a controller without listeners fails before it opens the default port
		}
		for _, e := range n.listeners {
			address := config.HostPort{Host: c.machineOf(n, e), Port: e.Port}
			if address.Host == "" || !isPort(e.Port) {
				continue
			}

			for _, other := range bindings[address] {
				if other.owner != n && bindAddressesOverlap(e.Host, other.host) {
					host := cmp.Or(extraLoopback(e.Host), address.Host)
					r.at(n, listenersKey, "port %d on %s is also used by %s", e.Port, host, other.owner.src.Path).
						pointAt(listenerEntry(e.Name)).
						compareWith(other.owner, listenersKey, "the other node that listens on this port")
					break
				}
			}
			bindings[address] = append(bindings[address], binding{owner: n, host: e.Host})
		}
	}
}

// bindAddressesOverlap reports whether two listeners on one machine need different ports. A
// local cluster can give each node its own loopback address, but a wildcard binds them all.
func bindAddressesOverlap(a, b string) bool {
	return config.IsWildcard(a) || config.IsWildcard(b) || extraLoopback(a) == extraLoopback(b)
}

// extraLoopback returns host if it is a loopback address other than 127.0.0.1, and otherwise "".
func extraLoopback(host string) string {
	if isIP(host) && isLoopback(host) && host != "127.0.0.1" {
		return host
	}
	return ""
}
