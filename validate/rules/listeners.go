package rules

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about the addresses on which nodes listen.

// PortOutOfRange reports an invalid port in a listener or a quorum address.
var PortOutOfRange = &model.Rule{Rule: failure(string(config.PortOutOfRange)), CheckNode: checkPortOutOfRange}

// checkPortOutOfRange reports invalid ports in listeners and quorum addresses.
func checkPortOutOfRange(n *model.Node, r *model.Rule) {
	for _, late := range addressFailures(n, config.PortOutOfRange) {
		why := "No node or client can connect to this port."
		if late.Stops {
			why = "The node will fail to start."
		}
		r.Report(n, late.Key, "%s", late.Headline).
			Because(why).
			Advise("%s", text.Sentence(late.Hint)).
			PointAt(portEntry(late.Address.Port))
	}
}

var ipv6UnbracketedRule = &model.Rule{Rule: warning("ipv6-unbracketed"), CheckNode: checkIPv6Unbracketed}

// checkIPv6Unbracketed reports IPv6 addresses that are not enclosed in brackets.
func checkIPv6Unbracketed(n *model.Node, r *model.Rule) {
	for _, key := range []string{config.ListenersKey, config.AdvertisedKey, config.VotersKey, config.BootstrapKey} {
		for _, entry := range n.KnownList(key) {
			address := entry
			if _, withoutID, found := strings.Cut(entry, "@"); found && key == config.VotersKey {
				address = withoutID
			}

			// A mistyped separator also leaves several colons, as in PLAINTEXT:host:9092.
			hostPort := text.AfterLast(address, '/') // without NAME://
			parsed, _ := model.ParseHostPort(hostPort)
			isIPv6 := strings.Count(hostPort, ":") > 1 && (model.IsIP(parsed.Host) || model.IsIP(hostPort))
			if isIPv6 && !strings.HasPrefix(hostPort, "[") {
				r.Report(n, key, "IPv6 address %s in %s has no brackets", address, key).
					Advise("Write the address in %s as [address]:port.", key).
					PointAt(func(written string) bool { return strings.HasSuffix(written, address) })
			}
		}
	}
}

var severalControllerListenersRule = &model.Rule{
	Rule:      advice("several-controller-listeners"),
	CheckNode: checkSeveralControllerListeners,
}

// checkSeveralControllerListeners reports brokers with controller listener names that they
// do not use.
func checkSeveralControllerListeners(n *model.Node, r *model.Rule) {
	if n.OnlyBroker() && len(n.ControllerNames) > 1 {
		r.Report(n, config.ControllerNamesKey,
			"controller.listener.names has %d entries, but a broker uses only the first (%s)",
			len(n.ControllerNames), n.ControllerName())
	}
}

var listenerUnreachableRule = &model.Rule{Rule: failure("listener-unreachable"), CheckCluster: checkListenerUnreachable}

// checkListenerUnreachable reports listeners that bind to a loopback address although other
// hosts connect to them, and listeners that bind to an address that their container does not
// have.
func checkListenerUnreachable(c *model.Cluster, r *model.Rule) {
	// If all controllers bind to loopback, each may have a proxy, which a properties file does not show.
	mayHaveProxies := len(c.Controllers) > 1 && !slices.ContainsFunc(c.Controllers, func(n *model.Node) bool {
		listener, _ := model.FindEndpoint(n.ValidListeners, n.ControllerName())
		return !config.IsLoopback(listener.Host) || !n.IsPropertiesFile()
	})

	for _, n := range c.Nodes {
		if canBeCheckedBy(n, r) {
			reportUnreachableListeners(n, r, mayHaveProxies)
			reportForeignHostNames(n, r)
			reportRefusedLoopback(c, n, r)
		}
	}
}

// reportUnreachableListeners applies listener-unreachable to one node.
func reportUnreachableListeners(n *model.Node, r *model.Rule, mayHaveProxies bool) {
	network := n.Source.Container.Network
	for _, l := range n.ValidListeners {
		remote := remoteAddress(n, l.Name)
		isForeignIP := model.IsIP(l.Host) && model.IsNamed(l.Host) && !slices.Contains(network.Addresses, l.Host)
		isPublished := slices.Contains(network.Published, l.Port)

		switch {
		case config.IsLoopback(l.Host) && model.IsNamed(remote.Host):
			breaksQuorum := n.IsControllerName(l.Name) && hasRemoteVoters(n, remote.Port) && !mayHaveProxies
			r.Report(n, config.ListenersKey, "listener %s binds to %s, but remote connections use %s",
				l.Name, l.Host, remote).
				PointAt(listenerEntry(l.Name)).
				SeverityIf(!breaksQuorum, finding.Warning).
				ErrorUnless("a proxy forwards the connections to the loopback address").
				Because("Connections from other hosts will be refused unless a proxy forwards them.").
				Advise("Use %s://:%d in listeners.", l.Name, l.Port)

		case hasOwnNetwork(n) && isForeignIP:
			r.Report(n, config.ListenersKey, "listener %s cannot bind to %s, which is not an address of the container",
				l.Name, l.Host).
				PointAt(listenerEntry(l.Name)).
				Because("Kafka will exit with \"Cannot assign requested address\".").
				Advise("Use %s://:%d in listeners, and put the IP address in advertised.listeners.", l.Name, l.Port)

		case hasOwnNetwork(n) && config.IsLoopback(l.Host) && isPublished:
			r.Report(n, config.ListenersKey, "port %d is published, but listener %s binds to %s inside the container",
				l.Port, l.Name, l.Host).
				PointAt(listenerEntry(l.Name)).
				Warn().
				Because("Connections from outside the container will be refused.").
				Advise("Use %s://:%d in listeners.", l.Name, l.Port)
		}
	}
}

// reportForeignHostNames reports the listeners that bind to a name which is not their container's.
func reportForeignHostNames(n *model.Node, r *model.Rule) {
	var edits []model.AddressEdit
	for _, l := range n.ValidListeners {
		route := resolveFrom(n, l.Host)
		isClusterIP := route.Service != nil && !route.Service.Headless && route.Pod == ""
		if model.IsNamed(l.Host) && !route.InOwnHostsFile && (route.WhyUnresolvable != "" || isClusterIP) {
			anyHost := config.HostPort{Port: l.Port}
			edits = append(edits, model.AddressEdit{Entry: listenerEntry(l.Name), From: l.HostPort, To: anyHost})
		}
	}
	if len(edits) == 0 {
		return
	}

	first := edits[0]
	route := resolveFrom(n, first.From.Host)
	r.Report(n, config.ListenersKey, "a listener binds to %s, which is not a name of the container", first.From.Host).
		AddEvidence("%s", cmp.Or(route.WhyUnresolvable, "the name resolves to the cluster IP of a Service")).
		PointAt(first.Entry).
		SeverityIf(!route.IsCertain, finding.Warning).
		Because("Kafka will exit with \"Unresolved address\" or \"Cannot assign requested address\".").
		Advise("%s", adviseAddresses(n, config.ListenersKey, edits...))
}

// reportRefusedLoopback reports a broker that connects to itself on a loopback address, although the
// listener binds only to the container's name. With several voters or brokers, the loopback address
// itself is the fault, which other rules report.
func reportRefusedLoopback(c *model.Cluster, n *model.Node, r *model.Rule) {
	if !hasOwnNetwork(n) || !n.Broker {
		return
	}

	var edits []model.AddressEdit
	var failsToStart bool
	for _, l := range n.ValidListeners {
		isOnlyVoter := l.Name == n.ControllerName() && len(n.ValidVoters) == 1
		isOnlyBroker := l.Name == n.InterBroker && len(c.Brokers) == 1
		remote := remoteAddress(n, l.Name)
		usesLoopback := (isOnlyVoter || isOnlyBroker) && config.IsLoopback(remote.Host) && remote.Port == l.Port
		if usesLoopback && model.IsNamed(l.Host) && follow(resolveFrom(n, l.Host), l.Port, n).node != nil {
			anyHost := config.HostPort{Port: l.Port}
			edits = append(edits, model.AddressEdit{Entry: listenerEntry(l.Name), From: l.HostPort, To: anyHost})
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
	r.Report(n, config.ListenersKey, "a listener binds only to %s, but the node connects to it on localhost",
		edits[0].From).
		PointAt(edits[0].Entry).
		SeverityIf(!failsToStart || n.Source.Container.Network.HasSidecar, finding.Warning).
		Because(why).
		Advise("%s", adviseAddresses(n, config.ListenersKey, edits...))
}

// hasOwnNetwork reports whether the node runs in a container with its own network interfaces.
func hasOwnNetwork(n *model.Node) bool {
	return n.Source.Deployment != nil && !n.Source.Container.Network.Host
}

// hasRemoteVoters reports whether other voters cannot reach the node's controller port through
// the loopback interface. That is the case if the node has its own network, or if another
// voter uses the same port and must therefore be on another machine.
func hasRemoteVoters(n *model.Node, port int) bool {
	usesSamePort := func(v config.Voter) bool { return v.ID != n.ID && v.Port == port }
	return hasOwnNetwork(n) || slices.ContainsFunc(n.ValidVoters, usesSamePort)
}

// remoteAddress returns the address that others use for a listener, from the voter list or
// advertised.listeners. It returns the zero value if neither has one.
func remoteAddress(n *model.Node, listener string) config.HostPort {
	if voter, isVoter := n.Voter(n.ID); isVoter && n.IsControllerName(listener) {
		return voter.HostPort
	}

	if e, ok := model.FindEndpoint(n.ValidAdvertised, listener); ok && n.HasAdvertised {
		return e.HostPort
	}
	return config.HostPort{}
}

// machineOf returns a name for the machine on which a listener of n runs. It returns "" if
// the bind address does not identify the machine, and for a container, which has its own
// ports and directories.
func machineOf(c *model.Cluster, n *model.Node, e config.Endpoint) string {
	switch {
	case n.Source.Deployment != nil:
		return ""
	case c.IsLocal:
		return "this machine"
	case model.IsNamed(e.Host):
		return e.Host
	}
	return ""
}

// PortConflict reports two nodes that listen on the same port of one host.
var PortConflict = &model.Rule{Rule: failure("port-conflict"), CheckCluster: checkPortConflict}

// checkPortConflict reports nodes that listen on the same port of the same machine.
func checkPortConflict(c *model.Cluster, r *model.Rule) {
	type binding struct {
		owner *model.Node
		host  string
	}
	bindings := map[config.HostPort][]binding{} // by machine and port
	for _, n := range c.Nodes {
		reportSharedHostPorts(n, r)
		if !n.ServesClients() && !n.IsSet(config.ListenersKey) {
			continue // a controller without listeners fails before it opens the default port
		}
		for _, e := range n.ValidListeners {
			address := config.HostPort{Host: machineOf(c, n, e), Port: e.Port}
			if address.Host == "" || !config.IsPort(e.Port) {
				continue
			}

			for _, other := range bindings[address] {
				if other.owner != n && bindAddressesOverlap(e.Host, other.host) {
					host := cmp.Or(extraLoopback(e.Host), address.Host)
					r.Report(n, config.ListenersKey, "port %d on %s is also used by %s",
						e.Port, host, other.owner.Source.Path).
						PointAt(listenerEntry(e.Name)).
						CompareWith(other.owner, config.ListenersKey, "the other node that listens on this port")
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
	if model.IsIP(host) && config.IsLoopback(host) && host != "127.0.0.1" {
		return host
	}
	return ""
}
