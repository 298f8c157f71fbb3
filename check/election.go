package check

import (
	"slices"
)

func init() {
	// The checks for hazards depend on the election, so a panic in the simulation counts as
	// a failure of such a check.
	register(check{subject: "the election", stage: stageElection, findsHazards: true, cluster: simulateElection})
}

// simulateElection sets p.election and p.metadata.
func simulateElection(p *pass) {
	if live := p.cluster.LiveMetadata; live.Known() {
		p.metadata = live.Value.Image
		p.metadataSource = fromLiveCluster
		return
	}

	p.election = p.elect()
	if leader := p.election.leader; leader != nil {
		p.metadata = leader.log.State.Image
		p.metadataSource = fromElectedLeader
		return
	}

	// Nodes that are not known here may elect a leader. Until then, the best available
	// evidence of the cluster's state is the most up-to-date local log.
	if best := mostUpToDate(p.nodes, (*node).hasUsableLog); p.isPartial && best != nil {
		p.metadata = best.log.State.Image
		p.metadataSource = fromOwnCopy
	}
}

// hasUsableLog reports whether the node has metadata records that it is able to load.
func (n *node) hasUsableLog() bool {
	return n.hasMetadataRecords() && n.startsOnceFormatted()
}

// elect finds the controllers that can win the votes of a majority.
func (p *pass) elect() election {
	var result election
	for _, n := range p.nodes {
		if !n.isVoter() || n.outcome == NeverReady || !n.facts.MetadataLog.Known() {
			continue
		}

		supporters, failure := p.requestVotes(n)
		if result.firstFailure == nil {
			result.firstFailure = failure
		}
		if isMajority(len(supporters), len(n.effectiveVoterIDs())) {
			result.candidates = append(result.candidates, candidate{node: n, supporters: supporters})
		}
	}

	if len(result.candidates) > 0 {
		best := slices.MaxFunc(result.candidates, func(a, b candidate) int {
			return a.log.End().Compare(b.log.End())
		})
		result.leader = best.node
	}
	return result
}

// requestVotes returns the voters that would vote for n, and the first reason why n cannot
// reach a voter, if any. A voter supports a candidate whose log is at least as up to date as
// its own (KIP-595).
func (p *pass) requestVotes(n *node) (supporters []*node, firstFailure *connectionFailure) {
	for _, voter := range p.nodes {
		if !voter.isVoterFor(n) || !voter.facts.MetadataLog.Known() || voter.hasNewerLogThan(n) {
			continue
		}

		failure := p.voteRequestFailure(n, voter)
		if failure == nil {
			supporters = append(supporters, voter)
		} else if firstFailure == nil {
			firstFailure = failure
		}
	}
	return supporters, firstFailure
}

// hasNewerLogThan reports whether the node's metadata log is more up to date than other's.
func (n *node) hasNewerLogThan(other *node) bool {
	return n.log.End().Compare(other.log.End()) > 0
}

// mostUpToDate returns the node with the best metadata log among those that satisfy
// include, or nil.
func mostUpToDate(nodes []*node, include func(*node) bool) *node {
	var best *node
	for _, n := range nodes {
		if !include(n) {
			continue
		}
		if best == nil || n.hasNewerLogThan(best) {
			best = n
		}
	}
	return best
}
