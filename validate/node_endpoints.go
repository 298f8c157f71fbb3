package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// parseAddresses sets the quorum addresses and the listeners of the node.
func (n *node) parseAddresses() {
	if !n.isUnknown(votersKey) {
		for _, voter := range n.Voters {
			if address, ok := parseHostPort(voter.Text); ok {
				n.voters = append(n.voters, config.Voter{ID: voter.ID, HostPort: address})
			}
		}
	}

	if n.Release >= release.V3_9 { // earlier versions have no bootstrap servers (KIP-853)
		for _, entry := range n.list(bootstrapKey) {
			if address, ok := parseHostPort(entry); ok {
				n.bootstrap = append(n.bootstrap, address)
			}
		}
	}

	n.controllerNames = n.list(controllerKey)
	n.listeners = n.endpoints(listenersKey, n.Listeners)
	n.hasAdvertised = n.IsSet(advertisedKey)
	n.advertisedBy = n.firstSetKey(advertisedKey, listenersKey)
	n.advertised = n.endpoints(n.advertisedBy, n.Advertised)
	if !n.isUnknown(interBrokerKey) {
		n.interBroker = n.InterBrokerListenerName
	}
}

// endpoints returns a copy of parsed, the endpoints listed in key, with their protocols
// filled in and their hosts in canonical form. It returns nil if the value of key is unknown.
func (n *node) endpoints(key string, parsed []config.Endpoint) []config.Endpoint {
	if n.isUnknown(key) {
		return nil
	}

	endpoints := slices.Clone(parsed)
	for i, e := range parsed {
		endpoints[i].Protocol = n.protocol(e.Name)
		endpoints[i].Host = canonicalHost(e.Host)
	}
	return endpoints
}

// voter returns the voter with the given ID. As in Kafka, the last of several entries wins.
func (n *node) voter(id int32) (config.Voter, bool) {
	for _, v := range slices.Backward(n.voters) {
		if v.ID == id {
			return v, true
		}
	}
	return config.Voter{}, false
}

// protocol returns the security protocol of a listener, or "" if it is unmapped or unknown.
func (n *node) protocol(name string) string {
	if n.isUnknown(protocolsKey) {
		return ""
	}
	return n.ProtocolMap[strings.ToUpper(name)]
}

// usesSASL reports whether a listener authenticates its clients with SASL.
func (n *node) usesSASL(listener string) bool {
	return strings.HasPrefix(n.protocol(listener), "SASL_")
}

// isControllerName reports whether controller.listener.names contains name, ignoring case.
func (n *node) isControllerName(name string) bool {
	return slices.ContainsFunc(n.controllerNames, func(c string) bool { return strings.EqualFold(c, name) })
}

// controllerName returns the first of controller.listener.names, which the node uses to
// connect to controllers. It returns "" if the list is empty.
func (n *node) controllerName() string {
	if len(n.controllerNames) == 0 {
		return ""
	}
	return n.controllerNames[0]
}

// brokerEndpoints returns the endpoints that are not controller listeners.
func (n *node) brokerEndpoints(endpoints []config.Endpoint) []config.Endpoint {
	return sliceutil.Filter(endpoints, func(e config.Endpoint) bool { return !n.isControllerName(e.Name) })
}

// findEndpoint returns the endpoint of the named listener, ignoring case.
func findEndpoint(endpoints []config.Endpoint, name string) (config.Endpoint, bool) {
	return sliceutil.Find(endpoints, func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) })
}

// listenerSetting returns the effective key and value of a setting for one listener.
// listener.name.NAME.KEY takes precedence over KEY.
func (n *node) listenerSetting(listener, key string) (effectiveKey, value string) {
	prefixedKey := config.ListenerPrefix(listener) + key
	effectiveKey = n.firstSetKey(prefixedKey, key)

	if explicit, ok := n.ExplicitValue(effectiveKey); ok {
		return effectiveKey, explicit
	}
	return effectiveKey, n.text(effectiveKey)
}

// controllerEndpoint returns the address at which other nodes reach this controller, and
// the key that defines it. Before Kafka 3.9, that key is always listeners.
func (n *node) controllerEndpoint() (key string, endpoint config.Endpoint, ok bool) {
	return n.controllerEndpointOf(n.controllerName())
}

// controllerEndpointOf is like controllerEndpoint for any of the controller listeners.
func (n *node) controllerEndpointOf(listener string) (key string, endpoint config.Endpoint, ok bool) {
	if n.hasAdvertised && n.advertisesControllers() {
		if advertised, found := findEndpoint(n.advertised, listener); found {
			return advertisedKey, advertised, true
		}
	}

	endpoint, ok = findEndpoint(n.listeners, listener)
	return listenersKey, endpoint, ok
}

// hosts returns the hosts in the node's own listeners, except loopback and wildcard addresses.
func (n *node) hosts() []string {
	var hosts []string
	for _, e := range slices.Concat(n.listeners, n.advertised) {
		if isNamed(e.Host) {
			hosts = append(hosts, e.Host)
		}
	}
	return sortedSet(hosts)
}

// listsSeveralControllers reports whether the voters or the bootstrap servers have several
// entries. A node may list the same controller in both.
func (n *node) listsSeveralControllers() bool {
	return len(n.Voters) > 1 || len(n.BootstrapServers) > 1
}

// forEachQuorumAddress calls visit for each voter and bootstrap server, with the key that lists it.
func (n *node) forEachQuorumAddress(visit func(key string, address config.HostPort)) {
	for _, v := range n.voters {
		visit(votersKey, v.HostPort)
	}

	for _, server := range n.bootstrap {
		visit(bootstrapKey, server)
	}
}

// knownControllers returns the sorted addresses of the controllers that the node lists. A
// controller without a voter list includes its own addresses.
func (n *node) knownControllers() []string {
	var own []string
	_, listener, hasListener := n.controllerEndpoint()
	if hasListener && n.controller && len(n.voters) == 0 {
		for _, host := range n.hosts() {
			own = append(own, config.HostPort{Host: host, Port: listener.Port}.String())
		}
	}

	addresses := slices.Clone(own)
	n.forEachQuorumAddress(func(_ string, address config.HostPort) {
		// Every controller is localhost to itself, so that address does not tell quorums apart.
		isOwnLoopback := len(own) > 0 && isLoopback(address.Host) && address.Port == listener.Port
		if !isOwnLoopback {
			addresses = append(addresses, address.String())
		}
	})
	return sortedSet(addresses)
}

// advertisesControllers reports whether advertised.listeners may name controller listeners
// (KIP-853, 3.9).
func (n *node) advertisesControllers() bool { return n.Release >= release.V3_9 }
