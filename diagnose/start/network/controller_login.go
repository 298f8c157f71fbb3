package network

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// SCRAMBetweenVotersCheck finds voters that use SCRAM between each other.
//
// These checks find the authentication failures that a node's own files reveal. If the other
// nodes are known too, the election and checkJoin find those failures instead.
var SCRAMBetweenVotersCheck = &check.Check{
	Subject:  "the SASL mechanism",
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	Linted:   true,
	EachNode: checkSCRAMBetweenVoters,
}

// OwnPLAINLoginCheck warns about a controller whose listener rejects the credentials in its
// own JAAS entry. The other controllers usually define the same users, so they probably
// reject the node too. If a leader is known, checkJoin tests the real connection instead.
var OwnPLAINLoginCheck = &check.Check{
	Subject:  "the SASL credentials",
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog,
	EachNode: checkOwnPLAINLogin,
}

// SCRAMUserCheck looks up a broker's SCRAM credentials in the metadata when no controller's
// configuration is known.
var SCRAMUserCheck = &check.Check{
	Subject:     "the SASL credentials",
	Needs:       facts.KindConfig,
	Metadata:    check.CurrentMetadata,
	BrokersOnly: true,
	EachNode:    checkSCRAMUser,
}

// controllerMechanism returns the SASL mechanism with which the node authenticates to
// controllers, or "" if its controller listener does not use SASL.
func controllerMechanism(n *check.Node) string {
	if client := connection.NewClient(n.Node, connection.ToController); client.UsesSASL() {
		return client.Mechanism.Value
	}
	return ""
}

// checkSCRAMBetweenVoters finds voters that cannot authenticate to each other, because they
// load SCRAM credentials only once a leader is elected (seen on 3.9.2 and 4.3.1).
func checkSCRAMBetweenVoters(p *check.Pass, n *check.Node) {
	isOneOfSeveralVoters := n.IsVoter() && len(n.EffectiveVoterIDs()) > 1
	if !p.IsPartial || !isOneOfSeveralVoters {
		return
	}

	// The node stands for the other voters.
	a := peering.Connect(n, n, connection.BetweenVoters, nil)
	if a.Failure == nil || a.Failure.Reason != connection.SCRAMWithoutLeader {
		return
	}

	key := a.Failure.Key
	f := rules.SCRAMBetweenControllers.Finding(n.Place(key),
		"no leader can be elected because the controllers authenticate to each other with %s", controllerMechanism(n))
	f.Key = key
	f.Fix = finding.Lines(a.DescribeFailure().Fix)
	p.Report(f)
}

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
	a := peering.Connect(n, n, connection.ToController, nil)
	a.ListDoubts(p)
	if !a.FailsAt(connection.StepCredentials) {
		return
	}

	failure := a.DescribeFailure()
	place := n.Place(a.Failure.Key)
	f := neverJoins.At(place, "the controller listener of %s rejects the node's own PLAIN credentials", n.Title())
	f.Severity = finding.Warning
	f.Why = "If the other controllers define the same users, they will reject the node too."
	f.Fix = finding.Lines(failure.Fix)
	p.Report(f.WithEvidence(failure.Detail))
}

func checkSCRAMUser(p *check.Pass, n *check.Node) {
	isLeaderKnown := p.Election.Leader != nil
	isStartingBroker := n.Outcome == check.Starts && !n.IsController()
	if isLeaderKnown || !isStartingBroker || !connection.IsSCRAM(controllerMechanism(n)) {
		return
	}

	client := connection.NewClient(n.Node, connection.ToController)
	a := peering.Attempt{Result: connection.LookUpSCRAMUser(client, p.Metadata), ClientNode: n, ServerNode: n}
	a.ListDoubts(p)
	if failure := a.DescribeFailure(); failure != nil {
		f := failure.Finding(neverJoins, n.QuorumPlace(), n.Title()+" will not join the cluster")
		f.Severity = finding.Warning
		f.Why = "Unless the controllers authenticate users with a plugin, the broker will never become ready."
		p.Report(f)
	}
}

// AcceptedLoginCheck reports a node whose own security settings the running controllers have rejected.
var AcceptedLoginCheck = &check.Check{
	Subject:  "the login to the controllers",
	Needs:    facts.KindConfig | facts.KindNetwork,
	EachNode: checkLoginIsAccepted,
}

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
