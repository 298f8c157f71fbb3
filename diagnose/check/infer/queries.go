// This file interprets the answers of the controllers.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// HasLeaderlessQuery reports whether a query of the quorum has found no leader.
func HasLeaderlessQuery(cluster *facts.Cluster) bool {
	return slices.ContainsFunc(cluster.Quorums, func(query *facts.QuorumQuery) bool {
		return query.Status.Reason.Cause == facts.NoLeader
	})
}

// NodeOfQuery returns the node whose configuration kraftctl used to query the controllers. It
// returns nil if the user passed an address instead.
func NodeOfQuery(p *check.Pass, query *facts.QuorumQuery) *check.Node {
	for _, n := range check.Configured(p.GivenNodes) {
		if slices.Contains(query.ConfigFiles, n.File) {
			return n
		}
	}
	return nil
}

// HasTwoLeaders reports whether a probe has found another quorum leader in the same cluster.
func HasTwoLeaders(p *check.Pass) bool {
	leader := p.Cluster.LeaderQuery()
	return leader != nil && leader.Probes.Rival(leader.Status.Value) != nil
}

// QueryToAssess returns the query whose leader shows the state of the quorum, or nil.
// controllers.ControllersRespondCheck reports a missing leader, and a query through a local broker is
// assessed for the cluster with the files.
func QueryToAssess(cluster *facts.Cluster) *facts.QuorumQuery {
	leader := cluster.LeaderQuery()
	if leader == nil || leader.IsViaLocalBroker && cluster.BrokerView != nil {
		return nil
	}
	return leader
}

// AssessQuorum returns the problems that the result of [QueryToAssess] shows, such as lagging voters.
func AssessQuorum(p *check.Pass, leader *facts.QuorumQuery) finding.Report {
	usedNodeSettings := len(leader.ConfigFiles) > 0
	return quorum.Assess(leader.Status.Value, withNonVoters(p, leader), leader.Progress, leader.Origin,
		PlaceOfQuery(p, leader), usedNodeSettings, NodeStates(p).VoterState)
}

// IsDownVoter reports whether nodes.DownNodesCheck reports a node as a voter that is down or hangs. A voter that a
// scale-down has removed is a problem of the quorum, and so is one whose process is running on this machine.
func IsDownVoter(p *check.Pass, id int32) bool {
	leader := QueryToAssess(p.Cluster)
	if leader == nil || HasTwoLeaders(p) || slices.Contains(leader.Origin.ScaledDown, id) {
		return false
	}
	if status := leader.Status.Value; status.Voter(id) == nil || status.Follower(id) != nil {
		return false // the node is no voter, or is caught up, if only with a replaced disk
	}

	node := NodeStates(p).Node(id)
	if node.IsLocallyDown {
		isThatNode := func(n *check.Node) bool { return n.NodeID == id && IsStoppedHere(p, n) }
		return slices.ContainsFunc(p.GivenNodes, isThatNode)
	}
	return node.State == nodestate.Down || node.IsSilent && !node.IsBroker()
}

// withNonVoters returns the probes of a query. A broker does not list the registered controllers, so
// it completes them from the metadata.
func withNonVoters(p *check.Pass, query *facts.QuorumQuery) quorum.Probes {
	probes := query.Probes
	if len(probes.NonVoters) > 0 || !query.Status.Value.IsDynamic() {
		return probes
	}

	for _, node := range NodeStates(p).Nodes {
		if query.Status.Value.Voter(node.ID) == nil && slices.Contains(node.Roles, nodestate.ControllerRole) {
			probes.NonVoters = append(probes.NonVoters, node.ID)
		}
	}
	return probes
}

// PlaceOfQuery returns the setting or the argument from which a query took its addresses.
func PlaceOfQuery(p *check.Pass, query *facts.QuorumQuery) finding.Place {
	if client := NodeOfQuery(p, query); client != nil {
		return client.QuorumPlace()
	}
	return finding.Place{File: query.Address}
}
