package election

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Step sets p.Election and p.Metadata.
var Step = &check.Step{
	Subject: "the election",
	Run:     simulateElection,
}

// OwnCopyStep lets the replicas be compared with the metadata on disk if another fault prevents
// an election. Otherwise, that fault would hide a loss of records until it is fixed, and the
// next start could make the loss permanent.
var OwnCopyStep = &check.Step{
	Subject: "the replicas",
	Run:     useOwnCopy,
}

func simulateElection(p *check.Pass) {
	// The quorum from before a recovery does not describe the cluster that a recovered node will join.
	live := p.Cluster.LiveMetadata
	meetsOldQuorum := func(n *check.Node) bool {
		liveEpoch := live.Value.Provenance.Epoch // not positive if it is unknown, as in a broker's answers
		return liveEpoch > 0 && recoveryepoch.IsBetween(liveEpoch, n.Log.EndEpoch)
	}
	if live.Known() && !slices.ContainsFunc(p.Nodes, meetsOldQuorum) {
		p.Metadata = live.Value.Image
		p.MetadataSource = check.FromLiveCluster
		return
	}

	// If a controller was running while it was read, its log is the best source of the metadata.
	isRunningController := func(n *check.Node) bool {
		return n.Facts.Running && n.IsController() && n.HasMetadataRecords()
	}
	if running := infer.MostUpToDate(p.AllNodes, isRunningController); running != nil {
		p.Metadata = running.Log.State.Image
		p.MetadataSource = check.FromLiveCluster
		return
	}

	p.Election = elect(p)
	if leader := p.Election.Leader; leader != nil {
		p.Metadata = leader.Log.State.Image
		p.MetadataSource = check.FromElectedLeader
		return
	}

	// Nodes that are not known here may elect a leader. Until then, the best available
	// evidence of the cluster's state is the most up-to-date local log.
	if best := infer.MostUpToDate(p.Nodes, hasUsableLog); p.IsPartial && best != nil {
		p.Metadata = best.Log.State.Image
		p.MetadataSource = check.FromOwnCopy
	}
}

func useOwnCopy(p *check.Pass) {
	if p.Metadata != nil {
		return
	}

	// If a node's disk is not mounted, the missing replicas are only a consequence of that.
	best := infer.MostUpToDate(p.Nodes, func(n *check.Node) bool {
		isFaulty := n.Log.Survey.FailsToLoad() || n.IsFaulty(facts.KindDirectories|facts.KindMetadataLog)
		return n.HasMetadataRecords() && !isFaulty
	})
	if best == nil {
		return
	}

	// The metadata of one cluster says nothing about the replicas of another.
	isOfOtherCluster := func(n *check.Node) bool {
		return identity.ClustersDiffer(n.Facts.ClusterID(), best.Facts.ClusterID())
	}
	if !slices.ContainsFunc(p.Nodes, isOfOtherCluster) {
		p.Metadata = best.Log.State.Image
		p.MetadataSource = check.FromOwnCopy
	}
}

// hasUsableLog reports whether the node has metadata records that it is able to load.
func hasUsableLog(n *check.Node) bool {
	return n.HasMetadataRecords() && n.StartsOnceFormatted()
}

// elect finds the controllers that can win the votes of a majority.
func elect(p *check.Pass) check.Election {
	var result check.Election
	for _, n := range p.Nodes {
		if !n.IsVoter() || n.Outcome == check.NeverReady || !canPredictVotes(p, n) {
			continue
		}

		peers := sliceutil.Filter(p.Nodes, func(peer *check.Node) bool {
			return peer.IsVoterFor(n) && peer.Facts.MetadataLog.Known()
		})
		votes, failure := requestVotes(p, n, peers)
		if result.FirstFailure == nil {
			result.FirstFailure = failure
		}
		if votes.Chance == copies.CanWin {
			hasGranted := func(peer *check.Node) bool { return slices.Contains(votes.Grants, peer.NodeID) }
			supporters := sliceutil.Filter(peers, hasGranted)
			result.Candidates = append(result.Candidates, check.Candidate{Node: n, Supporters: supporters})
		}
	}

	candidates := sliceutil.Map(result.Candidates, func(c check.Candidate) *check.Node { return c.Node })
	result.Leader = infer.MostUpToDate(candidates, (*check.Node).IsVoter)
	return result
}

// canPredictVotes reports whether a node's log and the voters that it will ask are known.
func canPredictVotes(p *check.Pass, n *check.Node) bool {
	certainty, _ := p.Cluster.Certainty(n.Facts, facts.KindMetadataLog|facts.KindVoters)
	return certainty != facts.Unknown
}

// requestVotes returns how peers respond to the candidate n, and the first reason why n cannot
// reach a peer that would vote for it, if any.
func requestVotes(p *check.Pass, n *check.Node, peers []*check.Node) (copies.Candidate, *check.ConnectionFailure) {
	var voters []copies.Voter
	failures := map[int32]*check.ConnectionFailure{}
	for _, peer := range peers {
		voter := copies.Voter{ID: peer.NodeID, End: new(peer.Log.End())}
		if failure := peering.VoteRequestFailure(p, n, peer); failure != nil {
			voter.IsUnreachable = true
			failures[voter.ID] = failure
		}
		voters = append(voters, voter)
	}

	candidate := copies.Voter{ID: n.NodeID, End: new(n.Log.End())}
	votes := copies.PredictVotes(candidate, voters, len(n.EffectiveVoterIDs()))
	if len(votes.Unreachable) == 0 {
		return votes, nil
	}
	return votes, failures[votes.Unreachable[0]]
}
