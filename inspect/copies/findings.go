package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The reasons why a copy may lack something that its node once had.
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

func rule(slug, what, why, fix string) *finding.Rule {
	return finding.Register(finding.Rule{Slug: slug, Severity: finding.Warning, What: what, Why: why, Fix: fix})
}

func (c *Copy) has(r *finding.Rule) bool {
	return slices.ContainsFunc(c.Findings, func(f finding.Finding) bool { return f.Rule == r.Slug })
}

// Whole reports whether the copy can be all that its node had. It is known once the copies were assessed.
func (c *Copy) Whole() bool { return len(c.Findings) == 0 }

func (c *Copy) report(r *finding.Rule, format string, args ...any) {
	c.Findings = append(c.Findings, r.At(finding.Place{File: c.Name}, format, args...))
}

// addEvidence adds a line of evidence to the finding that was reported last.
func (c *Copy) addEvidence(format string, args ...any) {
	last := &c.Findings[len(c.Findings)-1]
	*last = last.WithEvidence(fmt.Sprintf(format, args...))
}

// checkCopies says of each copy why it does not count as whole.
func (a *Assessment) checkCopies() {
	votes := a.votes()
	for _, c := range a.Ranked {
		c.Findings = []finding.Finding{}
		if c.broken.Offset > c.End {
			c.report(Damaged, "the latest snapshot is corrupt, and the log segments cannot replace it")
			c.addEvidence("snapshot %s", c.broken.Base)
		}
		switch {
		case c.Prefix != nil && c.End > 0:
			a.checkLog(c)
		case c.Damage != nil:
			c.report(Damaged, "the metadata log is corrupt from the start, so no node can start from it")
		case c.End > 0:
			c.report(Damaged, "the metadata log starts at offset %d, but no snapshot covers the earlier records", c.Start)
		case !c.has(Damaged):
			c.report(Empty, "the metadata log is empty, so this node would vote for any candidate")
		}
		c.findForgotten(votes)
		a.findShorter(c)
	}
}

// findShorter finds proof in other copies that the node had read further than its copy goes. Only voters are sure to have it on the disk.
func (a *Assessment) findShorter(c *Copy) {
	if c.Backup || c.has(Outdated) || c.has(Replaced) || !slices.Contains(a.Voters, c.NodeID) {
		return
	}
	for _, other := range a.Ranked {
		for _, proof := range other.reads {
			switch {
			case proof.node != c.NodeID || c.has(Outdated):
			case c.Quorum != nil && c.CurrentEpoch() < proof.epoch && other.Quorum != nil && other.Quorum.LeaderEpoch >= proof.epoch:
				c.report(Outdated, "node %d was rolled back to an older state", c.NodeID)
				c.addEvidence("offset %d in the log of %s shows that node %d had reached epoch %d, but the provided "+
					"directory has only reached epoch %d",
					proof.offset, other.Title(), c.NodeID, proof.epoch, c.CurrentEpoch())
			case proof.upTo >= c.reached:
				c.report(Outdated, "node %d was rolled back to an older state", c.NodeID)
				c.addEvidence("offset %d in the log of %s shows that node %d had read up to offset %d, but the "+
					"provided log ends before offset %d",
					proof.offset, other.Title(), c.NodeID, proof.upTo, c.reached)
			}
		}
	}
}

func (a *Assessment) checkLog(c *Copy) {
	switch {
	case c.Tail != nil:
		c.report(Damaged, "the metadata log is corrupt at offset %d", c.End)
		c.addEvidence("%s", c.sayTail())
	case c.Prefix.Truncated:
		c.report(Truncated, "the batch after offset %d is truncated or corrupt, and it may have been committed", c.End-1)
	case c.missing != nil:
		c.report(Damaged, "metadata records after offset %d may be lost", c.End-1)
		c.addEvidence("%v", c.missing)
	}
	if d := c.Damage; d != nil && d.Kind == metalog.Overlap && !c.has(Damaged) {
		c.report(Damaged, "the end of the metadata log is unknown because two batches have the same offset")
		c.addEvidence("%v", d)
	}
	if q := c.Quorum; q != nil && q.LeaderEpoch < c.LastEpoch {
		c.report(Unconfirmed, "the log ends in epoch %d, but quorum-state has epoch %d", c.LastEpoch, q.LeaderEpoch)
		c.addEvidence("either quorum-state is stale or the epoch in the log is corrupt")
	}
	if other, at := a.otherEpoch(c); other != nil {
		c.report(Unconfirmed, "the epoch of the batch at offset %d is corrupt", at)
		c.addEvidence("the batch has epoch %d here, but %s has the same batch in epoch %d",
			c.EpochAt(at), other.Title(), other.EpochAt(at))
	}
	if c.Backup && c.InUse != "" {
		c.report(Backup, "the node was running, so the metadata log lacks any records written later")
		c.addEvidence("stop the node, and read its log directory again")
	} else if c.Backup {
		c.report(Backup, "the metadata log is a backup or an earlier state, so it lacks any records written later")
		c.addEvidence("if the node's disk is readable, pass its log directory as well")
	}
	if dir := a.Best().directoryOf(c.NodeID); dir != "" && c.DirectoryID != "" && dir != c.DirectoryID {
		c.report(Replaced, "this disk replaced the original disk of voter %d", c.NodeID)
		c.addEvidence("its directory ID is %s, but the voter set lists %s", c.DirectoryID, dir)
	}
}

// otherEpoch finds a copy that has the same batch in an earlier epoch, and where; nil when there is none.
func (a *Assessment) otherEpoch(c *Copy) (*Copy, int64) {
	for _, other := range a.Ranked {
		if g := a.agree(c, other); other != c && g.SameContent && c.EpochAt(g.At) > other.EpochAt(g.At) {
			return other, g.At
		}
	}
	return nil, 0
}

func (c *Copy) sayTail() string {
	words := fmt.Sprintf("Kafka cannot read %[3]s between offset %[1]d and offset %[2]d",
		c.End, c.Tail.Until-1, text.Count(c.Tail.Records, "record"))
	if len(c.Tail.Topics) > 0 {
		words += ", which affect " + topics(c.Tail.Topics)
	}
	return words
}

func topics(names []string) string {
	if len(names) == 1 {
		return "topic " + names[0]
	}
	return "topics " + text.Some(names)
}

// vote is proof that nodes took part in an epoch.
type vote struct {
	nodes []int32
	// epoch is the earliest that it can have been, possible the latest: no checksum covers epochs, so that one which the copy's quorum-state does
	// not confirm can be wrong. It is certain only that the election came after the batch before it.
	epoch, possible int32
	offset          int64
	in              *Copy
}

// votes returns those that the elections in all logs report.
func (a *Assessment) votes() []vote {
	var votes []vote
	for _, c := range a.Ranked {
		for _, e := range c.elections {
			v := vote{nodes: append([]int32{e.leader}, e.granted...), epoch: e.epoch, possible: e.epoch, offset: e.offset, in: c}
			if !c.confirms(e) {
				if slices.ContainsFunc(a.Ranked, func(other *Copy) bool { return other.hasConfirmed(e) }) {
					continue
				}
				v.epoch = min(e.epoch, c.EpochAt(e.offset-1)+1)
			}
			votes = append(votes, v)
		}
	}
	return votes
}

// confirms reports whether the node had heard of the epoch of an election in its log.
func (c *Copy) confirms(e election) bool { return c.Quorum != nil && c.Quorum.LeaderEpoch >= e.epoch }

// hasConfirmed reports whether the log has the same election, in a confirmed epoch.
func (c *Copy) hasConfirmed(e election) bool {
	return slices.ContainsFunc(c.elections, func(own election) bool {
		return own.offset == e.offset && own.leader == e.leader && slices.Equal(own.granted, e.granted) && c.confirms(own)
	})
}

// findForgotten finds a vote of the node that this copy knows nothing of.
func (c *Copy) findForgotten(votes []vote) {
	if c.Quorum == nil || c.Backup || c.has(Replaced) {
		return
	}
	var last, possible *vote
	for i := range votes {
		switch v := &votes[i]; {
		case !slices.Contains(v.nodes, c.NodeID):
		case c.CurrentEpoch() < v.epoch && (last == nil || last.epoch < v.epoch):
			last = v
		case c.CurrentEpoch() < v.possible:
			possible = v
		}
	}
	switch {
	case last != nil:
		c.report(Outdated, "node %d has lost the record of its vote in epoch %d because its disk is stale or was "+
			"rolled back",
			c.NodeID, last.epoch)
		c.addEvidence("offset %d in the log of %s records the vote, but the provided directory has only reached "+
			"epoch %d",
			last.offset, last.in.Title(), c.CurrentEpoch())
	case possible != nil:
		c.report(Outdated, "node %d may have lost the record of a vote", c.NodeID)
		c.addEvidence("offset %d in the log of %s records a vote in an epoch that is corrupt or later than that "+
			"node's quorum-state, but the provided directory has only reached epoch %d",
			possible.offset, possible.in.Title(), c.CurrentEpoch())
	}
}
