package model

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// parseAddresses sets the quorum addresses and the listeners of the node.
func (n *Node) parseAddresses() {
	if !n.IsUnknown(config.VotersKey) {
		for _, voter := range n.Voters {
			if address, ok := ParseHostPort(voter.Text); ok {
				n.ValidVoters = append(n.ValidVoters, config.Voter{ID: voter.ID, HostPort: address})
			}
		}
	}

	if n.Release >= release.V3_9 { // earlier versions have no bootstrap servers (KIP-853)
		for _, entry := range n.KnownList(config.BootstrapKey) {
			if address, ok := ParseHostPort(entry); ok {
				n.ValidBootstrap = append(n.ValidBootstrap, address)
			}
		}
	}

	n.ControllerNames = n.KnownList(config.ControllerNamesKey)
	n.ValidListeners = n.endpoints(config.ListenersKey, n.Listeners)
	n.HasAdvertised = n.IsSet(config.AdvertisedKey)
	n.AdvertisedBy = n.FirstSetKey(config.AdvertisedKey, config.ListenersKey)
	n.ValidAdvertised = n.endpoints(n.AdvertisedBy, n.Advertised)
	if !n.IsUnknown(config.InterBrokerKey) {
		n.InterBroker = n.InterBrokerListenerName
	}
}

// endpoints returns a copy of parsed, the endpoints listed in key, with their protocols
// filled in and their hosts in canonical form. It returns nil if the value of key is unknown.
func (n *Node) endpoints(key string, parsed []config.Endpoint) []config.Endpoint {
	if n.IsUnknown(key) {
		return nil
	}

	endpoints := slices.Clone(parsed)
	for i, e := range parsed {
		endpoints[i].Protocol = n.Protocol(e.Name)
		endpoints[i].Host = CanonicalHost(e.Host)
	}
	return endpoints
}

// Voter returns the voter with the given ID. As in Kafka, the last of several entries wins.
func (n *Node) Voter(id int32) (config.Voter, bool) {
	for _, v := range slices.Backward(n.ValidVoters) {
		if v.ID == id {
			return v, true
		}
	}
	return config.Voter{}, false
}

// Protocol returns the security protocol of a listener, or "" if it is unmapped or unknown.
func (n *Node) Protocol(name string) string {
	if n.IsUnknown(config.ProtocolMapKey) {
		return ""
	}
	return n.ProtocolMap[strings.ToUpper(name)]
}

// IsControllerName reports whether controller.listener.names contains name, ignoring case.
func (n *Node) IsControllerName(name string) bool {
	return slices.ContainsFunc(n.ControllerNames, func(c string) bool { return strings.EqualFold(c, name) })
}

// ControllerName returns the first of controller.listener.names, which the node uses to
// connect to controllers. It returns "" if the list is empty.
func (n *Node) ControllerName() string {
	if len(n.ControllerNames) == 0 {
		return ""
	}
	return n.ControllerNames[0]
}

// FindEndpoint returns the endpoint of the named listener, ignoring case.
func FindEndpoint(endpoints []config.Endpoint, name string) (config.Endpoint, bool) {
	return sliceutil.Find(endpoints, func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) })
}

// ControllerEndpoint returns the address at which other nodes reach this controller, and
// the key that defines it. Before Kafka 3.9, that key is always listeners.
func (n *Node) ControllerEndpoint() (key string, endpoint config.Endpoint, ok bool) {
	return n.ControllerEndpointOf(n.ControllerName())
}

// ControllerEndpointOf is like ControllerEndpoint for any of the controller listeners.
func (n *Node) ControllerEndpointOf(listener string) (key string, endpoint config.Endpoint, ok bool) {
	if n.HasAdvertised && n.AdvertisesControllers() {
		if advertised, found := FindEndpoint(n.ValidAdvertised, listener); found {
			return config.AdvertisedKey, advertised, true
		}
	}

	endpoint, ok = FindEndpoint(n.ValidListeners, listener)
	return config.ListenersKey, endpoint, ok
}

// Hosts returns the hosts in the node's own listeners, except loopback and wildcard addresses.
func (n *Node) Hosts() []string {
	var hosts []string
	for _, e := range slices.Concat(n.ValidListeners, n.ValidAdvertised) {
		if IsNamed(e.Host) {
			hosts = append(hosts, e.Host)
		}
	}
	return sliceutil.SortedSet(hosts)
}

// ForEachQuorumAddress calls visit for each voter and bootstrap server, with the key that lists it.
func (n *Node) ForEachQuorumAddress(visit func(key string, address config.HostPort)) {
	for _, v := range n.ValidVoters {
		visit(config.VotersKey, v.HostPort)
	}

	for _, server := range n.ValidBootstrap {
		visit(config.BootstrapKey, server)
	}
}

// KnownControllers returns the sorted addresses of the controllers that the node lists. A
// controller without a voter list includes its own addresses.
func (n *Node) KnownControllers() []string {
	var own []string
	_, listener, hasListener := n.ControllerEndpoint()
	if hasListener && n.Controller && len(n.ValidVoters) == 0 {
		for _, host := range n.Hosts() {
			own = append(own, config.HostPort{Host: host, Port: listener.Port}.String())
		}
	}

	addresses := slices.Clone(own)
	n.ForEachQuorumAddress(func(_ string, address config.HostPort) {
		// Every controller is localhost to itself, so that address does not tell quorums apart.
		isOwnLoopback := len(own) > 0 && config.IsLoopback(address.Host) && address.Port == listener.Port
		if !isOwnLoopback {
			addresses = append(addresses, address.String())
		}
	})
	return sliceutil.SortedSet(addresses)
}

// AdvertisesControllers reports whether advertised.listeners may name controller listeners
// (KIP-853, 3.9).
func (n *Node) AdvertisesControllers() bool { return n.Release >= release.V3_9 }
