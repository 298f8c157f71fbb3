package check

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var neverJoins = finding.Register(finding.Rule{
	Slug:     "never-joins",
	Severity: finding.Error,
	What: "A node cannot connect to the active controller, or the controller rejects it because of its cluster " +
		"ID, security protocol, credentials or certificate.",
	Why: "The node will keep running but will never become ready.",
	Fix: "Make the node's cluster ID, controller addresses and security settings match those of the controllers.",
})

func init() {
	register(check{
		subject:  "the controller connection",
		stage:    stageJoin,
		needs:    collect.KindConfig,
		eachNode: checkJoin,
	})
}

// checkJoin predicts whether a node can connect and authenticate to the leader and, for a
// broker, to the voters that may become leader later.
func checkJoin(p *pass, n *node) {
	leader := p.election.leader

	// The leader connects to itself only for its broker role.
	isDedicatedLeader := n == leader && !n.IsBroker()
	if p.metadata == nil || isDedicatedLeader {
		return
	}

	// A controller whose own address is not in its file may be reached through a forwarded
	// port. That can be ruled out only if the configuration is known to apply unchanged.
	listsOwnAddress := n.hasDynamicQuorum() || slices.ContainsFunc(n.controllerAddresses(), n.mayListenAt)
	mayBeForwarded := !listsOwnAddress && n.facts.Config.Certainty == collect.Assumed
	if n.IsController() && mayBeForwarded {
		p.skip("the controller address of "+n.Title(), "none of the controller addresses in "+n.File+
			" matches the node's own listener, which is correct only if a port is forwarded to that listener")
		return
	}

	if leader != nil {
		if failure := p.controllerFailure(n, leader, p.metadata); failure != nil {
			reportJoinFailure(p, n, leader, failure)
			return
		}
	}
	if !n.IsBroker() {
		return
	}

	// Every voter can become leader later, even one whose log is behind now.
	for _, voter := range p.nodes {
		if voter == leader || !voter.isVoter() {
			continue
		}
		if failure := p.controllerFailure(n, voter, voter.log.State.Image); failure != nil {
			headline := fmt.Sprintf("%s will not join the cluster if %s is elected leader", n.Title(), voter.Title())
			p.report(failure.finding(neverJoins, n.quorumPlace(), headline))
		}
	}
}

// reportJoinFailure reports that a node cannot connect to the leader.
func reportJoinFailure(p *pass, n, leader *node, failure *connectionFailure) {
	// If the connection works in the other direction, a dedicated controller still starts
	// and learns of the leader, but cannot fetch the log (seen on 3.9.2 and 4.3.1).
	isDedicatedVoter := !n.IsBroker() && n.isVoterFor(leader)
	if isDedicatedVoter && p.voteRequestFailure(leader, n) == nil {
		f := failure.finding(neverJoins, n.quorumPlace(), n.Title()+" will not replicate the metadata log")
		f.Severity = finding.Warning
		f.Why = "The cluster will start, but the controller will fall behind. The quorum will then " +
			"tolerate one fewer controller failure."
		p.report(f)
		return
	}
	p.neverReady(n, failure.finding(neverJoins, n.quorumPlace(), n.Title()+" will not join the cluster"))
}
