package validate

import "github.com/kraftctl/kraftctl/kraft/config"

// This file has best-practice rules of the production profile.

// checkCombinedInProduction reports nodes that are both broker and controller.
func checkCombinedInProduction(n *node, r *Rule) {
	if n.isCombined() {
		r.at(n, rolesKey, "process.roles combines the broker and controller roles on one node")
	}
}

// checkControllerListenerPlaintext reports a controller listener that uses PLAINTEXT.
func checkControllerListenerPlaintext(n *node, r *Rule) {
	if !n.controller {
		return
	}

	e, ok := findEndpoint(n.listeners, n.controllerName())
	if ok && e.Protocol == "PLAINTEXT" {
		r.at(n, n.firstSetKey(protocolsKey, controllerKey),
			"controller listener %s has no encryption or authentication", e.Name).
			advise("Map listener %s to SSL or SASL_SSL in listener.security.protocol.map.", e.Name).
			evidence("%s is listed in controller.listener.names and uses PLAINTEXT", e.Name).
			pointAt(listenerEntry(e.Name))
	}
}

// checkBrokerListenerPlaintext reports broker listeners that use PLAINTEXT.
func checkBrokerListenerPlaintext(n *node, r *Rule) {
	if n.servesClients() {
		r.reportExposed(n, n.brokerEndpoints(n.listeners), "PLAINTEXT",
			"listener %s has no encryption or authentication")
	}
}

// checkSASLWithoutTLS reports listeners that use SASL_PLAINTEXT.
func checkSASLWithoutTLS(n *node, r *Rule) {
	r.reportExposed(n, n.listeners, "SASL_PLAINTEXT", "listener %s uses SASL without encryption (SASL_PLAINTEXT)")
}

// reportExposed reports the listeners that use protocol and are reachable from other
// machines. format must have one verb, for the listener name.
func (r *Rule) reportExposed(n *node, listeners []config.Endpoint, protocol, format string) {
	for _, e := range listeners {
		if e.Protocol == protocol && !isLoopback(e.Host) {
			r.at(n, n.firstSetKey(protocolsKey, listenersKey), format, e.Name).pointAt(listenerEntry(e.Name))
		}
	}
}

// checkVotersByIP reports controllers that are listed by IP address.
func checkVotersByIP(n *node, r *Rule) {
	n.forEachQuorumAddress(func(key string, address config.HostPort) {
		if isIP(address.Host) && isNamed(address.Host) {
			r.at(n, key, "%s uses the IP address %s instead of a host name", key, address.Host).
				advise("Use stable DNS names in %s.", key).
				pointAt(addressEntry(address.String()))
		}
	})
}

// checkUncleanLeaderElection reports nodes that allow an out-of-sync replica to become leader.
func checkUncleanLeaderElection(n *node, r *Rule) {
	const key = "unclean.leader.election.enable"
	if n.IsSet(key) && n.Bool(key) {
		r.at(n, key, "unclean.leader.election.enable is true")
	}
}

// checkAutoCreateTopics reports brokers that create topics on first use, explicitly or by default.
func checkAutoCreateTopics(n *node, r *Rule) {
	if !n.servesClients() || !n.Bool(autoCreateKey) {
		return
	}

	if n.IsSet(autoCreateKey) {
		r.at(n, autoCreateKey, "%s is true", autoCreateKey)
	} else {
		r.at(n, autoCreateKey, "%s defaults to true", autoCreateKey).advise("Add %s=false.", autoCreateKey)
	}
}
