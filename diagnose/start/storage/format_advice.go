// This file has the advice for a disk that is empty and not formatted.

package storage

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// formatEmptyDiskFix returns the options for formatting an empty disk. Only the operator can tell
// a new cluster from a replaced disk, and the command for the former would lose data on the latter.
func formatEmptyDiskFix(p *check.Pass, n *check.Node, dir *facts.Directory) finding.Fix {
	// The node may have had a partition's last replica, so ensure would refuse to format the disk.
	if live := p.Cluster.LiveMetadata; live.Known() && len(live.Value.HiddenChanges()) > 0 {
		return finding.Forbidf(finding.Format(n.NodeID), "Do not format %s yet.", n.Title()).
			Casef("If the node or the disk is new").
			Thenf("Upgrade kraftctl, which cannot read all of the cluster's metadata. Then run this command again.")
	}

	var fix finding.Fix
	hasRun := func(other *check.Node) bool { return infer.WasEverStarted(other.Facts) }
	if !p.Cluster.LiveMetadata.Known() && !slices.ContainsFunc(p.AllNodes, hasRun) {
		fix = formatNewClusterFix(p, n, dir)
	}

	if heldOnlyVotersLog(n, dir) {
		return fix.Casef("If the cluster has run before and the disk is lost").
			Thenf("Leave the new disk empty, because no other controller has the metadata. Recover the metadata " +
				"from a broker or a backup.").See(advice.LostLogTopic)
	}

	if mustAwaitLeader(p, n, dir) {
		return awaitLeaderFix(p, n, fix)
	}
	fix = fix.Casef("If the node or the disk is new in an existing cluster")
	if usesKafkaDefault(n, dir) {
		// See RefuseDefaultDirectory.
		fix = fix.Thenf("Set log.dirs in %s to a directory on a persistent disk.", n.SettingsLocation())
	}
	return fix.Then(advice.JoinClusterSteps(p, n, dir, joinFlags(n)...))
}

// heldOnlyVotersLog reports whether the empty dir is where the only voter would have had its metadata log.
func heldOnlyVotersLog(n *check.Node, dir *facts.Directory) bool {
	if !n.IsOnlyVoter() {
		return false
	}
	if n.Facts.HasMisplacedLog() {
		return false // the log is in another directory
	}
	return dir.Path == n.MetadataLogDir
}

// mustAwaitLeader reports whether the empty dir must not be formatted yet. Once formatted, empty
// controllers can elect a leader that has no metadata.
func mustAwaitLeader(p *check.Pass, n *check.Node, dir *facts.Directory) bool {
	if !n.IsController() {
		return false
	}
	if dir.Path != n.MetadataLogDir {
		return false // the controller keeps its log
	}
	if !p.Census.LacksLeader {
		return false
	}

	// The only voter of a new cluster has no leader to wait for.
	return p.Census.HasRun || !n.IsOnlyVoter()
}

// awaitLeaderFix returns the options for the empty disk of a controller while the quorum has no leader.
// newCluster are the options for a cluster that has never run.
func awaitLeaderFix(p *check.Pass, n *check.Node, newCluster finding.Fix) finding.Fix {
	if p.Census.HasRun {
		return finding.Forbidf(finding.Format(n.NodeID), "Do not format the disk while the quorum has no leader.").
			Casef("If the disk is new").Thenf("Run this command again when the quorum has a leader.")
	}
	return newCluster.Casef("If the cluster has run before").
		Thenf("Leave the disk empty until the quorum has a leader. To find out whether the quorum needs a " +
			"recovery, run 'kraftctl doctor' on a node that still has its data.")
}

// formatNewClusterFix returns the options that format a node without the help of a running cluster.
func formatNewClusterFix(p *check.Pass, n *check.Node, dir *facts.Directory) finding.Fix {
	bootstrap := advice.FormatNewClusterSteps(p, n, dir, "--standalone")
	join := advice.FormatNewClusterSteps(p, n, dir, joinFlags(n)...)

	// Exactly one controller may bootstrap a dynamic quorum. Among new ones, it has the lowest ID.
	comesEarlier := func(other *check.Node) bool { return other.NodeID < n.NodeID && infer.HasUnformattedLog(other) }
	first, hasVoters := sliceutil.Find(p.AllNodes, (*check.Node).HasDynamicQuorum)

	fix := finding.Casef(advice.IfClusterIsNew)
	switch {
	case !infer.IsDynamicController(n) || !infer.HasUnformattedLog(n):
		return fix.Then(join)
	case hasVoters && slices.Contains(first.EffectiveVoterIDs(), n.NodeID):
		// Only that command gives the disk the directory ID that the other voters expect.
		return advice.MarkFormatting(fix.Thenf("Repeat the command that formatted %s, with the same "+
			"--initial-controllers list and the configuration of %s.", first.Title(), n.Title()), n, dir)
	case hasVoters:
		return fix.Then(join)
	case n.IsOnlyVoter() && len(p.Controllers()) == 1:
		return fix.Then(bootstrap)
	case slices.ContainsFunc(p.Controllers(), comesEarlier):
		return fix.Then(join)
	default:
		return finding.Casef(advice.IfClusterIsNew + " and this is the first controller that you format").
			Then(bootstrap).
			Casef(advice.IfClusterIsNew + " and another controller was formatted with --standalone").Then(join)
	}
}

// joinFlags returns the flags that format a node without defining any voters.
func joinFlags(n *check.Node) []string {
	if infer.IsDynamicController(n) {
		return []string{"--no-initial-controllers"}
	}
	return nil
}
