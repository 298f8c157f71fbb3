package validate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file checks that an advertised address leads back to its listener. A proxy or a DNS record
// outside of the files could make any address work, so all findings are warnings.

var (
	advertisedHasNoListener    = &Rule{Rule: warning("advertised-address-has-no-listener"), cluster: reportMismatches}
	advertisedPortNotPublished = &Rule{Rule: warning("advertised-port-not-published"), cluster: checkPublishedPorts}
)

const (
	usualBrokerPort     = 9092
	usualControllerPort = 9093

	randomHostPort = 0 // the container runtime picks the port

	// The default range for the node ports of Kubernetes.
	firstNodePort = 30000
	lastNodePort  = 32767
)

// advertisedServers returns the listeners whose entries in advertised.listeners are used for connections.
func (n *node) advertisedServers() []*server {
	var servers []*server
	for _, l := range n.listeners {
		s := n.server(l.Name, l.Name)
		isUsed := n.servesClients()
		if n.isControllerName(l.Name) {
			isUsed = !n.IsSet(votersKey) && isNamed(s.advertised.Host)
		}

		// Nothing outside of the container reaches a loopback address; see listener-unreachable.
		isReachable := isPort(l.Port) && !isLoopback(l.Host)
		if n.hasAdvertised && isUsed && isReachable && isPort(s.advertised.Port) {
			servers = append(servers, s)
		}
	}
	return servers
}

// followAdvertised follows the advertised address from everywhere that it is used. It returns the zero
// mismatch if the address may work. visits are the connections of clients to the node.
func (s *server) followAdvertised(visits []visit) mismatch {
	n := s.node
	users := s.users(visits)
	if m := s.compareWithPublishedPeers(); m.rule != nil && len(users) == 0 {
		return m
	}
	if config.IsWildcard(s.advertised.Host) {
		return mismatch{} // see advertised-unroutable
	}

	if s.isAdvertisedOnMachine(len(users) > 0) {
		return s.followFromMachine()
	}
	if isLoopback(s.advertised.Host) {
		return mismatch{} // meant for kubectl port-forward or for tools in the pod
	}

	for _, from := range append(users, n.site()) {
		route := from.Resolve(s.advertised.Host)

		// A pod's own name may also be that of a Service, which other pods reach on other ports.
		isOnlyOwnView := route.InOwnHostsFile && route.Service == nil && route.WhyUnresolvable == ""
		if isOnlyOwnView {
			continue
		}
		if m := s.followRoute(from, route, visits); m.rule != nil {
			return m
		}
	}
	return mismatch{}
}

// users returns the sites of the listener's clients, and that of one peer if the nodes use the listener.
func (s *server) users(visits []visit) []manifest.Site {
	var sites []manifest.Site
	for _, v := range visits {
		if v.listener == s.listener {
			sites = append(sites, v.client.Site)
		}
	}

	n := s.node
	peer, hasPeer := sliceutil.Find(n.peers, func(peer *node) bool {
		return peer != n && peer.servesClients() && peer.site() != nil && peer.src.Deployment == n.src.Deployment
	})
	if hasPeer && (s.listener == n.interBroker || n.isControllerName(s.listener)) {
		sites = append(sites, peer.site())
	}
	return sites
}

// exampleHost matches the names that examples give to a broker's container.
var exampleHost = text.LazyRegexp(`^(kafka|broker|kafka-broker)[-_]?\d*$`)

// isAdvertisedOnMachine reports whether the advertised host probably stands for the Docker host or a
// Kubernetes node. hasUsers is true if other containers use the listener.
func (s *server) isAdvertisedOnMachine(hasUsers bool) bool {
	n := s.node
	host := s.advertised.Host
	route := n.resolve(host)
	if n.src.Container.InPod {
		isNodePort := firstNodePort <= s.advertised.Port && s.advertised.Port <= lastNodePort
		isMachineIP := isIP(host) && !isLoopback(host)
		return isMachineIP || isNodePort && route.Service == nil && !route.IsCertain
	}

	network := n.src.Container.Network
	published := follow(manifest.Route{ToMachine: true}, s.advertised.Port, n)
	mayBePublished := published.node != nil || network.HasUnknownPorts || network.Proxied[s.advertised.Port]
	switch {
	case isLoopback(host) || route.ToMachine:
		return true
	case route.WhyUnresolvable != "":
		isMeantAsContainer := n.isMisspelledAs(host, n.site()) || exampleHost().MatchString(host)
		return mayBePublished && (!isMeantAsContainer || !hasUsers && s.listener != n.interBroker)
	case follow(route, s.advertised.Port, n.peers...).node != nil:
		// The hosts file of the machine may repeat the name of a container.
		return !hasUsers && (published.listener == s.listener || published.node == nil && mayBePublished)
	default:
		return mayBePublished || isIP(host)
	}
}

// followRoute checks the route that the advertised host has at one site.
func (s *server) followRoute(from manifest.Site, route manifest.Route, visits []visit) mismatch {
	reached := follow(route, s.advertised.Port, s.node)
	if reached.listener == s.listener && !needsHeadlessService(route) {
		return mismatch{}
	}

	m := mismatch{rule: advertisedHasNoListener, at: &s.end, key: advertisedKey}
	m.message = fmt.Sprintf("the advertised address of listener %s does not lead to that listener", s.listener)
	if correct, ok := s.addressFrom(from, s.advertised); ok {
		m.edit = s.advertise(correct)
	}

	service := route.Service
	if service != nil {
		m.related = relatedService(service)
	}
	switch {
	case s.node.sharesFaultWithVoters(route):
		return mismatch{}
	case route.WhyUnresolvable != "":
		m.message = fmt.Sprintf("listener %s advertises a host that other containers cannot resolve", s.listener)
		m.evidence = route.WhyUnresolvable
		m.fix = route.Fix
	case service != nil && service.MayBePatched:
		return mismatch{}
	case reached.node == nil:
		if other := follow(route, s.advertised.Port, s.node.peers...).node; other != nil {
			m.evidence = "the host belongs to " + other.src.Container.Name
		} else if service != nil && service.SelectsNothing() {
			m.blameSelector(service)
		} else {
			return mismatch{} // the host may be a proxy
		}
	case needsHeadlessService(route):
		m.evidence = "Kubernetes guarantees DNS names for pods only under a headless Service"
		m.fix = fmt.Sprintf("Set clusterIP: None in Service %s."+recreateService, service.Name)
		m.edit = addressEdit{}
	case reached.isUnclear():
		return mismatch{}
	case reached.port == s.advertised.Port:
		return s.portMismatch(s.expectedPorts(route, visits))
	case service != nil:
		m.related = relatedPort(service, s.advertised.Port)
		m.evidence = describeServicePort(service, s.advertised.Port, reached)
		m.fix = fmt.Sprintf("In Service %s, define port %d with targetPort: %d.",
			service.Name, s.advertised.Port, s.bound.Port)
		if m.edit.to.Host != s.advertised.Host {
			m.edit = addressEdit{} // clients bootstrap through this Service, too
		}
	}

	m.evidence = fmt.Sprintf("%s: %s", s.advertised, m.evidence)
	return m
}

// sharesFaultWithVoters reports whether the Service of a route has a fault that is reported for a voter.
func (n *node) sharesFaultWithVoters(route manifest.Route) bool {
	return slices.ContainsFunc(n.voters, func(v config.Voter) bool {
		other := n.resolve(v.Host)
		switch {
		case other.InOwnHostsFile:
			return false
		case route.Service == nil || other.Service == nil:
			return route.MissingService != "" && route.MissingService == other.MissingService
		case route.Service.Place != other.Service.Place:
			return false
		default:
			return needsHeadlessService(route) && needsHeadlessService(other) || route.Service.SelectsNothing()
		}
	})
}

// needsHeadlessService reports whether a route names a pod under a Service that has a cluster IP.
func needsHeadlessService(route manifest.Route) bool {
	return route.Pod != "" && route.Service != nil && !route.Service.Headless && !route.InOwnHostsFile
}

// describeServicePort explains where a Service sends the connections to a port.
func describeServicePort(service *manifest.Service, port int, reached arrival) string {
	switch {
	case !slices.Contains(service.Ports, port):
		return fmt.Sprintf("Service %s does not expose port %d", service.Name, port)
	case reached.port == manifest.ClosedPort:
		return fmt.Sprintf("the targetPort in Service %s is not the name of a container port", service.Name)
	default:
		return fmt.Sprintf("Service %s forwards port %d to container port %d", service.Name, port, reached.port)
	}
}

// expectedPorts returns the ports on which peers, clients, Services and mappings expect the node to listen.
func (s *server) expectedPorts(route manifest.Route, visits []visit) []int {
	ports := slices.Clone(s.node.src.Container.Network.Published)
	for _, v := range visits {
		ports = append(ports, v.port)
	}
	if route.Service != nil {
		ports = append(ports, route.Service.Ports...)
	}
	for _, peer := range s.node.peers {
		bound, _ := findEndpoint(peer.listeners, s.listener)
		if advertised, _ := findEndpoint(peer.advertised, s.listener); advertised.Port == bound.Port {
			ports = append(ports, bound.Port)
		}
	}
	return ports
}

// portMismatch describes a listener that binds to one port and advertises another, although nothing
// forwards the port. It blames the key whose port is not among the expected ones.
func (s *server) portMismatch(expected []int) mismatch {
	m := mismatch{rule: listenerAddressMismatch, at: &s.end, key: advertisedKey}
	m.message = fmt.Sprintf("listener %s binds to port %d, but advertises port %d",
		s.listener, s.bound.Port, s.advertised.Port)
	m.evidence = fmt.Sprintf("connections go to %s", s.advertised)
	m.edit = s.advertise(config.HostPort{Host: s.advertised.Host, Port: s.bound.Port})

	isIntended := slices.Contains(expected, s.advertised.Port) || s.advertised.Port == usualBrokerPort
	isInUse := slices.Contains(expected, s.bound.Port) || s.isProbed()
	if isIntended && !isInUse && s.node.listenerAt(s.advertised.Port) == "" {
		m.key = listenersKey
		m.edit = s.bindTo(s.advertised.Port)
	}
	return m
}

// worksFromMachine reports whether a client that connects to the advertised port on the machine
// arrives at a listener that advertises the same host.
func (s *server) worksFromMachine() bool {
	reached := follow(manifest.Route{ToMachine: true}, s.advertised.Port, s.node)
	next, _ := findEndpoint(s.node.advertised, reached.listener)
	isSameHost := next.Host == s.advertised.Host || isLoopback(next.Host) && isLoopback(s.advertised.Host)

	// A port that another container publishes may be a proxy for this node.
	mayBeProxied := s.node.src.Container.Network.Proxied[s.advertised.Port]
	return isSameHost || mayBeProxied || reached.node != nil && reached.isUnclear()
}

// followFromMachine checks an address that leads through a published port.
func (s *server) followFromMachine() mismatch {
	n := s.node
	mappings, isComplete := n.site().Published()
	if !isComplete || s.worksFromMachine() {
		return mismatch{}
	}

	m := mismatch{rule: advertisedPortNotPublished, at: &s.end, key: advertisedKey}
	leadsToListener := func(mapping manifest.PortMapping) bool { return mapping.Container == s.bound.Port }
	if mapping, found := sliceutil.Find(mappings, leadsToListener); found {
		return s.describeWrongHostPort(m, mapping)
	}

	// A listener that is not published may be meant for tools inside the container. It is reported
	// only if a peer publishes it, if its advertised port leads elsewhere and no listener works
	// from the machine, or if the published ports miss every listener.
	hasWorkingListener := slices.ContainsFunc(n.advertisedServers(), func(other *server) bool {
		isContainerName := slices.Contains(n.src.Container.Network.Names, other.advertised.Host)
		return !isContainerName && other.worksFromMachine()
	})
	mapping, found := sliceutil.Find(mappings, func(m manifest.PortMapping) bool { return m.Host == s.advertised.Port })
	switch {
	case found && !hasWorkingListener:
		m.fix = s.adviseMapping(mapping)
		isExpected := slices.Contains(n.src.Container.ProbedPorts, mapping.Container)
		if isExpected && !s.isProbed() && n.listenerAt(mapping.Container) == "" {
			m.fix = n.adviseAddresses(listenersKey, s.bindTo(mapping.Container)) // the health check needs that port
		}
		m.related.Place = mapping.Place
		m.related.Message = fmt.Sprintf("host port %d is forwarded to container port %d instead",
			mapping.Host, mapping.Container)
	case !n.src.Container.InPod && (s.isPublishedByPeer() || s.isMissedBy(mappings)):
		m.evidence = "none of the published ports leads to a listener"
		if s.isPublishedByPeer() {
			m.evidence = "another broker publishes this listener, and clients need to reach every broker"
		}
		m.fix = fmt.Sprintf("Add the port mapping %d:%d to %s.", s.advertised.Port, s.bound.Port, n.src.Container.Name)
		if s.isHostPortTaken() {
			m.fix = s.adviseFreeHostPort()
		}
	default:
		return mismatch{}
	}

	m.message = fmt.Sprintf("listener %s advertises %s, but its container port %d is not published",
		s.listener, s.advertised, s.bound.Port)
	return m
}

// describeWrongHostPort completes m for a listener that is published on a port other than the advertised one.
func (s *server) describeWrongHostPort(m mismatch, mapping manifest.PortMapping) mismatch {
	n := s.node
	if _, _, isShared := n.src.Container.Network.Rival(mapping); isShared {
		return mismatch{} // see port-conflict
	}

	// The broker, its health check and the tools in its container connect to the advertised port, too.
	worksInside := isLoopback(s.advertised.Host) && s.advertised.Port == s.bound.Port
	edit := s.advertise(config.HostPort{Host: s.advertised.Host, Port: mapping.Host})

	m.fix = s.adviseMapping(mapping)
	published := fmt.Sprint("port ", mapping.Host)
	switch {
	case mapping.Host == randomHostPort:
		published = "a random port"
	case n.src.Container.InPod && len(n.peers) > 1:
		// The replicas share one value, so the Service is easier to correct.
	case worksInside && !s.isHostPortTaken():
		// Correcting the mapping keeps those connections working.
		m.fix += fmt.Sprintf(" Clients on the host must then use port %d, as in advertised.listeners.",
			s.advertised.Port)
	case worksInside && (s.isProbed() || s.listener == n.interBroker) && n.listenerAt(mapping.Host) == "":
		m.fix = fmt.Sprintf("%s\n%s\nReplace the port mapping with %s.\n"+
			"Replace port %d with %d in any health check or client that connects to this container.",
			n.adviseAddresses(listenersKey, s.bindTo(mapping.Host)), n.adviseAddresses(advertisedKey, edit),
			mapping.WithPorts(mapping.Host, mapping.Host), s.bound.Port, mapping.Host)
	default:
		m.edit = edit
	}

	m.message = fmt.Sprintf("listener %s advertises %s, but is published on %s of the host",
		s.listener, s.advertised, published)
	m.related = finding.Related{Place: mapping.Place, Message: "the port is published here"}
	return m
}
