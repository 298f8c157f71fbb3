package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// These rules are the reasons why a copy may lack records that its node once had.
var (
	Empty = rule("copy-empty",
		"A node's metadata log contains no records, as on a newly formatted disk.",
		"A voter with an empty log votes for any candidate, so a controller that lacks committed records can be "+
			"elected leader.",
		"Start this node only after a majority of the voters is running with complete metadata logs.")
	Damaged = rule("copy-damaged",
		"A node's metadata log is corrupt, either from the start or after some valid records.",
		"On startup, Kafka truncates the log at the first corrupt batch and ignores all later records.",
		"If the other controllers have a leader, let the node fetch the metadata log from the leader again. "+
			"Otherwise, use an intact copy of this node's log directory, if you have one.")
	Truncated = rule("copy-truncated",
		"A node's metadata log ends in the middle of a record batch.",
		"The incomplete batch cannot be read. If the batch was committed, this node lacks committed metadata "+
			"records.",
		"Run 'kraftctl inspect compare' on the log directories of all voters to see whether another voter has "+
			"the complete batch.")
	Backup = rule("copy-backup",
		"A node's metadata log was read from a backup, or only up to an earlier point, so it may not show the "+
			"node's latest state.",
		"The node may have written more metadata records later, and those records are missing from the "+
			"comparison.",
		"If the node's disk is still readable, pass the node's log directory to the command as well.")
	Replaced = rule("copy-replaced",
		"A voter's metadata log is on a replacement disk. The directory ID in its meta.properties differs from "+
			"the directory ID that the quorum has recorded for the voter.",
		"The replacement disk may lack committed metadata records that were on the voter's original disk.",
		"If the voter's original disk is still readable, pass the log directory on that disk to the command "+
			"instead.")
	Unconfirmed = rule("copy-epoch-unconfirmed",
		"A leader epoch in a node's metadata log may be corrupt. The epoch is higher than the epoch in the "+
			"node's quorum-state file, or higher than the epoch of the same batch on another node.",
		"Kafka elects the controller whose log ends in the highest epoch, so a wrong epoch can make a stale log "+
			"look like the most recent one. Batch checksums do not cover the epoch. A stale quorum-state file "+
			"causes the same mismatch.",
		"Do not choose this node as the most up to date because of its epoch. Run 'kraftctl inspect compare' on "+
			"the log directories of all voters to see which has the most recent records.")
	Outdated = rule("copy-outdated",
		"A node's metadata log is older than a state that the node had already reached, for example because its "+
			"disk was restored from a snapshot. Another node's log shows that this node had reached a later epoch "+
			"or offset.",
		"The node may have lost committed records or the record of a vote. A voter that votes twice in one "+
			"epoch can cause a split brain.",
		"Use a more recent copy of this node's log directory, if you have one. Do not start the node with the "+
			"stale metadata log alongside the other voters.")
)

// rule registers a rule with severity warning.
func rule(slug, what, why, fix string) *finding.Rule {
	return finding.Register(finding.Rule{Slug: slug, Severity: finding.Warning, What: what, Why: why, Fix: fix})
}

// IsComplete reports whether the copy is complete, that is, whether nothing suggests that its
// node once had more records. The result is valid only after [Assess].
func (c *Copy) IsComplete() bool { return len(c.Findings) == 0 }

func (c *Copy) hasFinding(r *finding.Rule) bool {
	return slices.ContainsFunc(c.Findings, func(f finding.Finding) bool { return f.Rule == r.Slug })
}

// report adds a finding of rule r to the copy.
func (c *Copy) report(r *finding.Rule, format string, args ...any) {
	c.Findings = append(c.Findings, r.At(finding.Place{File: c.Name}, format, args...))
}

// addEvidence adds a line of evidence to the finding that was reported last.
func (c *Copy) addEvidence(format string, args ...any) {
	last := &c.Findings[len(c.Findings)-1]
	*last = last.WithEvidence(fmt.Sprintf(format, args...))
}

// checkCopies sets the Findings of every copy.
func (a *Assessment) checkCopies() {
	votes := a.collectVotes()
	for _, c := range a.Ranked {
		c.Findings = []finding.Finding{}
		if c.corruptSnapshot.Offset > c.End {
			c.report(Damaged, "the latest snapshot is corrupt, and the log segments cannot replace it")
			c.addEvidence("snapshot %s", c.corruptSnapshot.Base)
		}

		hasValidRecords := c.Prefix != nil && c.End > 0
		switch {
		case hasValidRecords:
			c.checkLogEnd()
			a.checkEpochs(c)
			a.checkOrigin(c)
		case c.Damage != nil:
			c.report(Damaged, "the metadata log is corrupt from the start, so no node can start from it")
		case c.End > 0:
			c.report(Damaged, "the metadata log starts at offset %d, but no snapshot covers the earlier records",
				c.Start)
		case !c.hasFinding(Damaged):
			c.report(Empty, "the metadata log is empty, so this node would vote for any candidate")
		}

		// These checks depend on the findings above.
		c.checkLostVotes(votes)
		a.checkLostProgress(c)
	}
}

// checkLogEnd reports evidence that the log once continued after its valid part.
func (c *Copy) checkLogEnd() {
	switch {
	case c.Tail != nil:
		c.report(Damaged, "the metadata log is corrupt at offset %d", c.End)
		c.addEvidence("%s", c.describeTail())
	case c.Prefix.Truncated:
		c.report(Truncated, "the batch after offset %d is truncated or corrupt, and it may have been committed",
			c.End-1)
	case c.missingSegments != nil:
		c.report(Damaged, "metadata records after offset %d may be lost", c.End-1)
		c.addEvidence("%v", c.missingSegments)
	}

	hasOverlap := c.Damage != nil && c.Damage.Kind == metalog.Overlap
	if hasOverlap && !c.hasFinding(Damaged) {
		c.report(Damaged, "the end of the metadata log is unknown because two batches have the same offset")
		c.addEvidence("%v", c.Damage)
	}
}

// describeTail summarizes c.Tail, which must not be nil.
func (c *Copy) describeTail() string {
	description := fmt.Sprintf("Kafka cannot read %s between offset %d and offset %d",
		text.Count(c.Tail.Records, "record"), c.End, c.Tail.Until-1)
	if len(c.Tail.Topics) > 0 {
		description += ", which affect " + formatTopics(c.Tail.Topics)
	}
	return description
}

// checkEpochs reports epochs in c that may be too high. No checksum covers the epoch of a
// batch, so only quorum-state and the other copies can reveal that it is corrupt.
func (a *Assessment) checkEpochs(c *Copy) {
	if q := c.Quorum; q != nil && q.LeaderEpoch < c.LastEpoch {
		c.report(Unconfirmed, "the log ends in epoch %d, but quorum-state has epoch %d", c.LastEpoch, q.LeaderEpoch)
		c.addEvidence("either quorum-state is stale or the epoch in the log is corrupt")
	}

	for _, other := range a.Ranked {
		agreement := a.agree(c, other)
		at := agreement.At
		differsOnlyInEpoch := other != c && agreement.SameContent
		if differsOnlyInEpoch && c.EpochAt(at) > other.EpochAt(at) {
			c.report(Unconfirmed, "the epoch of the batch at offset %d is corrupt", at)
			c.addEvidence("the batch has epoch %d here, but %s has the same batch in epoch %d",
				c.EpochAt(at), other.Title(), other.EpochAt(at))
			return
		}
	}
}

// checkOrigin reports a copy that is not the current state of its node's original disk.
func (a *Assessment) checkOrigin(c *Copy) {
	if c.Backup && c.InUse != "" {
		c.report(Backup, "the node was running, so the metadata log lacks any records written later")
		c.addEvidence("stop the node, and read its log directory again")
	} else if c.Backup {
		c.report(Backup, "the metadata log is a backup or an earlier state, so it lacks any records written later")
		c.addEvidence("if the node's disk is readable, pass its log directory as well")
	}

	registeredID := a.Best().voterDirectoryID(c.NodeID)
	bothIDsKnown := registeredID != "" && c.DirectoryID != ""
	if bothIDsKnown && registeredID != c.DirectoryID {
		c.report(Replaced, "this disk replaced the original disk of voter %d", c.NodeID)
		c.addEvidence("its directory ID is %s, but the voter set lists %s", c.DirectoryID, registeredID)
	}
}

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
			minEpoch := e.epoch
			if !c.confirmsEpoch(e.epoch) {
				if a.hasConfirmedElection(e) {
					continue // another copy provides a reliable epoch
				}
				minEpoch = min(e.epoch, c.EpochAt(e.offset-1)+1)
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

	var lost, possiblyLost *vote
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
