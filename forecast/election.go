package forecast

import (
	"slices"
)

// election is the result of simulating the election of a quorum leader.
type election struct {
	// candidates can win the election. Which of them wins is a matter of chance.
	candidates []candidate
	// leader is the candidate with the most up-to-date log, or nil if there is none.
	leader *node
	// firstFailure is the first reason found why a voter cannot reach another, or nil.
	firstFailure *connectionFailure
}

// candidate is a controller together with the voters that would vote for it.
type candidate struct {
	*node
	supporters []*node
}

// simulateElection sets p.election and p.metadata.
func (p *pass) simulateElection() {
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
	return n.hasMetadataRecords() && (!n.exits() || n.isUnformatted)
}

// elect applies Raft's rule: a voter supports a candidate whose log is at least as up to
// date as its own (KIP-595).
func (p *pass) elect() election {
	var result election
	for _, n := range p.nodes {
		if !n.isVoter() || n.outcome == NeverReady || !n.facts.MetadataLog.Known() {
			continue
		}

		c := candidate{node: n}
		for _, voter := range p.nodes {
			if !voter.isVoterFor(n) || !voter.facts.MetadataLog.Known() {
				continue
			}
			if hasNewerLog := voter.log.End().Compare(n.log.End()) > 0; hasNewerLog {
				continue
			}
			if failure := p.voteRequestFailure(n, voter); failure != nil {
				if result.firstFailure == nil {
					result.firstFailure = failure
				}
				continue
			}
			c.supporters = append(c.supporters, voter)
		}
		if isMajority(len(c.supporters), len(n.voterIDs())) {
			result.candidates = append(result.candidates, c)
		}
	}

	if len(result.candidates) > 0 {
		result.leader = slices.MaxFunc(result.candidates, func(a, b candidate) int {
			return a.log.End().Compare(b.log.End())
		}).node
	}
	return result
}

func isMajority(count, voters int) bool {
	return count > voters/2
}

// mostUpToDate returns the node with the best metadata log among those that satisfy
// include, or nil.
func mostUpToDate(nodes []*node, include func(*node) bool) *node {
	var best *node
	for _, n := range nodes {
		if include(n) && (best == nil || n.log.End().Compare(best.log.End()) > 0) {
			best = n
		}
	}
	return best
}
