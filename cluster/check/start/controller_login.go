package start

import (
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// These checks find the authentication failures that a node's own files reveal. If the other
// nodes are known too, the election and checkJoin find those failures instead.
var scramBetweenVotersCheck = &check.Check{
	Subject:  "the SASL mechanism",
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	Optional: facts.KindDirectories,
	Linted:   true,
	EachNode: checkSCRAMBetweenVoters,
}

var ownPLAINLoginCheck = &check.Check{
	Subject:  "the SASL credentials",
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	EachNode: checkOwnPLAINLogin,
}

var scramUserCheck = &check.Check{
	Subject:     "the SASL credentials",
	Needs:       facts.KindConfig,
	Metadata:    check.CurrentMetadata,
	BrokersOnly: true,
	EachNode:    checkSCRAMUser,
}

// controllerMechanism returns the SASL mechanism with which the node authenticates to
// controllers, or "" if its controller listener does not use SASL.
func controllerMechanism(n *check.Node) string {
	if !strings.HasPrefix(n.ProtocolMap[strings.ToUpper(n.ControllerListenerName())], "SASL") {
		return ""
	}
	mechanism, _ := n.Text("sasl.mechanism.controller.protocol")
	return mechanism
}

func authenticatesWithSCRAM(n *check.Node) bool {
	_, isSCRAM := scram.Mechanisms[controllerMechanism(n)]
	return isSCRAM
}

// checkSCRAMBetweenVoters finds voters that cannot authenticate to each other, because they
// load SCRAM credentials only once a leader is elected (seen on 3.9.2 and 4.3.1).
func checkSCRAMBetweenVoters(p *check.Pass, n *check.Node) {
	isOneOfSeveralVoters := n.IsVoter() && len(n.EffectiveVoterIDs()) > 1
	if !p.IsPartial || !isOneOfSeveralVoters || !authenticatesWithSCRAM(n) {
		return
	}

	const key = "sasl.mechanism.controller.protocol"
	f := rules.SCRAMBetweenControllers.Finding(n.Place(key),
		"no leader can be elected because the controllers authenticate to each other with %s", controllerMechanism(n))
	f.Key = key
	p.Report(f)
}

// checkOwnPLAINLogin warns about a controller whose listener rejects the credentials in its
// own JAAS entry. The other controllers usually define the same users, so they probably
// reject the node too. If a leader is known, checkJoin tests the real connection instead.
func checkOwnPLAINLogin(p *check.Pass, n *check.Node) {
	hasOtherVoters := len(n.EffectiveVoterIDs()) > 1
	isLeaderKnown := p.Election.Leader != nil
	isStartingController := n.Outcome == check.Starts && n.IsController()
	if isLeaderKnown || !isStartingController || !hasOtherVoters {
		return
	}

	// A broker role connects to the node's own listener, which checkJoin examines.
	isCheckedByJoin := n.IsBroker() && p.Metadata != nil
	if controllerMechanism(n) != "PLAIN" || isCheckedByJoin {
		return
	}

	// PLAIN users are defined in the JAAS entry, so no metadata is needed.
	failure := authenticationFailure(p, controllerLink(n, n), nil)
	if failure == nil {
		return
	}

	place := n.Place(mechanismPrefix(n.ControllerListenerName(), "PLAIN")+"sasl.jaas.config", "sasl.jaas.config")
	f := neverJoins.At(place, "the controller listener of %s rejects the node's own PLAIN credentials", n.Title())
	f.Severity = finding.Warning
	f.Why = "If the other controllers define the same users, they will reject the node too."
	f.Fix = finding.Lines(failure.Fix)
	p.Report(f.WithEvidence(failure.Detail))
}

// checkSCRAMUser looks up a broker's SCRAM credentials in the metadata when no controller's
// configuration is known.
func checkSCRAMUser(p *check.Pass, n *check.Node) {
	isLeaderKnown := p.Election.Leader != nil
	isStartingBroker := n.Outcome == check.Starts && !n.IsController()
	if isLeaderKnown || !isStartingBroker || !authenticatesWithSCRAM(n) {
		return
	}

	// The controller's settings are not known, so the node serves as both ends of the link.
	// For SCRAM, only the credentials in the metadata matter.
	if failure := authenticationFailure(p, controllerLink(n, n), p.Metadata); failure != nil {
		f := failure.Finding(neverJoins, n.QuorumPlace(), n.Title()+" will not join the cluster")
		f.Severity = finding.Warning
		f.Why = "Unless the controllers authenticate users with a plugin, the broker will never become ready."
		p.Report(f)
	}
}

var acceptedLoginCheck = &check.Check{
	Subject:  "the login to the controllers",
	Needs:    facts.KindConfig | facts.KindNetwork,
	EachNode: checkLoginIsAccepted,
}

// checkLoginIsAccepted reports a node whose own security settings the running controllers have rejected.
func checkLoginIsAccepted(p *check.Pass, n *check.Node) {
	failure := n.Facts.Network.Value.LoginFailure
	switch {
	case failure == nil || n.Outcome != check.Starts:
	case failure.Cause == facts.LoginRefused:
		f := neverJoins.At(n.QuorumPlace(), "%s will not join the cluster: it cannot authenticate to the controllers",
			n.Title())
		f.Fix = finding.Fixf("Compare the credentials and certificates for listener %s with those of a running node, "+
			"and correct them in %s.", n.ControllerListenerName(), n.SettingsLocation())
		f.Why = "The node cannot fetch the metadata log or register."
		p.NeverReady(n, f.WithEvidence(failure.Message))
	default:
		p.SkipUnknown("whether the controllers accept "+n.Title(), *failure)
	}
}
