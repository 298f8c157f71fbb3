// This file checks that the state which a node loads belongs to the cluster's history.

package metadatalog

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// SnapshotVotersDiffer is the rule for a snapshot that lacks a change of the voters.
var SnapshotVotersDiffer = finding.Register(finding.Rule{
	Slug:     "snapshot-voters-differ",
	Severity: finding.Warning,
	What: "The voters in a node's metadata snapshot differ from those in the metadata log. In a dynamic quorum, " +
		"Kafka 3.9 to 4.4 can miss a change of the voters shortly after a node has truncated its log.",
	Why: "A controller with the wrong voters can commit records without a majority. A broker is fenced whenever " +
		"a voter that it does not know is the leader. A restart does not correct the voters.",
	Fix: "Run 'kraftctl doctor' with the node's configuration file to get the steps for this node.",
})

// SnapshotCheck is also run on its own; see [FindingAgainstVoter].
var SnapshotCheck = &check.Check{
	Subject:       "the metadata log",
	Rules:         []*finding.Rule{clusterrules.SnapshotDiverged, SnapshotVotersDiffer},
	Needs:         facts.KindMetadataLog,
	NeedsLeaderIf: func(p *check.Pass, n *check.Node) bool { return infer.MayBeReplaced(p, n) || sharesNoTopic(n) },
	FindsHazards:  true,
	IncludeReady:  true,
	IncludeFailed: true, // the snapshot can be the reason why the node exits
	EachNode:      checkSnapshot,
}

// checkSnapshot reports a newest snapshot that contradicts the log. [checkLostHistory] reports one
// that only the leader contradicts.
func checkSnapshot(p *check.Pass, n *check.Node) {
	switch fault := n.Log.SnapshotFault; {
	case fault != nil && infer.IsReplaced(p, n):
		// checkLostHistory reports the node, which must not be repaired.
	case fault.Is(metalog.OtherHistory):
		reportOtherHistory(p, n, contradictsOwnLogFinding(p, n, fault))
	case fault.Is(metalog.WrongVoters):
		p.Report(wrongVotersFinding(n, fault))
	}
}

// sharesNoTopic reports whether the leader's log has none of the node's topics. If the two logs have no
// offset in common, only the live metadata shows what would become of the node's replicas.
func sharesNoTopic(n *check.Node) bool {
	nodeOnly := len(n.Facts.LeaderComparison.Value.NodeOnlyTopics)
	return nodeOnly > 0 && nodeOnly >= n.Log.State.Topics.Len()
}

// FindingAgainstVoter returns the finding that keeps the only node in cluster from becoming a voter. A voter
// can become the leader, which imposes its state on the cluster.
func FindingAgainstVoter(cluster *facts.Cluster) (f finding.Finding, found bool) {
	// If the segments cannot replace a snapshot with the wrong voters, adding a voter is the fix.
	fault := cluster.Nodes[0].SnapshotFault()
	if fault.Is(metalog.WrongVoters) && !fault.IsRedundant {
		return finding.Finding{}, false
	}

	// A node that is only suspected of having been replaced may be the right one, and adding it settles that.
	checks := check.Suite{Start: []check.Phase{
		{Checks: check.List{SnapshotCheck}},
		{Checks: check.List{LostHistoryCheck}, InvolvesOtherNodes: true},
	}}
	findings := check.Run(cluster, checks).Findings
	return sliceutil.Find(findings, func(f finding.Finding) bool { return !clusterrules.IsSuspectedReplacement(f) })
}

// divergesFromLeader reports whether the leader lacks records that Kafka will not truncate on the node.
func divergesFromLeader(n *check.Node) bool {
	comparison := n.Facts.LeaderComparison
	return comparison.Known() && comparison.Value.SnapshotDivergesAt != nil
}

// reportOtherHistory reports f, which blocks the start of a stopped node.
func reportOtherHistory(p *check.Pass, n *check.Node, f finding.Finding) {
	f.NodeID = new(n.NodeID)
	if n.Facts.IsAlreadyUp() {
		p.Report(f)
		return
	}
	f.Fix = check.WithStartForbidden(f.Fix, n.Node)
	p.Hazard(check.Hazard{Finding: f, Affected: []string{f.File}})
}

// snapshotPath returns the path of one of the node's snapshots, given its file name.
func snapshotPath(n *check.Node, name string) string {
	return filepath.Join(n.MetadataLogDir, metalog.PartitionDir, name)
}

// contradictsOwnLogFinding describes a snapshot of another history that the node's own log reveals.
func contradictsOwnLogFinding(p *check.Pass, n *check.Node, fault *metalog.SnapshotFault) finding.Finding {
	f := clusterrules.SnapshotDiverged.At(finding.Place{File: snapshotPath(n, loadedSnapshot(fault))},
		"%s has a metadata snapshot from a history that its log has replaced", n.Title())
	f = f.WithEvidence(fault.Evidence)

	comparison := n.Facts.LeaderComparison
	switch {
	case fault.IsRedundant && infer.HasReturned(p, n):
		f.Fix = advice.PrepareRejoinFix(p, n).Then(renameSnapshotsFix(n, fault.Snapshots)).Then(advice.StartFix(n))
	case fault.IsRedundant:
		f.Fix = advice.StopIfRunning(n).Then(renameSnapshotsFix(n, fault.Snapshots))
	case comparison.Known() && comparison.Value.Coverage != copies.OtherHistory:
		f.Fix = advice.AdoptLeaderHistoryFix(p, n)
	case slices.Equal(n.EffectiveVoterIDs(), []int32{n.NodeID}):
		f.Fix = recoverOnlyVoterFix(p, n)
	default:
		f.Fix = advice.StopIfRunning(n).
			Thenf("The node needs the leader's log. When the other controllers have a leader, get the next step.").
			Run(n.DoctorCommand())
	}
	return f
}

// contradictsLeaderFinding describes a node that keeps records which the leader lacks. Unless the quorum was
// recovered, that does not show which of the two is right, so the operator must choose.
func contradictsLeaderFinding(p *check.Pass, n *check.Node) finding.Finding {
	comparison := n.Facts.LeaderComparison.Value
	leader := advice.LeaderTitle(comparison)
	f := clusterrules.SnapshotDiverged.At(finding.Place{File: n.MetadataLogDir},
		"%s and the quorum leader (%s) have different committed metadata records", n.Title(), leader)
	if offset := *comparison.SnapshotDivergesAt; offset > 0 {
		f = f.WithEvidence(fmt.Sprintf("the logs differ from offset %d, which Kafka will not truncate on %s",
			offset, n.Title()))
	}
	if len(comparison.NodeOnlyTopics) > 0 {
		f = f.WithEvidence(fmt.Sprintf("%s lacks %s", leader, copies.FormatTopics(comparison.NodeOnlyTopics)))
	}
	if len(comparison.LeaderOnlyTopics) > 0 {
		f = f.WithEvidence(fmt.Sprintf("%s lacks %s", n.Title(), copies.FormatTopics(comparison.LeaderOnlyTopics)))
	}

	// Without the leader's log, it is unknown what the node would lose.
	if comparison.Snapshot == nil {
		f.Fix = finding.Fixf("The leader's log could not be read. To compare the logs again, run:").
			Run(n.DoctorCommand())
		return f
	}

	if infer.HasReturned(p, n) {
		f.Fix = advice.AdoptLeaderHistoryFix(p, n)
		return f
	}

	f.Fix = chooseHistoryFix(p, []*check.Node{n})
	return f
}

// leaderPredatesRecovery reports whether the node's log has a recovery that the leader has not seen.
// The comparison with the leader must be known.
func leaderPredatesRecovery(n *check.Node) bool {
	return recoveryepoch.IsBetween(n.Facts.LeaderComparison.Value.Leader.LeaderEpoch, n.Log.EndEpoch)
}

// oldQuorumFinding describes a recovered node that meets the quorum which was declared dead. Adopting
// that leader's history would discard the recovered log.
func oldQuorumFinding(n *check.Node) finding.Finding {
	comparison := n.Facts.LeaderComparison.Value
	leader := comparison.Leader
	f := clusterrules.SnapshotDiverged.At(finding.Place{File: n.MetadataLogDir},
		"%s has a recovered metadata log, but the quorum from before the recovery is running", n.Title())
	f = f.WithEvidence(fmt.Sprintf("%s leads in epoch %d, but the log of %s ends in epoch %d",
		advice.LeaderTitle(comparison), leader.LeaderEpoch, n.Title(), n.Log.EndEpoch))
	f.Why = "Two quorums would run at the same time, and the changes that one of them commits will be lost."

	// The old quorum still lists the recovered controllers as voters, but they have never fetched from it.
	voters := sliceutil.Filter(leader.VoterIDs(), func(id int32) bool {
		return id == leader.LeaderID || leader.Voter(id).HasFetched()
	})
	f.Fix = finding.Casef("To continue the recovery").
		Thenf("Stop the old quorum's %s.", text.Nodes("voter", voters)).Does(finding.Stop(voters...)).
		Thenf("Start %s and the other recovered nodes.", n.Title()).Does(finding.Start(n.NodeID)).
		Thenf("Run 'kraftctl doctor' on each node of the old quorum, before that node runs again.")

	// Once the recovered quorum has elected a leader, clients may have used it.
	if hasOnlySeed := recoveryepoch.IsSeed(n.Log.EndEpoch); hasOnlySeed {
		f.Fix = f.Fix.Casef("To keep the old quorum").Thenf("Roll back the recovery.").See("roll-back-recovery")
	}
	return f
}

// renameSnapshotsFix returns the steps that make a stopped node load its state from its other files.
// names are the file names of the snapshots, which must be redundant.
func renameSnapshotsFix(n *check.Node, names []string) finding.Fix {
	commands := sliceutil.Map(names, func(name string) finding.Command {
		return finding.MoveAside(snapshotPath(n, name))
	})
	what := "the snapshot"
	if len(commands) > 1 {
		what = "the affected snapshots"
	}
	return finding.Fixf("While %s is stopped, rename %s. The log has all of the metadata.", n.Title(), what).
		Run(finding.Sequence(commands...)).
		Risky(risky.MoveCorruptSnapshot, risky.Observed{risky.SegmentsCoverSnapshot: true})
}

// wrongVotersFinding describes a snapshot with the wrong voters. It is no hazard, because the general
// fix needs the node to be running.
func wrongVotersFinding(n *check.Node, fault *metalog.SnapshotFault) finding.Finding {
	headline := "the metadata snapshot of %s has the wrong voters"
	if fault.IsDisputed {
		headline = "the metadata snapshots of %s and another node have different voters"
	}
	f := SnapshotVotersDiffer.At(finding.Place{File: snapshotPath(n, loadedSnapshot(fault))}, headline, n.Title())
	f = f.WithEvidence(fault.Evidence)

	if fault.IsRedundant {
		f.Fix = advice.StopIfRunning(n).Then(renameSnapshotsFix(n, fault.Snapshots))
		return f
	}

	// Every running node applies the next VotersRecord, which lists all voters.
	const voterConfig = "VOTER_CONFIG_FILE"
	isDynamic := risky.Observed{risky.QuorumIsDynamic: true} // only a dynamic quorum records its voters
	f.Fix = finding.Fixf("Check that all nodes are running, and that 'kraftctl quorum status' lists the right "+
		"voters. If it lists other voters, restart the leader and check again.").Does(finding.Restart()).
		Thenf("On the host of a voter that is not the leader, remove that voter and add it again.").
		Run(finding.Sequence(
			finding.NewCommand("kraftctl", "quorum", "remove-controller", "-c", voterConfig),
			finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", voterConfig))).
		Risky(risky.RemoveVoter, isDynamic).Risky(risky.AddVoter, isDynamic)
	return f
}

// loadedSnapshot returns the file name of the faulty snapshot that the node loads.
func loadedSnapshot(fault *metalog.SnapshotFault) string {
	return fault.Snapshots[len(fault.Snapshots)-1]
}
