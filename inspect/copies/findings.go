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
	Empty = rule("copy-empty", "The copy has no records, as after formatting a new disk.",
		"An empty voter votes for anybody, so a leader can win that lacks committed records.", "Start it only beside a majority of whole copies.")
	Damaged = rule("copy-damaged", "The log is damaged behind its valid part, or has no valid part.",
		"Kafka truncates the log there when it starts, and does not read what follows.", "Look for a whole copy of the same node, or let the node fetch the log from a leader.")
	Truncated = rule("copy-truncated", "The log ends within a batch.",
		"The batch may have been committed.", "Compare with the copies of other voters.")
	Backup = rule("copy-backup", "The copy is a backup or an earlier state.",
		"The node may have written more since.", "If the disk of the node can be read, use that as well.")
	Replaced = rule("copy-replaced", "The log names another directory of the node as the voter.",
		"This disk came in its place, and may lack what the other had.", "Look for the old disk.")
	Unconfirmed = rule("copy-epoch-unconfirmed", "The log ends in an epoch that the quorum-state of its node does not know.",
		"A node writes quorum-state first. So that file is older than the log, or the epoch is damaged: no checksum covers it.", "Do not trust the epoch. Compare with the copies of other voters.")
	Outdated = rule("copy-outdated", "Another copy proves that the node knew a later epoch than this copy has.",
		"A voter that forgot its vote can vote twice in an epoch, and then two histories can be committed.", "Use a newer copy of the node. Do not start it from this one beside the others.")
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

// checkCopies says of each copy why it does not count as whole.
func (a *Assessment) checkCopies() {
	votes := a.votes()
	for _, c := range a.Ranked {
		c.Findings = []finding.Finding{}
		if c.broken.Offset > c.End {
			c.report(Damaged, "its newest snapshot, %s, is damaged, and its log does not have what was in it", c.broken.Base)
		}
		switch {
		case c.Prefix != nil && c.End > 0:
			a.checkLog(c)
		case c.Damage != nil:
			c.report(Damaged, "it is damaged so early that no node can start from it")
		case c.End > 0:
			c.report(Damaged, "it begins at offset %d, and no snapshot has what was before: no node can start from it", c.Start)
		case !c.has(Damaged):
			c.report(Empty, "it is empty, as after formatting: such a voter votes for anybody")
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
				c.report(Outdated, "node %d had heard of epoch %d when it registered, as offset %d in the log of %s proves, and this copy knows of epoch %d only: the directory was put back to an older state",
					c.NodeID, proof.epoch, proof.offset, other.Title(), c.CurrentEpoch())
			case proof.upTo >= c.reached:
				c.report(Outdated, "node %d had read up to offset %d, as offset %d in the log of %s proves, and this copy ends before offset %d: the directory was put back to an older state",
					c.NodeID, proof.upTo, proof.offset, other.Title(), c.reached)
			}
		}
	}
}

func (a *Assessment) checkLog(c *Copy) {
	switch {
	case c.Tail != nil:
		c.report(Damaged, "%s", c.sayTail())
	case c.Prefix.Truncated:
		c.report(Truncated, "what follows offset %d cannot be read: a batch that was being written when the node died, or a damaged one. It may have been committed", c.End-1)
	case c.missing != nil:
		c.report(Damaged, "metadata records after offset %d may be lost: %v", c.End-1, c.missing)
	}
	if d := c.Damage; d != nil && d.Kind == metalog.Overlap && !c.has(Damaged) {
		c.report(Damaged, "two batches claim the same offset (%v): one of the offsets is damaged, and where the log ends is not known", d)
	}
	if q := c.Quorum; q != nil && q.LeaderEpoch < c.LastEpoch {
		c.report(Unconfirmed, "its log ends in epoch %d, and its quorum-state has heard of epoch %d only: that file is older than the log, or the epoch is damaged", c.LastEpoch, q.LeaderEpoch)
	}
	if other, at := a.otherEpoch(c); other != nil {
		c.report(Unconfirmed, "its batch at offset %d has epoch %d, and %s has the same batch in epoch %d: the later epoch is damaged", at, c.EpochAt(at), other.Title(), other.EpochAt(at))
	}
	if c.Backup {
		c.report(Backup, "it is a backup, or an earlier state: what the node wrote afterwards is not in it. If the node's disk can be read, give that as well")
	}
	if dir := a.Best().directoryOf(c.NodeID); dir != "" && c.DirectoryID != "" && dir != c.DirectoryID {
		c.report(Replaced, "its directory ID is %s, and voter %d is the directory %s: this disk replaced the one that votes", c.DirectoryID, c.NodeID, dir)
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
	words := fmt.Sprintf("it is damaged at offset %d and continues after that, to offset %d, with %s that a node no longer reads",
		c.End, c.Tail.Until-1, text.Count(c.Tail.Records, "record"))
	if len(c.Tail.Topics) > 0 {
		words += " about " + topics(c.Tail.Topics)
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
		c.report(Outdated, "node %d has forgotten a vote: it voted in epoch %d, as offset %d in the log of %s proves, and this copy knows of epoch %d only. The copy was made earlier, or the directory was put back to an older state",
			c.NodeID, last.epoch, last.offset, last.in.Title(), c.CurrentEpoch())
	case possible != nil:
		c.report(Outdated, "node %d may have forgotten a vote: offset %d in the log of %s proves one, in an epoch that is damaged or later than that of its quorum-state, and this copy knows of epoch %d only",
			c.NodeID, possible.offset, possible.in.Title(), c.CurrentEpoch())
	}
}
