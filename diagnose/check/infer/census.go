// This file sorts the voters by what is known about their disks.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// TakeCensus counts the voters, and decides whether they have a leader.
func TakeCensus(p *check.Pass) check.VoterCensus {
	cluster := p.Cluster
	census := countVoters(p)
	census.IsQueried = len(cluster.Quorums) > 0

	switch {
	case cluster.LeaderQuery() != nil || cluster.LiveMetadata.Known():
	case census.IsQueried:
		census.LacksLeader = HasLeaderlessQuery(cluster)
	default:
		census.LacksLeader = !census.HasRun || !majority.Reached(len(census.Running), len(census.Voters))
	}
	return census
}

// countVoters sorts the voters in the newest metadata log. A node whose directories could not be
// read counts as not passed.
func countVoters(p *check.Pass) check.VoterCensus {
	nodes := sliceutil.Reject(p.AllNodes, func(n *check.Node) bool {
		certainty, _ := p.Cluster.Certainty(n.Facts, facts.KindDirectories)
		return certainty == facts.Unknown
	})
	newest := p.Cluster.NodeWithNewestLog()
	reference, hasRun := sliceutil.Find(nodes, func(n *check.Node) bool { return n.Facts == newest })
	if !hasRun {
		return check.VoterCensus{}
	}

	census := check.VoterCensus{HasRun: true, Voters: reference.EffectiveVoterIDs()}
	for _, id := range census.Voters {
		n, isPassed := sliceutil.Find(nodes, func(n *check.Node) bool { return n.NodeID == id })
		switch {
		case !isPassed && hasAnswered(p, reference, id):
			census.Unread = append(census.Unread, id)
		case !isPassed:
			census.Unseen = append(census.Unseen, id)
		case n.Facts.HasNoMetadataRecords() && !n.Facts.HasMisplacedLog():
			census.Empty = append(census.Empty, id)
		case n.Facts.Running:
			census.Running = append(census.Running, id)
		case n.Facts.IsDown() && !ShowsProcess(n.Facts):
			census.Stopped = append(census.Stopped, id)
		}
	}
	return census
}

// hasAnswered reports whether a query has reached a voter at the address that reference has for it.
func hasAnswered(p *check.Pass, reference *check.Node, id int32) bool {
	address, isKnown := reference.RecordedAddress(id)
	if !isKnown {
		address, _ = sliceutil.Find(reference.Voters, func(voter config.Voter) bool { return voter.ID == id })
	}
	server := address.HostPort.String()

	return slices.ContainsFunc(p.Cluster.Quorums, func(query *facts.QuorumQuery) bool {
		client := NodeOfQuery(p, query)
		isQueried := client != nil && slices.Contains(quorum.ControllerOptions(client.Node).Servers, server)
		return isQueried && !slices.Contains(query.SilentServers, server)
	})
}
