// This file detects nodes that were rolled back: another node's copy of the metadata log
// proves that the node once had a later state than its own files show.

package copies

import (
	"fmt"
	"slices"
)

// checkLostProgress reports the first record in any copy that proves that the node of c
// once had a later epoch or offset. It checks only voters, because other nodes are not
// certain to have stored what they read.
func (a *Assessment) checkLostProgress(c *Copy) {
	isKnownToBeStale := c.Backup || c.hasFinding(Outdated) || c.hasFinding(Replaced)
	if isKnownToBeStale || !a.isVoter(c.NodeID) {
		return
	}

	for _, source := range a.Ranked {
		for _, proof := range source.progress {
			if evidence, isLost := c.describeLostProgress(proof, source); isLost {
				c.report(Outdated, "node %d was rolled back to an older state", c.NodeID)
				c.addEvidence("%s", evidence)
				return
			}
		}
	}
}

// describeLostProgress reports whether proof, a record in the log of source, shows that the
// node of c once had a later epoch or offset. If so, it also describes that evidence.
func (c *Copy) describeLostProgress(proof progressProof, source *Copy) (evidence string, isLost bool) {
	if proof.node != c.NodeID {
		return "", false
	}

	hasOlderEpoch := c.Quorum != nil && c.CurrentEpoch() < proof.epoch
	switch {
	case hasOlderEpoch && source.confirmsEpoch(proof.epoch):
		return fmt.Sprintf("the log of %s shows that node %d had reached epoch %d, but the directory of node %d "+
			"is still at epoch %d",
			source.Title(), c.NodeID, proof.epoch, c.NodeID, c.CurrentEpoch()), true
	case proof.readOffset >= c.latestEnd:
		return fmt.Sprintf("offset %d in the log of %s shows that node %d had read up to offset %d, but the "+
			"log of node %d now ends before offset %d",
			proof.offset, source.Title(), c.NodeID, proof.readOffset, c.NodeID, c.latestEnd), true
	default:
		return "", false
	}
}

// A vote is proof, from a LeaderChange record, that some nodes took part in an election.
type vote struct {
	nodes  []int32 // the leader and the voters that voted for it
	source *Copy   // copy that contains the record
	offset int64   // offset of the record

	// minEpoch and maxEpoch bound the epoch of the election. They are equal if the source's
	// quorum-state file confirms the epoch. Otherwise the epoch may be corrupt, and is only
	// known to be greater than the epoch of the previous batch.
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

// checkLostVotes reports a vote that the node cast in an epoch that c has not reached. It
// skips backups and replacement disks, which are not expected to show the node's last vote.
func (c *Copy) checkLostVotes(votes []vote) {
	if c.Quorum == nil || c.Backup || c.hasFinding(Replaced) {
		return
	}

	lost, possiblyLost := c.findLostVotes(votes)
	switch {
	case lost != nil:
		c.report(Outdated, "node %d has lost the record of its vote in epoch %d because its disk is stale or was "+
			"rolled back", c.NodeID, lost.minEpoch)
		c.addEvidence("the log of %s records the vote at offset %d; the directory of node %d is still at epoch %d",
			lost.source.Title(), lost.offset, c.NodeID, c.CurrentEpoch())
	case possiblyLost != nil:
		c.report(Outdated, "node %d may have lost the record of a vote", c.NodeID)
		c.addEvidence("offset %d in the log of %s records a vote in an epoch that is corrupt or later than that "+
			"node's quorum-state, and the directory of node %d is still at epoch %d",
			possiblyLost.offset, possiblyLost.source.Title(), c.NodeID, c.CurrentEpoch())
	}
}

// findLostVotes looks for votes that the node cast in an epoch that c has not reached. lost
// is the latest vote for which that is certain, or nil. If lost is nil, possiblyLost is a
// vote whose epoch is too uncertain to tell, or nil.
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

// rollbackMessages returns a message for each sign that a node was rolled back, that is,
// restored to an older state of its disk. These are the [Outdated] findings.
func (a *Assessment) rollbackMessages() []string {
	var messages []string
	for _, c := range a.Ranked {
		for _, f := range c.Findings {
			if f.Rule == Outdated.Slug {
				messages = append(messages, f.MessageWithEvidence())
			}
		}
	}
	return messages
}

// unverifiableRollback describes a rollback whose consequences cannot be checked, because
// some copy has no offset in common with the best copy. An epoch and an offset identify a
// record only if no voter votes twice. The result is "" if there is no such rollback.
func (a *Assessment) unverifiableRollback() string {
	messages := a.rollbackMessages()
	if len(messages) == 0 {
		return ""
	}

	for _, c := range a.Ranked[1:] {
		if c.isUsable() && !a.agree(a.Best(), c).Overlap {
			return messages[len(messages)-1]
		}
	}
	return ""
}
