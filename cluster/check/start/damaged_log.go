// This file chooses the repair for a corrupt or missing segment or snapshot of the metadata log.

package start

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
)

// withLogRepair returns f with the least invasive repair of the node's metadata log. f must describe
// an obstacle for which [survey.Obstacle.DamagesRecords] is true.
func withLogRepair(p *check.Pass, n *check.Node, f finding.Finding) finding.Finding {
	isOnlyVoter := slices.Equal(n.EffectiveVoterIDs(), []int32{n.NodeID})

	// The general fix only refers to doctor.
	f.Fix = finding.Fix{Forbids: f.Forbids}

	switch redundant := n.Log.RedundantSnapshots; {
	case isReplaced(p, n) || hasVoterAdvice(n) || losesOnlyCopy(n) || divergesFromLeader(n):
		f.Fix = f.Fix.Thenf("Follow the fix of the other finding about the metadata log of %s.", n.Title())
	case slices.Contains(redundant, filepath.Base(f.File)):
		f.Fix = stopIfRunning(n).Then(renameSnapshotsFix(n, redundant))
	case len(redundant) > 0:
		f.Fix = f.Fix.Thenf("Repair the corrupt snapshot first, and run this command again.")
	case !n.Log.NeedsOtherCopy():
		f.Fix = f.Fix.Thenf("No repair is needed, because Kafka truncates an unfinished write at startup.")
	case n.IsOnlyVoter() && n.Log.Survey.FailsToLoad() && mayNeverHaveRun(p, n):
		f.Fix = formatAgainFix(p, n, f.File)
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
		f.Fix = f.Fix.Then(electLeaderFix(p, n))
	}
	return f
}

// catchesUpAfterElection reports whether the compared logs show that the other voters can elect a leader
// with every committed record, and that the node then only has to start. A broker does not qualify,
// because it can mark replicas as stray while its metadata is incomplete.
func catchesUpAfterElection(p *check.Pass, n *check.Node) bool {
	comparison := p.Cluster.LogComparison.Value
	return comparison != nil && len(comparison.SafeVoters) > 0 && slices.Contains(comparison.UnsafeVoters, n.NodeID) &&
		!n.IsBroker() && !isRunning(n) && !n.Log.Survey.FailsToLoad()
}

// electLeaderFix returns the steps for a node whose repair depends on a leader that has not answered.
func electLeaderFix(p *check.Pass, n *check.Node) finding.Fix {
	switch comparison := p.Cluster.LogComparison.Value; {
	case comparison == nil || comparison.DependsOnUnread:
		return askLeaderFix(p, n).Casef("If the controllers cannot elect a leader").
			Thenf("Run 'kraftctl doctor' with the log directories of all nodes.")
	case len(comparison.SafeVoters) > 0 && !slices.Contains(comparison.SafeVoters, n.NodeID):
		voters := text.Nodes("controller", comparison.SafeVoters)
		return finding.Fixf("Start %s, unless the quorum has a leader.", voters).
			Does(finding.Start(comparison.SafeVoters...)).Then(askLeaderFix(p, n))
	default:
		return askLeaderFix(p, n) // checkElectedLog reports an election that would lose records
	}
}

// withLeaderLogFix returns f with the steps that replace the node's metadata log with the leader's, if
// that loses nothing. The comparison with the leader must be known.
func withLeaderLogFix(p *check.Pass, n *check.Node, f finding.Finding) finding.Finding {
	comparison := n.Facts.LeaderComparison.Value
	leader := &comparison.Leader
	if leader.LeaderID == n.NodeID {
		return f
	}
	f = f.WithEvidence(comparison.Describe(leaderTitle(comparison)+" (the quorum leader)", n.Title()))

	// For a few seconds, the leader still reports a node that has stopped as caught up.
	others := sliceutil.Reject(leader.CaughtUpVoterIDs(), func(id int32) bool { return id == n.NodeID })
	switch {
	case !comparison.HasHistory():
		// The running voters may have started from empty or stale disks.
		diff := finding.NewCommand("kraftctl", "inspect", "diff", n.Facts.MetadataLogPath(),
			leaderAddress(p, comparison))
		f.Fix = finding.Forbidf(finding.Start(n.NodeID),
			"Do not start %s, and do not move its metadata log.", n.Title()).
			Thenf("Check whether the leader lacks metadata that you need.").
			Run(diff.With(p.Cluster.Access.ControllerFlags()...)).
			Casef("If the leader lacks such metadata").Thenf("See 'kraftctl recover --help'.").
			Casef("Otherwise").Then(adoptLeaderHistoryFix(p, n))
	case !majority.Reached(len(others), len(leader.Voters)):
		f.Fix = finding.Forbidf(finding.Stop(n.NodeID), "Do not stop %s or move its metadata log yet, because the "+
			"quorum has no majority without that node.", n.Title()).
			Thenf("When the other voters have caught up, run this command again.")
	default:
		f.Fix = stopIfRunning(n).Then(leaderRejoin(n).Advice(comparison.HasHistory()))
	}
	return f
}

// askLeaderFix returns the step that has doctor compare the node's metadata log with the leader's.
func askLeaderFix(p *check.Pass, n *check.Node) finding.Fix {
	fix := finding.Fixf("When the quorum has a leader, get the next step for %s.", n.Title())
	if n.Pod != nil {
		return fix.Run(n.DoctorCommand())
	}

	arguments := n.Facts.PresentArguments()
	command := finding.NewCommand("kraftctl", "doctor").With(arguments...)

	// The configuration of a node that has bootstrapped the quorum may name no other controller.
	findsControllers := n.Facts.HasConfigFile() && slices.Contains(arguments, n.File) && !losesOnlyCopy(n)
	if !findsControllers {
		return fix.Run(command.With("kafka://CONTROLLER:PORT").With(p.Cluster.Access.ControllerFlags()...))
	}
	return fix.Run(command.With(p.Cluster.Access.Flags...))
}

// recoverOnlyVoterFix returns the steps for the only voter if its own files cannot provide the metadata.
func recoverOnlyVoterFix(p *check.Pass, n *check.Node) finding.Fix {
	recovery := NewQuorumRecovery(p.Cluster, n.EffectiveVoterIDs(), []int32{n.NodeID})
	return stopIfRunning(n).
		Thenf("Recover the quorum, and add the log directories of every broker to the next command.").
		Then(recovery.Advice())
}

// mayNeverHaveRun reports whether the node's metadata log has only what formatting writes, and no node
// shows an earlier run. A recovery would then have nothing to recover from.
func mayNeverHaveRun(p *check.Pass, n *check.Node) bool {
	return !n.Facts.MayHaveOtherDirectories && n.Log.Loss == nil && evidenceOfExistingCluster(p) == ""
}

// formatAgainFix returns the steps that format an unused controller again as the only voter. damaged lists
// the corrupt files that formatting has written.
func formatAgainFix(p *check.Pass, n *check.Node, damaged ...string) finding.Fix {
	// ensure bootstraps a quorum only if none of the directories is formatted.
	renames := sliceutil.Map(damaged, finding.MoveAside)
	for _, dir := range n.Facts.Directories {
		if dir.Meta.Value.State == facts.Formatted {
			renames = append(renames, finding.MoveAsideAs(metaprops.FileIn(dir.Path), ".old"))
		}
	}
	var flags []string
	if isDynamicController(n) {
		flags = []string{"--standalone"}
	}

	var fix finding.Fix
	if len(renames) > 0 {
		fix = fix.Thenf("Stop %s if it is running.", n.Title()).Does(finding.Stop(n.NodeID)).
			Thenf("Rename the files that formatting has written on %s.", n.Title()).
			Run(finding.Sequence(renames...)).
			Risky(risky.FormatAgain, risky.Observed{risky.NodeIsUnused: mayNeverHaveRun(p, n)}).
			Thenf("If the node was formatted with --add-scram, --feature or --release-version, add those flags " +
				"to the next command.")
	}

	// Without those files, the directory has no data.
	emptied := &facts.Directory{Path: n.MetadataLogDir}
	return OnlyIfClusterIsNew(fix.Then(formatSteps(p, n, emptied, knownClusterID(p, n), flags...)))
}
