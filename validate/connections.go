package validate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file has the model of a cluster's connections, and derives it from configurations.
// connections_metadata.go derives the same model from the metadata.

// A topology has both ends of every connection between the nodes of a cluster. In its ends,
// an empty value is unknown, and is not compared.
type topology struct {
	servers []*server // in the order of the nodes
	clients []*client

	contacts   []config.HostPort // the distinct addresses in all voter and bootstrap server lists
	hostOwners map[string]*node  // see [hostOwners]
	neighbours map[string]*node  // see [cluster]

	isPartial        bool // the cluster may have further nodes
	hasSeveralNodes  bool // the cluster has, or may have, more than one node
	isLocal          bool // all nodes share one machine
	hasRemoteBrokers bool // followers cannot reach a leader on a loopback address
	hasRemoteClients bool // neither can applications
}

// quorumChannel names the connections to the controllers. It is not a listener's name, because
// the nodes of a static quorum need not agree on one. If the controllers have further listeners,
// the channel of each is quorumChannel followed by the listener's name.
const quorumChannel = "(quorum)"

// An end is one side of a connection.
type end struct {
	node     *node // nil if the end comes from the metadata
	id       int32
	channel  string // see quorumChannel; else the name of a broker listener, or empty if no node uses the listener
	listener string

	protocol     string
	protocolKey  string
	mechanismKey string
}

// A client is a node that connects to the controllers, or a follower that connects to leaders.
type client struct {
	end
	mechanism string
	voters    []config.Voter // the client's routes to the controllers of a static quorum
}

// A server is a listener of a node.
type server struct {
	end
	bound         config.HostPort
	advertised    config.HostPort
	advertisedKey string
	listed        config.HostPort // the node's own entry in a static voter list
	mechanisms    []string

	isHidden    bool // the listener is known not to be advertised
	isStatic    bool // the node is a controller of a static quorum
	isForwarded bool // a container platform may forward the advertised port to the bound one
}

// A channel is a set of connections: each of its clients connects to each of its servers. Comparing
// the two sets instead of every pair keeps the time linear in the number of nodes.
type channel struct {
	name    string
	servers []*server
	clients []*client // empty if only applications use the listener
}

func (ch channel) isQuorum() bool { return strings.HasPrefix(ch.name, quorumChannel) }

func (ch channel) isInternal() bool { return ch.isQuorum() || len(ch.clients) > 0 }

// channels groups the ends by the connections that they take part in.
func (t *topology) channels() []channel {
	var channels []channel
	for _, servers := range sliceutil.GroupBy(t.servers, func(s *server) string { return s.channel }) {
		ch := channel{name: servers[0].channel, servers: servers}
		ch.clients = sliceutil.Filter(t.clients, func(c *client) bool { return c.channel == ch.name })
		isSpare := ch.isQuorum() && ch.name != quorumChannel && len(ch.clients) == 0
		if ch.name != "" && !isSpare {
			channels = append(channels, ch)
		}
	}
	return channels
}

// topology derives the connections from the configurations.
func (c *cluster) topology() *topology {
	hasSeveralNodes := len(c.nodes) > 1 || c.partial
	isDistributed := c.hasNamedHost && hasSeveralNodes
	t := &topology{
		hostOwners:       hostOwners(c.nodes),
		neighbours:       c.neighbours,
		isPartial:        c.partial,
		hasSeveralNodes:  hasSeveralNodes,
		isLocal:          c.isLocal,
		hasRemoteBrokers: isDistributed,
		hasRemoteClients: isDistributed && c.profile == Production,
	}

	var usualListener string
	if n := majorityNode(c.controllers, (*node).controllerName, nil); n != nil {
		usualListener = n.controllerName()
	}
	for _, n := range c.nodes {
		t.servers = append(t.servers, n.servers(usualListener)...)
	}

	quorumServers := sliceutil.Filter(t.servers, (*server).servesQuorum)
	for _, n := range c.nodes {
		t.clients = append(t.clients, n.clients(n.channelToQuorum(quorumServers))...)
		n.forEachQuorumAddress(func(_ string, address config.HostPort) {
			if !slices.Contains(t.contacts, address) {
				t.contacts = append(t.contacts, address)
			}
		})
	}
	return t
}

// end returns the node's side of the connections on a listener.
func (n *node) end(channel, listener string) end {
	e := end{node: n, id: n.id, channel: channel, listener: listener, protocol: n.protocol(listener)}
	e.protocolKey = n.firstSetKey(protocolsKey, listenersKey)
	if e.servesQuorum() {
		e.protocolKey = n.firstSetKey(protocolsKey, controllerKey)
	}
	return e
}

func (e *end) servesQuorum() bool { return strings.HasPrefix(e.channel, quorumChannel) }

// acceptsPort reports whether the server binds or advertises port.
func (s *server) acceptsPort(port int) bool {
	return isPort(port) && (port == s.bound.Port || port == s.advertised.Port)
}

// channelToQuorum returns the channel of the controller listener to which the ports in the node's
// voters or bootstrap servers lead. If they lead to none or to several, it returns quorumChannel.
func (n *node) channelToQuorum(servers []*server) string {
	var reached []string
	n.forEachQuorumAddress(func(_ string, address config.HostPort) {
		for _, s := range servers {
			if s.acceptsPort(address.Port) {
				reached = append(reached, s.channel)
			}
		}
	})

	if reached = sortedSet(reached); len(reached) == 1 {
		return reached[0]
	}
	return quorumChannel
}

// clients returns the ends from which the node connects to other nodes.
func (n *node) clients(channelToQuorum string) []*client {
	toQuorum := &client{end: n.end(channelToQuorum, n.controllerName())}
	toQuorum.mechanism = n.valueTrait(controllerMechanismKey)
	toQuorum.mechanismKey = controllerMechanismKey
	if voterMap(n) != "" {
		toQuorum.voters = n.voters
	}
	if !n.servesClients() || n.interBroker == "" || n.isUnknown(interProtocolKey) {
		return []*client{toQuorum}
	}

	follower := &client{end: n.end(n.interBroker, n.interBroker)}
	follower.mechanismKey = brokerMechanismKey

	// A broker that does not enable its own mechanism is reported by sasl-mechanism-not-enabled.
	if n.enablesMechanism(n.interBroker, n.text(brokerMechanismKey)) {
		follower.mechanism = n.valueTrait(brokerMechanismKey)
	}

	// Without a listener name, Kafka uses security.inter.broker.protocol as both the name and
	// the protocol, and does not consult the protocol map.
	if !n.IsSet(interBrokerKey) && follower.protocol != "" && follower.protocol != n.interBroker {
		follower.protocol = n.interBroker
		follower.protocolKey = interProtocolKey
	}
	return []*client{toQuorum, follower}
}

// servers returns the ends on which the node accepts connections. usualListener is the listener
// that most controllers use.
func (n *node) servers(usualListener string) []*server {
	servers := n.quorumServers(usualListener)
	for _, e := range slices.Concat(n.advertised, n.listeners) {
		if slices.ContainsFunc(servers, func(s *server) bool { return strings.EqualFold(s.listener, e.Name) }) {
			continue
		}
		channel := e.Name
		if n.isControllerName(e.Name) || !n.servesClients() {
			channel = ""
		}
		servers = append(servers, n.server(channel, e.Name))
	}
	return servers
}

// quorumServers returns the listeners on which a controller serves voters and brokers. The one on
// quorumChannel is usualListener if the node has it, and otherwise the node's first.
func (n *node) quorumServers(usualListener string) []*server {
	if !n.controller {
		return nil
	}
	if !n.isControllerName(usualListener) {
		usualListener = n.controllerName()
	}

	var servers []*server
	for _, listener := range n.controllerNames {
		channel := quorumChannel
		if !strings.EqualFold(listener, usualListener) {
			channel += strings.ToUpper(listener)
		}

		s := n.server(channel, listener)
		key, endpoint, _ := n.controllerEndpointOf(listener) // a missing endpoint is unknown
		s.advertised = endpoint.HostPort
		s.advertisedKey = key
		s.isHidden = false // Kafka falls back to the bound address
		s.isStatic = len(n.voters) > 0 || n.isUnknown(votersKey)
		if voter, isVoter := n.voter(n.id); isVoter && n.hasID && listener == n.controllerName() {
			s.listed = voter.HostPort
		}
		servers = append(servers, s)
	}
	return servers
}

// server returns the end for one of the node's listeners.
func (n *node) server(channel, listener string) *server {
	bound, _ := findEndpoint(n.listeners, listener)
	advertised, isAdvertised := findEndpoint(n.advertised, listener)
	s := &server{
		end:           n.end(channel, listener),
		bound:         bound.HostPort,
		advertised:    advertised.HostPort,
		advertisedKey: n.advertisedBy,
		isHidden:      !isAdvertised && len(n.advertised) > 0,
	}

	key, enabled := n.listenerSetting(listener, mechanismsKey)
	s.mechanismKey = key
	if !config.HasReference(enabled) {
		s.mechanisms = java.List(cmp.Or(enabled, none), ",")
	}

	// Connections to a container's own name bypass the published ports. A loopback address is
	// left to advertised-port-not-published.
	network := n.src.Container.Network
	isMapped := slices.ContainsFunc(network.Mappings, func(m manifest.PortMapping) bool {
		return m.Host == advertised.Port && m.Container == bound.Port
	})
	mayBeMapped := isMapped || network.HasUnknownPorts || network.Proxied[advertised.Port]
	s.isForwarded = n.hasOwnNetwork() && !slices.Contains(network.Names, advertised.Host) &&
		(mayBeMapped || isLoopback(advertised.Host))
	return s
}
