package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// parseAddresses sets the quorum addresses and the listeners of the node.
func (n *node) parseAddresses() {
	for _, v := range n.Voters {
		if address, ok := parseHostPort(v.Text); ok && !n.isUnknown(votersKey) {
			n.voters = append(n.voters, config.Voter{ID: v.ID, HostPort: address})
		}
	}

	for _, entry := range n.list(bootstrapKey) {
		if address, ok := parseHostPort(entry); ok && n.Release >= release.V3_9 {
			n.bootstrap = append(n.bootstrap, address)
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

// endpoints returns a copy of the endpoints of key with protocols and canonical hosts. It
// returns nil if the value of key is unknown.
func (n *node) endpoints(key string, all []config.Endpoint) []config.Endpoint {
	if n.isUnknown(key) {
		return nil
	}

	all = slices.Clone(all)
	for i, e := range all {
		all[i].Protocol = n.protocol(e.Name)
		all[i].Host = canonicalHost(e.Host)
	}
	return all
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
func (n *node) brokerEndpoints(all []config.Endpoint) []config.Endpoint {
	return sliceutil.Filter(all, func(e config.Endpoint) bool { return !n.isControllerName(e.Name) })
}

// findEndpoint returns the endpoint of the named listener, ignoring case.
func findEndpoint(all []config.Endpoint, name string) (config.Endpoint, bool) {
	i := slices.IndexFunc(all, func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) })
	if i < 0 {
		return config.Endpoint{}, false
	}
	return all[i], true
}

// listenerSetting returns the effective key and value of a setting for one listener.
// listener.name.NAME.KEY takes precedence over KEY.
func (n *node) listenerSetting(listener, key string) (string, string) {
	key = n.firstSetKey(listenerPrefix+strings.ToLower(listener)+"."+key, key)
	text, given := n.ExplicitValue(key)
	if !given {
		text = n.text(key)
	}
	return key, text
}

// controllerEndpoint returns the address at which other nodes reach this controller, and
// the key that defines it. Before Kafka 3.9, that key is always listeners.
func (n *node) controllerEndpoint() (key string, e config.Endpoint, ok bool) {
	if e, ok := findEndpoint(n.advertised, n.controllerName()); ok && n.hasAdvertised && n.advertisesControllers() {
		return advertisedKey, e, true
	}

	e, ok = findEndpoint(n.listeners, n.controllerName())
	return listenersKey, e, ok
}

// hosts returns the hosts in the node's own listeners, except loopback and wildcard addresses.
func (n *node) hosts() []string {
	hosts := text.FormatEach(slices.Concat(n.listeners, n.advertised), func(e config.Endpoint) string { return e.Host })
	return sortedSet(sliceutil.Filter(hosts, isNamed))
}

// forEachQuorumAddress calls visit for each voter and bootstrap server, with the key that lists it.
func (n *node) forEachQuorumAddress(visit func(key string, at config.HostPort)) {
	for _, v := range n.voters {
		visit(votersKey, v.HostPort)
	}

	for _, b := range n.bootstrap {
		visit(bootstrapKey, b)
	}
}

// knownControllers returns the sorted addresses of the controllers that the node lists. A
// controller without a voter list includes its own addresses.
func (n *node) knownControllers() []string {
	var all []string
	n.forEachQuorumAddress(func(_ string, at config.HostPort) { all = append(all, at.String()) })
	if _, e, ok := n.controllerEndpoint(); ok && n.controller && len(n.voters) == 0 {
		for _, host := range n.hosts() {
			all = append(all, config.HostPort{Host: host, Port: e.Port}.String())
		}
	}
	return sortedSet(all)
}

// advertisesControllers reports whether advertised.listeners may name controller listeners
// (KIP-853, 3.9).
func (n *node) advertisesControllers() bool { return n.Release >= release.V3_9 }
