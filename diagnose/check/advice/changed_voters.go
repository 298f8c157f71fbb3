// This file chooses the fix for a node whose controller.quorum.voters has changed, and for
// the two leaders that a wrong fix causes. TestAddStaticVoters in package conformance follows
// the fixes on Kafka 3.7.2.

package advice

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// voterChangeState is how far a change of the voters has come, as seen from a stopped node
// that last ran with the old voters.
type voterChangeState int

const (
	changeUnknown      voterChangeState = iota // the new voters may have elected a leader
	changeNotStarted                           // the new voters cannot have elected a leader
	leaderHasOldVoters                         // a leader runs, but the new voters have not caught up with it
	leaderHasRecords                           // the leader's log contains the node's whole log
	leaderHasTopics                            // the logs differ, but the leader has all of the node's topics
	leaderLacksTopics                          // the leader has the same origin, but lacks some topics
	leaderStartedEmpty                         // the leader has nothing in common with the node
	leaderUnproven                             // a leader runs, but its log proves nothing or was not read
)

// VoterChange holds the facts on which the fix for a node depends.
type VoterChange struct {
	nodeID     int32
	oldVoters  []int32
	newVoters  []int32
	hasLeader  bool
	comparison facts.Fact[facts.LeaderComparison]

	// neverRan lists the nodes whose disks were seen to have no trace of an earlier start.
	neverRan []int32
}

// added returns the voters that are only in the new list.
func (c VoterChange) added() []int32 {
	return sliceutil.Reject(c.newVoters, func(id int32) bool { return slices.Contains(c.oldVoters, id) })
}

// state classifies the change.
func (c VoterChange) state() voterChangeState {
	if !c.hasLeader {
		// A quorum that is stopped now may have had a leader earlier, so silence proves nothing.
		mayHaveRun := sliceutil.Reject(c.newVoters, func(id int32) bool {
			return id == c.nodeID || slices.Contains(c.neverRan, id)
		})
		if majority.Reached(len(mayHaveRun), len(c.newVoters)) {
			return changeUnknown
		}
		return changeNotStarted
	}

	comparison := c.comparison.Value
	switch {
	case !c.comparison.Known() || comparison.Coverage == copies.Unproven:
		return leaderUnproven
	case comparison.Coverage == copies.OtherHistory:
		return leaderStartedEmpty
	case comparison.Coverage == copies.LacksTopics:
		return leaderLacksTopics
	case !c.isLeaderReadyForNewVoters():
		return leaderHasOldVoters
	case comparison.Coverage == copies.AllRecords:
		return leaderHasRecords
	default:
		return leaderHasTopics
	}
}

// isLeaderReadyForNewVoters reports whether the leader uses the new voters, or voters are only
// being added and all of them have caught up. Otherwise, the node could form a second quorum
// with the other new voters.
func (c VoterChange) isLeaderReadyForNewVoters() bool {
	leader := &c.comparison.Value.Leader
	if slices.Equal(leader.VoterIDs(), c.newVoters) {
		return true
	}
	added := c.added()
	onlyAdds := len(c.oldVoters)+len(added) == len(c.newVoters)
	return onlyAdds && !slices.ContainsFunc(added, func(id int32) bool {
		return id != c.nodeID && leader.Follower(id) == nil
	})
}

// Observed returns the facts on which the risky fixes for the change rely.
func (c VoterChange) Observed() risky.Observed {
	state := c.state()
	isCompared := c.comparison.Known() && c.comparison.Value.Coverage != copies.Unproven
	return risky.Observed{
		risky.NewVotersHaveNoLeader:  !c.hasLeader || state == leaderHasOldVoters || state == leaderStartedEmpty,
		risky.LeaderHasNodeHistory:   isCompared && c.comparison.Value.HasHistory(),
		risky.DivergedTopicsAreKnown: isCompared,
	}
}

// VoterChangeOf returns the facts about a node for which HasChangedVoters is true.
func VoterChangeOf(p *check.Pass, n *check.Node) VoterChange {
	change := VoterChange{
		nodeID:     n.NodeID,
		oldVoters:  n.Facts.RecordedVoters(),
		newVoters:  n.VoterIDs(),
		hasLeader:  p.Cluster.LiveMetadata.Known() || p.Cluster.LeaderQuery() != nil,
		comparison: n.Facts.LeaderComparison,
	}
	for _, other := range p.Nodes {
		// A missing directory proves nothing, because the node may run on another machine.
		isFormatted := other.MetadataDirectory().Meta.Value.ClusterID != ""
		if isFormatted && other.Facts.HasNoMetadataRecords() {
			change.neverRan = append(change.neverRan, other.NodeID)
		}
	}
	return change
}

// WithVoterAdvice returns f with the evidence, consequence and fix for a node whose voters
// have changed.
func WithVoterAdvice(p *check.Pass, f finding.Finding, n *check.Node) finding.Finding {
	change := VoterChangeOf(p, n)
	comparison := change.comparison.Value
	leader := LeaderTitle(comparison)
	if change.comparison.Known() {
		f = f.WithEvidence(
			fmt.Sprintf("%s is the quorum leader, with voters %s", leader, text.IDList(comparison.Leader.VoterIDs())),
			comparison.Describe(leader, n.Title()))
	}

	restoreOld := restoreOldVotersFix(n, change)
	keepStopped := finding.Forbidf(finding.Start(n.NodeID), "Keep %s stopped, and keep its quorum-state.", n.Title())
	keepNew := finding.Fixf("Keep the new %s.", config.VotersKey)
	const secondLeaderRisk = "With the old voters, the node could become a second leader (split brain)."
	observed := change.Observed()
	rejoin := RejoinOf(p, n.NodeID, comparison)
	switch change.state() {
	case changeNotStarted:
		f.Fix = finding.Casef("To undo the change").Then(restoreOld).Risky(risky.RestoreOldVoters, observed)

	case changeUnknown:
		f.Why = "New voters can elect a leader with an empty log and lose all metadata. " +
			"If they have had a leader, the old voters can cause a split brain."
		f.Fix = fixForUnknownChange(p, n, change).Risky(risky.RestoreOldVoters, observed)

	case leaderHasOldVoters:
		f.Why = "With the new voters, the node could form a second quorum next to the running one (split brain)."
		f.Fix = finding.Fixf("Set %s on %s to the leader's voters %s.",
			config.VotersKey, n.Title(), text.IDList(comparison.Leader.VoterIDs())).
			Then(StartFix(n)).
			Risky(risky.RestoreOldVoters, observed)

	case leaderHasRecords:
		file := filepath.Join(n.MetadataLogDir, metalog.PartitionDir, "quorum-state")
		f.Why = "The node cannot rejoin the quorum while quorum-state lists the old voters. " + secondLeaderRisk
		f.Fix = keepNew.Thenf("Move quorum-state aside.").Run(finding.MoveAsideAs(file, ".old")).
			Then(StartFix(n)).
			Risky(risky.AcceptNewVoters, observed)

	case leaderHasTopics:
		f.Why = "Any metadata changes that only this node has will be lost when it rejoins. " + secondLeaderRisk
		f.Fix = keepNew.Then(rejoin.Advice(comparison.HasHistory()))

	case leaderLacksTopics:
		f.Why = fmt.Sprintf("If %s follows the leader, the cluster will lose %s. %s",
			n.Title(), copies.FormatTopics(comparison.NodeOnlyTopics), secondLeaderRisk)
		f.Fix = keepStopped.
			Casef("To keep its metadata instead of the leader's").Thenf("See 'kraftctl recover --help'.").
			Casef("If you accept the loss").
			Thenf("Back up the log directories of %s.", n.Title()).Then(keepNew).Then(rejoin.Steps()).
			Risky(risky.DiscardDivergedLog, observed)

	case leaderStartedEmpty:
		f.Why = fmt.Sprintf("The new voters have elected a leader with an empty log, so %s may hold the only copy "+
			"of the metadata. If that node follows the leader, the cluster will lose all of its earlier topics. If "+
			"the old voters cannot be restored, 'kraftctl recover' can use the node's log.", n.Title())
		f.Fix = keepStopped.Then(StepsToDiscardQuorum(p, comparison, change.added())).Then(restoreOld).
			Risky(risky.DiscardDivergedLog, observed).
			Risky(risky.RestoreOldVoters, observed)

	case leaderUnproven:
		if !change.comparison.Known() {
			f = f.WithEvidence("a quorum leader is running, but its metadata log was not compared with this node's")
		}
		f.Why = "If the leader lacks this node's topics, following the leader will lose them. " + secondLeaderRisk
		f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Keep %s stopped, and change nothing yet.", n.Title()).
			Thenf("Check whether the leader has the node's metadata.").
			Run(finding.NewCommand("kraftctl", "inspect", "diff", n.Facts.MetadataLogPath(),
				LeaderAddress(p, comparison)).With(p.Cluster.Access.ControllerFlags()...)).
			Casef("If the leader lacks topics that you have not deleted").Thenf("See 'kraftctl recover --help'.").
			Casef("Otherwise").Thenf("Follow the runbook.").
			See(votersRunbook)
	}
	return f
}

// votersRunbook is the help topic that explains how to change the voters of a static quorum.
const votersRunbook = "static-voters"

// fixForUnknownChange lets the operator find out whether the new voters have had a leader.
func fixForUnknownChange(p *check.Pass, n *check.Node, change VoterChange) finding.Fix {
	ids := sliceutil.Reject(change.newVoters, func(id int32) bool { return id == n.NodeID })
	others := text.Nodes("node", ids)

	// An old voter has a log whether or not it has run with the new voters.
	neverRun := "with the new voters"
	if slices.Equal(ids, change.added()) {
		neverRun = "(no .log file in " + metalog.PartitionDir + ")"
	}
	return n.ForbidStart().
		Casef("If %s have never run %s", others, neverRun).
		Then(restoreOldVotersFix(n, change)).
		Casef("Otherwise").
		Thenf("Start %s, but no broker.", others).Does(finding.Start(ids...)).
		Thenf("When they have a leader, run:").Run(n.DoctorCommand().With(p.VersionFlag()...))
}

// restoreOldVotersFix returns the steps that undo a change. If n is the only old voter and remains
// one, the last step adds the new voters.
func restoreOldVotersFix(n *check.Node, change VoterChange) finding.Fix {
	fix := finding.Fixf("Set %s on %s to the old voters %s.",
		config.VotersKey, n.Title(), text.IDList(change.oldVoters)).
		Then(StartFix(n)).
		See(votersRunbook)
	isSoleVoter := slices.Equal(change.oldVoters, []int32{n.NodeID})
	if !isSoleVoter || !slices.Contains(change.newVoters, n.NodeID) {
		return fix
	}

	// Together, the new voters could elect each other before they have found the existing leader.
	return fix.Thenf("Follow the runbook to add one new voter at a time.").Does(finding.Start(change.added()...))
}

// RejoinOf describes a node that must replace its metadata log with that of the leader in comparison.
func RejoinOf(p *check.Pass, id int32, comparison facts.LeaderComparison) copies.Rejoin {
	rejoin := copies.Rejoin{
		NodeID:          id,
		Node:            fmt.Sprintf("node %d", id),
		Leader:          LeaderTitle(comparison),
		MetadataVersion: infer.MetadataVersion(p),
		Snapshot:        comparison.Snapshot,
	}
	if n := p.LocalNode(id); n != nil {
		rejoin.LogDir = n.MetadataLogDir
	}
	return rejoin
}

// CheckBrokersFirst accompanies advice that leaves brokers without a metadata log before their
// future leader can be queried. replicas.UnlistedReplicasCheck then decides for each of them.
const CheckBrokersFirst = "Before you start a broker without its metadata log, wait for a quorum leader, and " +
	"check with 'kraftctl preflight' whether the broker needs a copy of the leader's log."

// StepsToDiscardQuorum explains how to reset the voters that have elected the leader in comparison.
func StepsToDiscardQuorum(p *check.Pass, comparison facts.LeaderComparison, voters []int32) finding.Fix {
	leaderID := comparison.Leader.LeaderID
	return finding.Fixf("Stop %s and every broker that follows node %d.", text.Nodes("node", voters), leaderID).
		Does(finding.Stop(voters...)).
		Thenf("Make sure that you can lose everything that was created under node %d%s.",
			leaderID, IncludingTopics(comparison.LeaderOnlyTopics)).
		Then(MoveLogsAsideFix(p, voters...)).
		Thenf(CheckBrokersFirst)
}

// MoveLogsAsideFix returns the step that moves the metadata logs of the nodes aside that an earlier
// step has stopped. The command has their paths only if all of their configurations are known.
func MoveLogsAsideFix(p *check.Pass, ids ...int32) finding.Fix {
	const move = "Move the metadata log aside on each node that you stopped."
	var commands []finding.Command
	for _, id := range ids {
		n := p.LocalNode(id)
		if n == nil {
			return finding.Fixf("%s In its metadata log directory, run:", move).
				Run(copies.MoveAsideCommand("", infer.MetadataVersion(p)))
		}
		commands = append(commands, copies.MoveAsideCommand(n.MetadataLogDir, infer.MetadataVersion(p)))
	}
	return finding.Fixf("%s For %s, run:", move, text.Nodes("node", ids)).Run(finding.Sequence(commands...))
}
