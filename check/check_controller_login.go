package check

import (
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/validate"
)

// These checks find the authentication failures that a node's own files reveal. If the other
// nodes are known too, the election and checkJoin find those failures instead.
func init() {
	register(check{
		subject:  "the SASL mechanism",
		stage:    stageElected,
		needs:    collect.KindConfig,
		linted:   true,
		eachNode: checkSCRAMBetweenVoters,
	})
	register(check{
		subject:  "the SASL credentials",
		stage:    stageJoin,
		needs:    collect.KindConfig,
		eachNode: checkOwnPLAINLogin,
	})
	register(check{
		subject:     "the SASL credentials",
		stage:       stageJoin,
		needs:       collect.KindConfig,
		metadata:    currentMetadata,
		brokersOnly: true,
		eachNode:    checkSCRAMUser,
	})
}

// controllerMechanism returns the SASL mechanism with which the node authenticates to
// controllers, or "" if its controller listener does not use SASL.
func (n *node) controllerMechanism() string {
	if !strings.HasPrefix(n.ProtocolMap[strings.ToUpper(n.ControllerListenerName())], "SASL") {
		return ""
	}
	mechanism, _ := n.Text("sasl.mechanism.controller.protocol")
	return mechanism
}

func (n *node) authenticatesWithSCRAM() bool {
	_, isSCRAM := scram.Mechanisms[n.controllerMechanism()]
	return isSCRAM
}

// checkSCRAMBetweenVoters finds voters that cannot authenticate to each other, because they
// load SCRAM credentials only once a leader is elected (seen on 3.9.2 and 4.3.1).
func checkSCRAMBetweenVoters(p *pass, n *node) {
	isOneOfSeveralVoters := n.isVoter() && len(n.effectiveVoterIDs()) > 1
	if !p.isPartial || !isOneOfSeveralVoters || !n.authenticatesWithSCRAM() {
		return
	}

	const key = "sasl.mechanism.controller.protocol"
	f := validate.SCRAMBetweenControllers.Finding(n.Place(key),
		"no leader can be elected because the controllers authenticate to each other with %s", n.controllerMechanism())
	f.Key = key
	p.report(f)
}

// checkOwnPLAINLogin warns about a controller whose listener rejects the credentials in its
// own JAAS entry. The other controllers usually define the same users, so they probably
// reject the node too. If a leader is known, checkJoin tests the real connection instead.
func checkOwnPLAINLogin(p *pass, n *node) {
	hasOtherVoters := len(n.effectiveVoterIDs()) > 1
	isLeaderKnown := p.election.leader != nil
	isStartingController := n.outcome == Starts && n.IsController()
	if isLeaderKnown || !isStartingController || !hasOtherVoters {
		return
	}

	// A broker role connects to the node's own listener, which checkJoin examines.
	isCheckedByJoin := n.IsBroker() && p.metadata != nil
	if n.controllerMechanism() != "PLAIN" || isCheckedByJoin {
		return
	}

	// PLAIN users are defined in the JAAS entry, so no metadata is needed.
	failure := p.authenticationFailure(controllerLink(n, n), nil)
	if failure == nil {
		return
	}

	place := n.Place(mechanismPrefix(n.ControllerListenerName(), "PLAIN")+"sasl.jaas.config", "sasl.jaas.config")
	f := neverJoins.At(place, "the controller listener of %s rejects the node's own PLAIN credentials", n.Title())
	f.Severity = finding.Warning
	f.Why = "If the other controllers define the same users, they will reject the node too."
	f.Fix = failure.fix
	p.report(f.WithEvidence(failure.detail))
}

// checkSCRAMUser looks up a broker's SCRAM credentials in the metadata when no controller's
// configuration is known.
func checkSCRAMUser(p *pass, n *node) {
	isLeaderKnown := p.election.leader != nil
	isStartingBroker := n.outcome == Starts && !n.IsController()
	if isLeaderKnown || !isStartingBroker || !n.authenticatesWithSCRAM() {
		return
	}

	// The controller's settings are not known, so the node serves as both ends of the link.
	// For SCRAM, only the credentials in the metadata matter.
	if failure := p.authenticationFailure(controllerLink(n, n), p.metadata); failure != nil {
		f := failure.finding(neverJoins, n.quorumPlace(), n.Title()+" will not join the cluster")
		f.Severity = finding.Warning
		f.Why = "Unless the controllers authenticate users with a plugin, the broker will never become ready."
		p.report(f)
	}
}
