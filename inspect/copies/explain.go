// This file turns an Assessment into the sentences that "inspect compare" and "recover" print
// about committed records.

package copies

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Explain returns paragraphs that explain whether the best (most recent) copy of the
// metadata log contains every committed record, and why.
func (a *Assessment) Explain() []string {
	if len(a.Voters) == 0 {
		return []string{"None of the metadata logs lists the voters, so it is unknown which records are committed."}
	}
	if a.Conflict != nil {
		return a.Conflict.Explain()
	}

	var lines []string
	if a.Complete {
		lines = append(lines, a.describeWhyComplete())
	} else {
		lines = append(lines, a.describeWhyIncomplete())
		if dead := sliceutil.Filter(a.Dead, a.HasIntactCopyOf); len(dead) > 0 {
			lines = append(lines, fmt.Sprintf("The log of a voter in --dead (%s) does not count as complete, because "+
				"the disk may have been restored from an earlier state.", text.Nodes("node", dead)))
		}
	}
	lines = append(lines, a.describeOverwrittenCommits()...)
	lines = append(lines, a.describeLostTails()...)
	if line := a.describeObserverRecords(); line != "" {
		lines = append(lines, line)
	}
	lines = append(lines, a.describeCommitted())
	if line := a.describeEpochWithoutRecords(); line != "" {
		lines = append(lines, line)
	}
	return lines
}

// describeWhyComplete explains why the most recent log has every committed record.
func (a *Assessment) describeWhyComplete() string {
	voterCount := len(a.Voters)
	switch {
	case voterCount == 1:
		return "No committed metadata records are missing: the metadata log of the only voter is complete. " +
			"This assumes that the log was not modified or restored after the node stopped."
	case len(a.Missing) == 0:
		return fmt.Sprintf("No committed metadata records are missing: the metadata logs of all %d voters are "+
			"complete. This assumes that no log was modified or restored after its node stopped.", voterCount)
	default:
		return fmt.Sprintf("No committed metadata records are missing. Kafka stores every committed record on "+
			"at least %d of the %d voters. Complete metadata logs were provided for all voters except %s, "+
			"so at least one of the provided logs has each committed record. "+
			"This assumes that no log was modified or restored after its node stopped.",
			a.Majority, voterCount, text.Nodes("node", a.Missing))
	}
}

// describeWhyIncomplete explains why the most recent log may lack committed records. Its
// cases correspond to the conditions in bestHasAllCommitted.
func (a *Assessment) describeWhyIncomplete() string {
	best := a.Best()
	rollback := a.unverifiableRollback()

	switch {
	case rollback != "":
		return fmt.Sprintf("Committed metadata records may be missing: %s. That vote may have elected another "+
			"leader, and metadata logs that have no offsets in common cannot be checked for divergence.", rollback)
	case a.canCommitAlone(a.Missing, a.Voters):
		return fmt.Sprintf("Committed metadata records may be missing: no complete metadata log was provided for "+
			"%s, and %s.", text.Nodes("voter", a.Missing), describeCommitRule(a.Missing, a.Voters))
	case a.earlierVotersCanHaveMore():
		return fmt.Sprintf("Committed metadata records may be missing. The last voter change may not have been "+
			"committed, so the previous voters %s also count. No complete metadata log was provided for %s, and %s.",
			text.IDList(a.Earlier), text.Nodes("voter", a.EarlierMissing),
			describeCommitRule(a.EarlierMissing, a.Earlier))
	case a.Committed.Certain > best.End:
		return fmt.Sprintf("Committed metadata records are missing: all records before offset %d were committed "+
			"(%s), but the most recent metadata log ends before offset %d.",
			a.Committed.Certain, a.Committed.Why, best.End)
	default:
		return fmt.Sprintf("Committed metadata records may be missing: the metadata log of %s may not be the most "+
			"recent, because the node's quorum-state file does not confirm the last epoch in the log.", best.Title())
	}
}

// describeCommitRule explains why the missing voters can have committed records without
// the other voters. It assumes that canCommitAlone is true for them.
func describeCommitRule(missing, voters []int32) string {
	needed := majority.Of(len(voters))
	switch {
	case len(voters) == 1:
		return "a single voter commits records on its own"
	case len(missing) < needed:
		// Only a dynamic quorum can commit records with less than a majority.
		return fmt.Sprintf("half of %d voters can add or remove a voter on their own and then commit records with "+
			"the new voter set", len(voters))
	default:
		return fmt.Sprintf("%d of %d voters are enough to commit records", needed, len(voters))
	}
}

// describeOverwrittenCommits returns a paragraph for each history with committed records
// at offsets where the best copy has different records.
func (a *Assessment) describeOverwrittenCommits() []string {
	var lines []string
	best := a.Best()
	otherHistories := a.Histories()[1:] // the first history is the best copy itself
	for _, c := range otherHistories {
		agreement := a.agree(best, c)
		committed := a.provenCommitted(c, anyEpoch)
		if !agreement.Diverged || committed.Certain <= agreement.At {
			continue
		}

		line := fmt.Sprintf("The metadata log of %s is the most recent but lacks committed records. "+
			"The log of %s is committed up to offset %d (%s), but %s has different records starting at offset %d. "+
			"To see the differences, run '%s'.",
			best.Title(), c.Title(), committed.Certain-1, committed.Why, best.Title(), agreement.At,
			finding.NewCommand("kraftctl", "inspect", "diff", best.Name, c.Name))
		lines = append(lines, line)
	}
	return lines
}

// describeLostTails returns a paragraph for each damaged copy with readable records beyond
// the end of the best copy. It describes only the records that no usable copy has.
func (a *Assessment) describeLostTails() []string {
	subject := "Metadata records"
	if a.Complete {
		subject = "Uncommitted metadata records" // the best copy has all committed ones
	}

	var lines []string
	bestEnd := a.Best().End
	for _, c := range a.Ranked {
		tail := c.Tail
		if tail == nil || tail.Until <= bestEnd {
			continue
		}
		lostFrom := tail.firstLostOffset(a.Ranked)
		if lostFrom >= tail.Until {
			continue
		}

		line := fmt.Sprintf("%s are lost: %s had records up to offset %d, but the most recent usable "+
			"metadata log ends at offset %d.", subject, c.Title(), tail.Until-1, bestEnd-1)
		if created := tail.created.namesFrom(lostFrom); len(created) > 0 {
			line += fmt.Sprintf(" The lost records include the creation of %s.", FormatTopics(created))
		}
		if affected := tail.affected.namesFrom(lostFrom); len(affected) > 0 {
			line += fmt.Sprintf(" Some lost records can still be decoded, and they affect %s. To list those records, "+
				"run '%s'.", FormatTopics(affected), c.DumpCommand(lostFrom))
		}
		lines = append(lines, line)
	}
	return lines
}

// describeObserverRecords describes the records that only an observer has. It returns "" if
// there are none.
func (a *Assessment) describeObserverRecords() string {
	var votersEnd int64
	bestVoter, found := sliceutil.Find(a.Ranked, func(c *Copy) bool { return a.isVoter(c.NodeID) })
	if found {
		votersEnd = bestVoter.End
	}

	best := a.Best()
	if a.isVoter(best.NodeID) || votersEnd >= best.End {
		return ""
	}
	return fmt.Sprintf("The metadata log of %s, an observer, contains offsets %d to %d, which are not in the "+
		"provided log of any voter. Either the log of the leader that wrote those records was not provided, or "+
		"that leader has lost them.", best.Title(), votersEnd, best.End-1)
}

// describeCommitted states which offsets are known to be committed.
func (a *Assessment) describeCommitted() string {
	if a.Committed.Certain > 0 {
		return fmt.Sprintf("All records before offset %d are known to be committed: %s.",
			a.Committed.Certain, a.Committed.Why)
	}
	return fmt.Sprintf("The provided logs do not show which records were committed. They contain neither a usable "+
		"snapshot nor proof that a majority (%s) replicated the records.", text.Count(a.Majority, "voter"))
}

// describeEpochWithoutRecords reports an epoch that appears in a quorum-state file but is
// later than the last epoch of the best copy. It returns "" if there is no such epoch.
func (a *Assessment) describeEpochWithoutRecords() string {
	epoch := a.CurrentEpoch()
	if epoch <= a.Best().LastEpoch {
		return ""
	}

	consequence := "Any records written in that epoch are missing."
	if a.Complete {
		consequence = "Any records written in that epoch are missing, but they were not committed."
	}

	// Prefer the node that knows most about the epoch.
	var candidate, bystander *Copy
	for _, c := range a.Ranked {
		if c.Quorum == nil || c.Quorum.LeaderEpoch != epoch {
			continue
		}
		switch {
		case c.Quorum.LeaderID >= 0:
			return fmt.Sprintf("According to %s, the leader of epoch %d was node %d, but no provided log contains "+
				"records from that epoch. %s", c.Title(), epoch, c.Quorum.LeaderID, consequence)
		case c.hasNodeID() && c.Quorum.VotedID == c.NodeID:
			candidate = c
		case bystander == nil:
			bystander = c
		}
	}

	switch {
	case candidate != nil:
		return fmt.Sprintf("No provided log contains records from epoch %d, in which %s was a candidate "+
			"for leader. An epoch without records does not by itself indicate data loss. Before Kafka 4.0, a node "+
			"that cannot win an election starts a new epoch about once per second.", epoch, candidate.Title())
	case bystander != nil:
		return fmt.Sprintf("No provided log contains records from epoch %d, which %s reached without learning who "+
			"the leader was. %s", epoch, bystander.Title(), consequence)
	default:
		return ""
	}
}

// FormatOffsets formats the offsets from start up to end (exclusive), for example as "0-41".
func FormatOffsets(start, end int64) string {
	switch {
	case end <= 0:
		return "none"
	case end <= start:
		return fmt.Sprintf("snapshot at offset %d", end)
	}
	return fmt.Sprintf("%d-%d", start, end-1)
}

// FormatTopics returns "topic a" or "topics" followed by an abbreviated list.
func FormatTopics(names []string) string {
	if len(names) == 1 {
		return "topic " + names[0]
	}
	return "topics " + text.JoinFirstTen(names)
}

// DumpCommand returns the command that prints the records of the copy from an offset on.
func (c *Copy) DumpCommand(from int64) finding.Command {
	return finding.NewCommand("kraftctl", "inspect", "dump", c.Name, "--from", fmt.Sprint(from))
}
