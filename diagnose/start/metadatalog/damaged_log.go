// This file chooses the repair for a corrupt or missing segment or snapshot of the metadata log.

package metadatalog

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// withLogRepair returns f with the least invasive repair of the node's metadata log. f must describe
// an obstacle for which [survey.Obstacle.DamagesRecords] is true.
func withLogRepair(p *check.Pass, n *check.Node, f finding.Finding) finding.Finding {
	isOnlyVoter := slices.Equal(n.EffectiveVoterIDs(), []int32{n.NodeID})

	// The general fix only refers to doctor.
	f.Fix = finding.Fix{Forbids: f.Forbids}

	switch redundant := n.Log.RedundantSnapshots; {
	case infer.IsReplaced(p, n) || hasVoterAdvice(n) || infer.LosesOnlyCopy(n) || divergesFromLeader(n):
		f.Fix = f.Fix.Thenf("Follow the fix of the other finding about the metadata log of %s.", n.Title())
	case slices.Contains(redundant, filepath.Base(f.File)):
		f.Fix = advice.StopIfRunning(n).Then(renameSnapshotsFix(n, redundant))
	case len(redundant) > 0:
		f.Fix = f.Fix.Thenf("Repair the corrupt snapshot first, and run this command again.")
	case !n.Log.NeedsOtherCopy():
		f.Fix = f.Fix.Thenf("No repair is needed, because Kafka truncates an unfinished write at startup.")
	case n.IsOnlyVoter() && n.Log.Survey.FailsToLoad() && infer.ClusterMayBeNew(p, n):
		f.Fix = advice.FormatAgainFix(p, n, f.File)
	case isOnlyVoter && n.Log.Survey.FailsToLoad():
		f.Fix = recoverOnlyVoterFix(p, n)
	case isOnlyVoter:
		f.Fix = f.Fix.Thenf("No other voter has the records. To restore them from a backup or from a broker's " +
			"metadata log, see 'kraftctl recover --help'.")
	case n.Facts.LeaderComparison.Known():
		return withLeaderLogFix(p, n, f)
	case len(f.Forbids) == 0 && catchesUpAfterElection(p, n):
		f = f.WithEvidence("the other voters have every committed record, and " + n.Title() +
			" will fetch those records from the leader")
		f.Fix = p.Cluster.LogComparison.Value.Advice
	default:
		f.Fix = f.Fix.Then(advice.ElectLeaderFix(p, n))
	}
	return f
}

// catchesUpAfterElection reports whether the compared logs show that the other voters can elect a leader
// with every committed record, and that the node then only has to start.
func catchesUpAfterElection(p *check.Pass, n *check.Node) bool {
	comparison := p.Cluster.LogComparison.Value
	if comparison == nil {
		return false
	}
	if len(comparison.SafeVoters) == 0 {
		return false // too few voters for a majority are known to have every committed record
	}
	if !slices.Contains(comparison.UnsafeVoters, n.NodeID) {
		return false // the advice of the comparison would not hold this node back
	}
	if n.IsBroker() {
		return false // it can mark replicas as stray while its metadata is incomplete
	}
	if n.Facts.IsAlreadyUp() {
		return false // an order of starts does not repair a node that is running
	}
	return !n.Log.Survey.FailsToLoad() // Kafka fetches nothing until it has loaded the log
}

// withLeaderLogFix returns f with the steps that replace the node's metadata log with the leader's, if
// that loses nothing. The comparison with the leader must be known.
func withLeaderLogFix(p *check.Pass, n *check.Node, f finding.Finding) finding.Finding {
	comparison := n.Facts.LeaderComparison.Value
	leader := &comparison.Leader

	// A comparison of the leader's log with itself proves nothing.
	isLeader := leader.LeaderID == n.NodeID
	if !isLeader {
		f = f.WithEvidence(comparison.Describe(advice.LeaderTitle(comparison)+" (the quorum leader)", n.Title()))
	}

	// For a few seconds, the leader still reports a node that has stopped as caught up.
	others := sliceutil.Reject(leader.CaughtUpVoterIDs(), func(id int32) bool { return id == n.NodeID })
	switch {
	case !isLeader && !comparison.HasHistory():
		// The running voters may have started from empty or stale disks.
		diff := finding.NewCommand("kraftctl", "inspect", "diff", n.Facts.MetadataLogPath(),
			advice.LeaderAddress(p, comparison))
		f.Fix = finding.Forbidf(finding.Start(n.NodeID),
			"Do not start %s, and do not move its metadata log.", n.Title()).
			Thenf("Check whether the leader lacks metadata that you need.").
			Run(diff.With(p.Cluster.Access.ControllerFlags()...)).
			Casef("If the leader lacks such metadata").Thenf("See 'kraftctl recover --help'.").
			Casef("Otherwise").Then(advice.AdoptLeaderHistoryFix(p, n))
	case !majority.Reached(len(others), len(leader.Voters)):
		f.Fix = finding.Forbidf(finding.Stop(n.NodeID), "Do not stop %s or move its metadata log yet, because the "+
			"quorum has no majority without that node.", n.Title()).
			Thenf("When the other voters have caught up, run this command again.")
	case isLeader:
		f.Fix = finding.Fixf("Stop %s, so that another voter is elected leader.", n.Title()).
			Does(finding.Stop(n.NodeID)).Then(advice.AskLeaderFix(p, n))
	default:
		f.Fix = advice.StopIfRunning(n).Then(advice.LeaderRejoin(n).Advice(comparison.HasHistory()))
	}
	return f
}

// recoverOnlyVoterFix returns the steps for the only voter if its own files cannot provide the metadata.
func recoverOnlyVoterFix(p *check.Pass, n *check.Node) finding.Fix {
	recovery := advice.NewQuorumRecovery(p.Cluster, n.EffectiveVoterIDs(), []int32{n.NodeID})
	return advice.StopIfRunning(n).
		Thenf("Recover the quorum, and add the log directories of every broker to the next command.").
		Then(recovery.Advice())
}
