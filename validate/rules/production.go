package rules

import (
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has best-practice rules of the production profile.

var combinedInProductionRule = &model.Rule{
	Rule:      warning("combined-in-production"),
	Profile:   model.Production,
	CheckNode: checkCombinedInProduction,
}

// checkCombinedInProduction reports nodes that are both broker and controller.
func checkCombinedInProduction(n *model.Node, r *model.Rule) {
	if n.IsCombined() {
		r.Report(n, config.RolesKey, "process.roles combines the broker and controller roles on one node")
	}
}

var controllerListenerPlaintextRule = &model.Rule{
	Rule:      warning("controller-listener-plaintext"),
	Profile:   model.Production,
	CheckNode: checkControllerListenerPlaintext,
}

// checkControllerListenerPlaintext reports a controller listener that uses PLAINTEXT.
func checkControllerListenerPlaintext(n *model.Node, r *model.Rule) {
	if !n.Controller {
		return
	}

	e, ok := model.FindEndpoint(n.ValidListeners, n.ControllerName())
	if ok && e.Protocol == "PLAINTEXT" {
		r.Report(n, n.FirstSetKey(config.ProtocolMapKey, config.ControllerNamesKey),
			"controller listener %s has no encryption or authentication", e.Name).
			AddEvidence("%s is listed in controller.listener.names and uses PLAINTEXT", e.Name).
			PointAt(listenerEntry(e.Name))
	}
}

var brokerListenerPlaintextRule = &model.Rule{
	Rule:      warning("broker-listener-plaintext"),
	Profile:   model.Production,
	CheckNode: checkBrokerListenerPlaintext,
}

// checkBrokerListenerPlaintext reports broker listeners that use PLAINTEXT.
func checkBrokerListenerPlaintext(n *model.Node, r *model.Rule) {
	if n.ServesClients() {
		reportExposed(r, n, brokerEndpoints(n, n.ValidListeners), "PLAINTEXT",
			"listener %s has no encryption or authentication")
	}
}

var saslWithoutTLSRule = &model.Rule{
	Rule:      advice("sasl-without-tls"),
	Profile:   model.Production,
	CheckNode: checkSASLWithoutTLS,
}

// checkSASLWithoutTLS reports listeners that use SASL_PLAINTEXT.
func checkSASLWithoutTLS(n *model.Node, r *model.Rule) {
	reportExposed(r, n, n.ValidListeners, "SASL_PLAINTEXT", "listener %s uses SASL without encryption (SASL_PLAINTEXT)")
}

// reportExposed reports the listeners that use protocol and are reachable from other
// machines. format must have one verb, for the listener name.
func reportExposed(r *model.Rule, n *model.Node, listeners []config.Endpoint, protocol, format string) {
	for _, e := range listeners {
		if e.Protocol == protocol && !config.IsLoopback(e.Host) {
			r.Report(n, n.FirstSetKey(config.ProtocolMapKey, config.ListenersKey), format, e.Name).
				PointAt(listenerEntry(e.Name))
		}
	}
}

var votersByIPRule = &model.Rule{
	Rule:      warning("voters-by-ip"),
	Profile:   model.Production,
	CheckNode: checkVotersByIP,
}

// checkVotersByIP reports controllers that are listed by IP address.
func checkVotersByIP(n *model.Node, r *model.Rule) {
	n.ForEachQuorumAddress(func(key string, address config.HostPort) {
		if model.IsIP(address.Host) && model.IsNamed(address.Host) {
			r.Report(n, key, "%s uses the IP address %s instead of a host name", key, address.Host).
				Advise("Use stable DNS names in %s.", key).
				PointAt(addressEntry(address.String()))
		}
	})
}

var uncleanLeaderElectionRule = &model.Rule{
	Rule:           warning("unclean-leader-election"),
	Profile:        model.Production,
	CheckNode:      checkUncleanLeaderElection,
	NeedsNoCaution: true, // disabling unclean elections deletes nothing
}

// checkUncleanLeaderElection reports nodes that allow an out-of-sync replica to become leader.
func checkUncleanLeaderElection(n *model.Node, r *model.Rule) {
	if n.IsSet(uncleanKey) && n.Bool(uncleanKey) {
		r.Report(n, uncleanKey, "unclean.leader.election.enable is true")
	}
}

var autoCreateTopicsRule = &model.Rule{
	Rule:      advice("auto-create-topics"),
	Profile:   model.Production,
	CheckNode: checkAutoCreateTopics,
}

// checkAutoCreateTopics reports brokers that create topics on first use, explicitly or by default.
func checkAutoCreateTopics(n *model.Node, r *model.Rule) {
	if !n.ServesClients() || !n.Bool(autoCreateKey) {
		return
	}

	if n.IsSet(autoCreateKey) {
		r.Report(n, autoCreateKey, "%s is true", autoCreateKey)
	} else {
		r.Report(n, autoCreateKey, "%s defaults to true", autoCreateKey).Advise("Add %s=false.", autoCreateKey)
	}
}
