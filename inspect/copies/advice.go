// This file turns an Assessment into advice on which voters are safe to start.

package copies

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// StartAdvice explains which surviving voters can be started now,
// and in which order.
func (a *Assessment) StartAdvice() finding.Fix {
	if a.Conflict == nil && len(a.Start) > 0 {
		return a.describeSafeStart()
	}
	return a.describeUnsafeStart()
}

// ExplainStart returns paragraphs that state what a start of the surviving voters would do. Unlike
// [Assessment.StartAdvice], they have warnings but no steps.
func (a *Assessment) ExplainStart() []string {
	if a.Conflict != nil || len(a.Start) == 0 {
		return []string{a.describeUnsafeStart().Text}
	}

	var paragraphs []string
	byVoter := a.voterCopies()
	for _, id := range a.Start {
		if c := byVoter[id]; c.SnapshotFault == nil && c.newestCorruptSnapshot().Offset > 0 {
			paragraphs = append(paragraphs, fmt.Sprintf(
				"Kafka will fail to start on %s, because snapshot %s is corrupt.",
				c.Title(), c.Log.Path(c.newestCorruptSnapshot().Base)))
		}
	}

	nodes := text.Nodes("node", a.Start)
	if a.HasIntactCopyOf(a.Start[0]) {
		paragraphs = append(paragraphs, fmt.Sprintf("A leader elected by %s will have every committed record.", nodes))
	} else {
		paragraphs = append(paragraphs, fmt.Sprintf("The metadata log of %s is damaged, but Kafka will keep every "+
			"valid record, and no other given log has more records.", nodes))
	}
	for _, id := range a.Hold {
		// The records after the damage are readable, so the other paragraphs call this log complete.
		if c := byVoter[id]; c != nil && c.IsComplete() && c.Damage != nil && c.Loss != nil {
			paragraphs = append(paragraphs, fmt.Sprintf("The metadata log of %s is damaged. "+
				"Kafka will delete some of its valid records at startup.", c.Title()))
		}
	}
	if len(a.Hold) > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("Do not start %s before a leader is elected, because a vote "+
			"with an incomplete log can elect a leader that lacks committed records.", text.Nodes("node", a.Hold)))
	}
	if len(a.Unread) > 0 {
		paragraphs = append(paragraphs, a.UnreadAdvice().Text)
	}
	return paragraphs
}

// describeUnsafeStart explains why no voter can be started now.
func (a *Assessment) describeUnsafeStart() finding.Fix {
	voterCount := len(a.Voters)
	survivors := "any voter"
	if len(a.Surviving) > 0 {
		survivors = text.Nodes("node", a.Surviving)
	}
	completeSurvivorCount := len(a.Surviving) - len(a.Hold)
	start := finding.Start(a.Surviving...)

	switch {
	case a.Conflict != nil:
		return finding.Forbidf(start,
			"Do not start %s. The metadata logs have diverged, and more than one version of "+
				"the log may contain committed records.", survivors)
	case len(a.Surviving) < a.Majority:
		return finding.Fixf("No leader can be elected: only %d of %s survived, and a majority requires %d.",
			len(a.Surviving), text.Count(voterCount, "voter"), a.Majority)
	case a.StartDependsOnUnread():
		return finding.Forbidf(start,
			"Do not start %s yet: a safe election requires %s.",
			survivors, text.Count(a.Majority, "complete log")).Then(a.UnreadAdvice())
	case completeSurvivorCount >= a.Majority:
		// Enough logs are complete, so only a rolled-back node can have left a.Start empty.
		return finding.Forbidf(start,
			"Do not start %s: %s.", survivors, a.unverifiableRollback()).
			Thenf("The elected leader could lack committed records, and the followers would then delete those records.")
	case voterCount == 1:
		return finding.Forbidf(start,
			"Do not start %[1]s: its metadata log is incomplete. As the only voter, %[1]s would "+
				"become the leader even if it lacks committed records.", survivors)
	default:
		return finding.Forbidf(start,
			"Do not start %s: the metadata log is incomplete on %s, and a safe "+
				"election requires %s.", survivors, text.Nodes("node", a.Hold), text.Count(a.Majority, "complete log")).
			Thenf("The voters could elect a leader that lacks committed records, and the followers " +
				"would then delete those records.")
	}
}

// describeSafeStart explains how to start the voters in a.Start, which must not be empty.
func (a *Assessment) describeSafeStart() finding.Fix {
	nodes := text.Nodes("node", a.Start)
	start := finding.Start(a.Start...)
	var steps finding.Fix
	switch {
	case len(a.Hold) > 0:
		steps = finding.Fixf("Start %s first, so that the elected leader has every committed record.", nodes).
			Does(start).
			Thenf("Start %s only after a leader is elected.", text.Nodes("node", a.Hold)).Does(finding.Start(a.Hold...))
	case !a.HasIntactCopyOf(a.Start[0]):
		steps = finding.Fixf("It is safe to start %s. Its metadata log is damaged, but Kafka will keep every valid "+
			"record, and no other given log has more records.", nodes).Does(start)
	case len(a.Start) == 1:
		steps = finding.Fixf("It is safe to start %s, which has every committed record.", nodes).Does(start)
	default:
		steps = finding.Fixf("It is safe to start %s. Whichever node is elected leader will have every "+
			"committed record.", nodes).Does(start)
	}

	var fix finding.Fix
	for _, move := range a.CorruptSnapshotAdvice() {
		fix = fix.Then(move)
	}
	fix = fix.Then(steps.Risky(risky.StartCompleteVoters, risky.Observed{risky.ElectionKeepsRecords: len(a.Start) > 0}))
	if len(a.Unread) > 0 {
		fix = fix.Then(a.UnreadAdvice())
	}
	return fix
}

// UnreadAdvice warns against starting the voters in a.Unread, which must not be empty.
func (a *Assessment) UnreadAdvice() finding.Fix {
	unread := text.Nodes("node", a.Unread)
	return finding.Fixf("No metadata log was read from %s.", unread).
		Thenf("Before you start %s, run the command again with the log directories of all surviving voters, "+
			"because a node deletes the metadata records that the leader lacks.", unread)
}

// CorruptSnapshotAdvice returns an instruction for each voter in a.Start whose newest
// snapshot is corrupt or contradicts its log. Such a node fails to start, or loads the wrong state.
func (a *Assessment) CorruptSnapshotAdvice() []finding.Fix {
	var fixes []finding.Fix
	byVoter := a.voterCopies()
	for _, id := range a.Start {
		c := byVoter[id]
		switch fault := c.SnapshotFault; {
		case fault != nil && fault.IsRedundant:
			fixes = append(fixes, c.moveSnapshotsFix("contradictory", fault.Snapshots, fault.IsRedundant))
		case c.newestCorruptSnapshot().Offset > 0:
			fixes = append(fixes, c.moveSnapshotsFix("corrupt", c.corruptSnapshotNames(), c.coversCorruptSnapshots()))
		}
	}
	return fixes
}

// RedundantSnapshots returns the file names of the corrupt snapshots that a node would try to load,
// if they are the only damage and the other files have the same metadata.
func (c *Copy) RedundantSnapshots() []string {
	if len(c.corruptSnapshots) == 0 || c.Damage != nil || !c.coversCorruptSnapshots() {
		return nil
	}
	return c.corruptSnapshotNames()
}

func (c *Copy) corruptSnapshotNames() []string {
	return sliceutil.Map(c.corruptSnapshots, func(name metalog.Name) string { return name.Base })
}

// coversCorruptSnapshots reports whether the other files have the metadata of c.corruptSnapshots,
// which must not be empty.
func (c *Copy) coversCorruptSnapshots() bool {
	// The valid part of a usable log has no gaps, and starts at offset 0 or at a valid snapshot.
	// The snapshot at offset 0 precedes the segments, so they cannot replace it.
	isCovered := c.isUsable() && c.End >= c.newestCorruptSnapshot().Offset && c.corruptSnapshots[0].Offset > 0
	return isCovered && !c.SnapshotFault.Is(metalog.OtherHistory)
}

// moveSnapshotsFix returns the advice to move the named snapshots, which adjective describes. It is
// withheld unless the other files have the same metadata.
func (c *Copy) moveSnapshotsFix(adjective string, names []string, isCovered bool) finding.Fix {
	paths := sliceutil.Map(names, c.Log.Path)
	noun := "snapshot"
	if len(paths) > 1 {
		noun = "snapshots"
	}
	return finding.Fixf("Before you start %s, move its %s %s %s out of the log directory. The log segments "+
		"contain the same metadata.", c.Title(), adjective, noun, strings.Join(paths, " and ")).
		Risky(risky.MoveCorruptSnapshot, risky.Observed{risky.SegmentsCoverSnapshot: isCovered})
}
