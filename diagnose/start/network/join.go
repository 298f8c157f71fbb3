package network

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

var neverJoins = finding.Register(finding.Rule{
	Slug:     "node-cannot-join",
	Severity: finding.Error,
	What: "A node cannot connect to the active controller, or the controller rejects it because of its cluster " +
		"ID, security protocol, credentials or certificate.",
	Why: "The node will keep running but will never become ready.",
	Fix: "Make the node's cluster ID, controller addresses and security settings match those of the controllers.",
})

// JoinCheck predicts whether a node can connect and authenticate to the leader and, for a
// broker, to the voters that may become leader later.
var JoinCheck = &check.Check{
	Subject:  "the controller connection",
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog | facts.KindDirectories,
	EachNode: checkJoin,
}

func checkJoin(p *check.Pass, n *check.Node) {
	// A ZooKeeper broker contacts the controllers only during a migration.
	if n.IsPlainZooKeeperBroker() || !takesPart(p, n) {
		return
	}
	leader := p.Election.Leader

	// A wrong cluster ID already has a finding, which knows the odd one out.
	if clusterrules.HasForeignDisk(p, n) && n != leader {
		n.Outcome = check.NeverReady
		return
	}

	// The leader connects to itself only for its broker role.
	isDedicatedLeader := n == leader && !n.IsBroker()
	if p.Metadata == nil || isDedicatedLeader {
		return
	}

	// A controller whose own address is not among the static voters may be reached through a
	// forwarded port. That can be ruled out only if the configuration is known to apply
	// unchanged. The bootstrap servers, in contrast, need not list every controller.
	listsOwnAddress := n.HasDynamicQuorum() || slices.ContainsFunc(n.Voters, n.MayListenAt)
	mayBeForwarded := len(n.Voters) > 0 && !listsOwnAddress && n.Facts.Config.Certainty == facts.Assumed
	if n.IsController() && mayBeForwarded {
		p.Skip("the controller address of "+n.Title(), "none of the controller addresses in "+n.File+
			" matches the node's own listener, which is correct only if a port is forwarded to that listener")
		return
	}

	if leader != nil && takesPart(p, leader) {
		if failure := peering.ControllerFailure(p, n, leader, connection.ToController, p.Metadata); failure != nil {
			reportJoinFailure(p, n, leader, failure)
			return
		}
	}
	if !n.IsBroker() {
		return
	}

	// Every voter can become leader later, even one whose log is behind now.
	for _, voter := range p.Nodes {
		if voter == leader || !voter.IsVoter() || !takesPart(p, voter) {
			continue
		}
		failure := peering.ControllerFailure(p, n, voter, connection.ToController, voter.Log.State.Image)
		if failure != nil {
			headline := fmt.Sprintf("%s will not join the cluster if %s is elected leader", n.Title(), voter.Title())
			p.Report(failure.Finding(neverJoins, n.QuorumPlace(), headline))
		}
	}
}

// takesPart reports whether the connections from and to a node matter. The fixes must not connect the
// cluster to a machine that has to stay stopped, and a rejected configuration has no valid listeners.
func takesPart(p *check.Pass, n *check.Node) bool {
	return !infer.IsReplaced(p, n) && (n.Facts.Ready || !n.HasRejectedConfig())
}

// reportJoinFailure reports that a node cannot connect to the leader.
func reportJoinFailure(p *check.Pass, n, leader *check.Node, failure *check.ConnectionFailure) {
	// If the connection works in the other direction, a dedicated controller still starts
	// and learns of the leader, but cannot fetch the log (seen on 3.9.2 and 4.3.1).
	isDedicatedVoter := !n.IsBroker() && n.IsVoterFor(leader)
	if isDedicatedVoter && peering.VoteRequestFailure(p, leader, n) == nil {
		f := failure.Finding(neverJoins, n.QuorumPlace(), n.Title()+" will not replicate the metadata log")
		f.Severity = finding.Warning
		f.Why = "The cluster will start, but the controller will fall behind. The quorum will then " +
			"tolerate one fewer controller failure."
		p.Report(f)
		return
	}
	p.NeverReady(n, failure.Finding(neverJoins, n.QuorumPlace(), n.Title()+" will not join the cluster"))
}
