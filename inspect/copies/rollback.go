// This file detects nodes that were rolled back: another node's copy of the metadata log
// proves that the node once had a later state than its own files show.

package copies

import "slices"

// checkLostProgress reports the first record in any copy that proves that the node of c
// once had a later epoch or offset. It checks only voters, because other nodes are not
// certain to have stored what they read.
func (a *Assessment) checkLostProgress(c *Copy) {
	isKnownToBeStale := c.Backup || c.hasFinding(Outdated) || c.hasFinding(Replaced)
	if isKnownToBeStale || !a.isVoter(c.NodeID) {
		return
	}

	for _, other := range a.Ranked {
		for _, proof := range other.progress {
			if proof.node != c.NodeID {
				continue
			}

			hasOlderEpoch := c.Quorum != nil && c.CurrentEpoch() < proof.epoch
			if hasOlderEpoch && other.confirmsEpoch(proof.epoch) {
				c.report(Outdated, "node %d was rolled back to an older state", c.NodeID)
				c.addEvidence("offset %d in the log of %s shows that node %d had reached epoch %d, but the provided "+
					"directory has only reached epoch %d",
					proof.offset, other.Title(), c.NodeID, proof.epoch, c.CurrentEpoch())
				return
			}
			if proof.readOffset >= c.latestEnd {
				c.report(Outdated, "node %d was rolled back to an older state", c.NodeID)
				c.addEvidence("offset %d in the log of %s shows that node %d had read up to offset %d, but the "+
					"provided log ends before offset %d",
					proof.offset, other.Title(), c.NodeID, proof.readOffset, c.latestEnd)
				return
			}
		}
	}
}

// A vote is proof, from a LeaderChange record, that some nodes took part in an election.
type vote struct {
	nodes  []int32
	source *Copy // copy that contains the record
	offset int64 // offset of the record

	// minEpoch and maxEpoch bound the epoch of the election. If quorum-state does not
	// confirm the epoch of the record, it is only certain to exceed that of the batch before.
	minEpoch, maxEpoch int32
}

// collectVotes returns the votes of all elections in all copies.
func (a *Assessment) collectVotes() []vote {
	var votes []vote
	for _, c := range a.Ranked {
		for _, e := range c.elections {
			isConfirmed := c.confirmsEpoch(e.epoch)
			if !isConfirmed && a.hasConfirmedElection(e) {
				continue // another copy provides a reliable epoch
			}

			minEpoch := e.epoch
			if !isConfirmed {
				previousEpoch := c.EpochAt(e.offset - 1)
				minEpoch = min(e.epoch, previousEpoch+1)
			}
			votes = append(votes, vote{
				nodes:    append([]int32{e.leader}, e.granted...),
				source:   c,
				offset:   e.offset,
				minEpoch: minEpoch,
				maxEpoch: e.epoch,
			})
		}
	}
	return votes
}

// confirmsEpoch reports whether the node's quorum-state has reached epoch.
func (c *Copy) confirmsEpoch(epoch int32) bool {
	return c.Quorum != nil && c.Quorum.LeaderEpoch >= epoch
}

// hasConfirmedElection reports whether any copy contains want with a confirmed epoch.
func (a *Assessment) hasConfirmedElection(want election) bool {
	for _, c := range a.Ranked {
		for _, e := range c.elections {
			isSame := e.offset == want.offset && e.leader == want.leader && slices.Equal(e.granted, want.granted)
			if isSame && c.confirmsEpoch(e.epoch) {
				return true
			}
		}
	}
	return false
}

// checkLostVotes reports a vote that the node cast in an epoch that c has not reached.
func (c *Copy) checkLostVotes(votes []vote) {
	if c.Quorum == nil || c.Backup || c.hasFinding(Replaced) {
		return
	}

	lost, possiblyLost := c.findLostVotes(votes)
	switch {
	case lost != nil:
		c.report(Outdated, "node %d has lost the record of its vote in epoch %d because its disk is stale or was "+
			"rolled back", c.NodeID, lost.minEpoch)
		c.addEvidence("offset %d in the log of %s records the vote, but the provided directory has only reached "+
			"epoch %d", lost.offset, lost.source.Title(), c.CurrentEpoch())
	case possiblyLost != nil:
		c.report(Outdated, "node %d may have lost the record of a vote", c.NodeID)
		c.addEvidence("offset %d in the log of %s records a vote in an epoch that is corrupt or later than that "+
			"node's quorum-state, but the provided directory has only reached epoch %d",
			possiblyLost.offset, possiblyLost.source.Title(), c.CurrentEpoch())
	}
}

// findLostVotes searches votes for those of the node that c does not reflect. lost is the
// latest vote that is certainly from an epoch that c has not reached, and possiblyLost is
// a vote that may be. Either can be nil.
func (c *Copy) findLostVotes(votes []vote) (lost, possiblyLost *vote) {
	for i := range votes {
		v := &votes[i]
		if !slices.Contains(v.nodes, c.NodeID) {
			continue
		}

		isLatestSoFar := lost == nil || lost.minEpoch < v.minEpoch
		switch {
		case c.CurrentEpoch() < v.minEpoch && isLatestSoFar:
			lost = v
		case c.CurrentEpoch() < v.maxEpoch:
			possiblyLost = v
		}
	}
	return lost, possiblyLost
}
