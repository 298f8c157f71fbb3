package validate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file checks the addresses with which other containers in the files connect to the brokers.

var (
	clientsSentToLocalhost = &Rule{Rule: warning("clients-sent-to-localhost"), cluster: reportMismatches}
	clientHasNoBroker      = &Rule{Rule: warning("client-address-has-no-broker"), cluster: reportMismatches}
)

// A visit is the first connection of a client to one of its addresses.
type visit struct {
	client  *manifest.Client
	address manifest.ClientAddress
	arrival
}

// clientsOf returns the distinct clients that may refer to nodes.
func clientsOf(nodes []*node) []*manifest.Client {
	var clients []*manifest.Client
	seen := map[*manifest.Client]bool{}
	for _, n := range nodes {
		for _, client := range n.site().Clients() {
			if !seen[client] {
				seen[client] = true
				clients = append(clients, client)
			}
		}
	}
	return clients
}

func visitsOf(client *manifest.Client, nodes []*node) []visit {
	return sliceutil.Map(client.Addresses, func(address manifest.ClientAddress) visit {
		return visit{client: client, address: address, arrival: follow(address.Route, address.Port, nodes...)}
	})
}

func visitsByNode(clients []*manifest.Client, nodes []*node) map[*node][]visit {
	visits := map[*node][]visit{}
	for _, client := range clients {
		for _, v := range visitsOf(client, nodes) {
			visits[v.node] = append(visits[v.node], v)
		}
	}
	return visits
}

// followClient returns a mismatch for each address of a client that does not work.
func followClient(client *manifest.Client, nodes []*node) []mismatch {
	visits := visitsOf(client, nodes)
	unlisted := sliceutil.Filter(nodes, func(n *node) bool {
		return n.servesClients() && !slices.ContainsFunc(visits, func(v visit) bool { return v.node == n })
	})

	var mismatches []mismatch
	for _, v := range visits {
		var m mismatch
		switch {
		case v.listener != "" && !v.node.isControllerName(v.listener):
			m = v.checkRedirection()
		case !client.IsBootstrap:
			// The address may be that of a metrics endpoint or of another service.
		case v.node != nil:
			m = v.checkPort()
		default:
			if i := slices.IndexFunc(unlisted, v.isMeantFor); i >= 0 {
				m = v.describeWrongHost(unlisted[i])
				unlisted = slices.Delete(unlisted, i, i+1)
			}
		}
		if m.rule != nil {
			mismatches = append(mismatches, m)
		}
	}
	return mismatches
}

// isBrokersFault reports whether the client uses an advertised port that the node fails to serve.
func (v visit) isBrokersFault() bool {
	return slices.ContainsFunc(v.node.advertisedServers(), func(s *server) bool {
		if s.advertised.Port != v.address.Port {
			return false
		}
		m := s.followAdvertised([]visit{v})
		return m.key == listenersKey || m.rule == advertisedHasNoListener && m.edit.entry == nil
	})
}

// mismatch returns a fault of the client's setting, with the broker's address for containers as its
// correction. The listener must have the given protocol, unless that is empty.
func (v visit) mismatch(broker *node, protocol string) mismatch {
	m := mismatch{rule: clientHasNoBroker, at: &end{node: broker}, client: v.client}
	m.key = cmp.Or(strings.ReplaceAll(v.client.Variable, ".", "_"), "command") // never the name of a property
	m.message = fmt.Sprintf("%s cannot reach a broker at its bootstrap address", v.client.Name)
	m.other = reference{broker, broker.advertisedBy, "the broker's addresses are set here"}

	var candidates []*server
	for _, l := range broker.brokerEndpoints(broker.listeners) {
		s := broker.server(l.Name, l.Name)
		isForContainers := !isLoopback(s.advertised.Host) && !isLoopback(l.Host) && !s.isHidden
		if isForContainers && (protocol == "" || s.protocol == protocol) {
			candidates = append(candidates, s)
		}
	}

	// Prefer a listener that is known to work, and then the one whose port the client has.
	rank := func(s *server) []int {
		works := follow(v.client.Site.Resolve(s.advertised.Host), s.advertised.Port, broker).listener == s.listener
		return []int{countTrue(works), countTrue(s.acceptsPort(v.address.Port)), countTrue(s.protocol == "PLAINTEXT")}
	}
	slices.SortStableFunc(candidates, func(a, b *server) int { return slices.Compare(rank(b), rank(a)) })
	for _, s := range candidates {
		if correct, ok := s.findAddress(v.client.Site, v.address.HostPort, nil); ok {
			m.edit = addressEdit{entry: addressEntry(v.address.String()), from: v.address.HostPort, to: correct}
			break
		}
	}
	return m
}

// isOwnLoopback reports whether host leads the client back to its own container.
func (v visit) isOwnLoopback(host string) bool {
	_, isOwn := v.client.Site.Receives(v.client.Site.Resolve(host), v.address.Port)
	return isOwn && isLoopback(host)
}

// checkRedirection reports a listener that accepts the client, and then sends it to localhost or nowhere.
func (v visit) checkRedirection() mismatch {
	s := v.node.server(v.listener, v.listener)
	if s.isHidden && v.node.verdict.Refusal == nil {
		m := v.mismatch(v.node, s.protocol)
		m.message = fmt.Sprintf("%s uses listener %s, which is not advertised", v.client.Name, s.listener)
		m.evidence = fmt.Sprintf("%s connects to %s", v.client.Name, v.address)
		m.why = "The client will connect, but will not receive this broker's address for producing and consuming."
		m.fix = fmt.Sprintf("Add %s://HOST:%d to %s, where HOST is the name by which the client reaches this broker.",
			s.listener, v.address.Port, advertisedKey)
		return m
	}
	if !v.isOwnLoopback(s.advertised.Host) {
		return mismatch{}
	}

	// Changing the listener would break the clients on the host, so prefer another listener.
	m := v.mismatch(v.node, s.protocol)
	m.rule = clientsSentToLocalhost
	m.message = fmt.Sprintf("%s uses listener %s, which advertises %s", v.client.Name, s.listener, s.advertised)
	m.evidence = fmt.Sprintf("%s connects to %s", v.client.Name, v.address)
	swap := s.adviseSwappedHosts()
	if m.edit.entry != nil && swap == "" {
		return m
	}

	m = mismatch{rule: clientsSentToLocalhost, at: &s.end, key: s.advertisedKey, evidence: m.evidence}
	m.message = fmt.Sprintf("listener %s advertises %s, which other containers cannot reach", s.listener, s.advertised)
	m.related = finding.Related{Place: v.client.Place, Message: "a client that uses this listener"}
	service := v.address.Route.Service
	switch {
	case swap != "":
		m.why = "The advertised hosts of two listeners appear to be swapped. " +
			"Clients in other containers will bootstrap and then connect to their own container."
		m.fix = swap
	case v.node.src.Container.InPod && len(v.node.peers) > 1 && !s.servesMachine():
		m.fix = "In advertised.listeners, use the name of each pod under the headless Service."
	case s.servesMachine():
		// If another fix sets advertised.listeners, a second value would undo it.
		steps, address := s.adviseNewListener(v.client.Site, v.address.Host)
		if steps != "" && len(v.node.peers) == 1 && s.followFromMachine().edit.entry == nil {
			m.fix = fmt.Sprintf("%s\nConnect %s and any other containers to %s.", steps, v.client.Name, address)
		}
	case s.isProbed() && service != nil && !service.PublishesNotReady:
		m.fix = fmt.Sprintf("%s\nIf a probe runs a Kafka tool, set publishNotReadyAddresses: true in Service %s.",
			v.node.adviseAddresses(m.key, s.advertise(v.address.HostPort)), service.Name)
	default:
		m.edit = s.advertise(v.address.HostPort)
	}
	return m
}

// checkPort reports an address that leads to a node, but to none of its listeners for clients.
func (v visit) checkPort() mismatch {
	service := v.address.Route.Service
	if v.isUnclear() || service != nil && service.MayBePatched || v.isBrokersFault() {
		return mismatch{}
	}

	broker := v.node
	if !broker.servesClients() {
		peer, _ := sliceutil.Find(broker.peers, func(n *node) bool { return n.servesClients() && n.site() != nil })
		broker = cmp.Or(peer, broker)
	}

	m := v.mismatch(broker, "")
	reason := fmt.Sprintf("%s has no listener on port %d", v.node.src.Container.Name, v.port)
	if v.listener != "" {
		reason = fmt.Sprintf("listener %s is a controller listener, which does not serve clients", v.listener)
	} else if service != nil && v.port != v.address.Port {
		reason = describeServicePort(service, v.address.Port, v.arrival)
		m.related = relatedPort(service, v.address.Port)
		if slices.Contains(service.Ports, v.address.Port) && m.edit.to.Host != v.address.Host {
			m.fix = fmt.Sprintf("In Service %s, use the port of a broker listener as the targetPort of port %d.",
				service.Name, v.address.Port)
			m.edit = addressEdit{}
		}
	}
	m.evidence = fmt.Sprintf("%s: %s", v.address, reason)
	return m
}

// isMeantFor reports whether an address that leads to no node is probably a wrong address of the broker.
func (v visit) isMeantFor(broker *node) bool {
	hasPort := func(e config.Endpoint) bool { return e.Port == v.address.Port }
	if !slices.ContainsFunc(broker.listeners, hasPort) && !slices.ContainsFunc(broker.advertised, hasPort) {
		return false
	}

	route := v.address.Route
	switch {
	case v.isOwnLoopback(v.address.Host):
		return !v.client.MayBeUnused // programs on the host may read the same file
	case route.Service != nil:
		isReported := slices.ContainsFunc(broker.advertised, func(e config.Endpoint) bool {
			service := broker.resolve(e.Host).Service
			return service != nil && service.Place == route.Service.Place
		})
		return !isReported && !broker.sharesFaultWithVoters(route) && route.Service.SelectsNothing()
	case route.WhyUnresolvable == "":
		return false
	case route.IsOutOfScope && !broker.src.Container.InPod:
		return !v.client.MayBeUnused // a service that does not use Kafka may read the same file
	case route.IsCertain || route.IsOutOfScope || broker.isMisspelledAs(v.address.Host, v.client.Site):
		return true
	default:
		// The name of the workload, with or without a suffix, is a common guess for that of its Service.
		name := broker.src.Container.Workload.Name
		host := trimNamespace(v.address.Host, broker.src.Container.Workload.Namespace)
		suffix, hasName := strings.CutPrefix(host, name)
		hasServices := len(broker.site().HostsFrom(v.client.Site, "")) > 0
		isGuess := name != "" && hasName && !strings.Contains(suffix, ".") && !strings.HasSuffix(suffix, "-bootstrap")
		return hasServices && (isGuess || manifest.Resembles(host, name))
	}
}

// trimNamespace returns SERVICE for SERVICE.NAMESPACE[.svc[.DOMAIN]]. It returns other hosts unchanged.
func trimNamespace(host, namespace string) string {
	service, domain, _ := strings.Cut(host, ".")
	namespace = cmp.Or(namespace, manifest.OwnNamespace)
	if domain == namespace || strings.HasPrefix(domain+".", namespace+".svc.") {
		return service
	}
	return host
}

// describeWrongHost describes an address whose host does not lead to the broker for which it is meant.
func (v visit) describeWrongHost(broker *node) mismatch {
	m := v.mismatch(broker, "")
	if service := v.address.Route.Service; service != nil {
		m.blameSelector(service)
		return m
	}

	m.evidence = fmt.Sprintf("%s: %s", v.address,
		cmp.Or(v.address.Route.WhyUnresolvable, "in a container, a loopback address is the container itself"))
	if v.address.Route.IsOutOfScope && !broker.src.Container.InPod {
		m.fix = fmt.Sprintf("Add %s to a network of %s.", v.client.Name, broker.src.Container.Name)
	}
	return m
}
