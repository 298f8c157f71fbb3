package replicas

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var replicasWithoutMetadata = finding.Register(finding.Rule{
	Slug:     "replicas-without-metadata",
	Severity: finding.Error,
	What: "A broker has replicas that its own metadata log lacks, because that log is missing, corrupt or outdated. " +
		"The newest snapshot of the quorum leader also lacks some of them, could not be read, or would not be " +
		"downloaded. On a voter, this is a warning.",
	Why: "The broker can mistake the leader's newest snapshot for the current state. It then renames every newer " +
		"replica to *-stray, and serves the partition without its records.",
	Fix: "Keep the broker stopped.\nWhen the quorum has a leader, run 'kraftctl doctor' with the broker's " +
		"configuration file, and follow its fix.",
})

// UnlistedReplicasCheck finds a broker whose replicas are neither all in its own metadata log nor
// all in the leader's newest snapshot; see [copies.LeaderSnapshot].
var UnlistedReplicasCheck = &check.Check{
	Subject: "the replicas",
	Rules:   []*finding.Rule{replicasWithoutMetadata},
	Needs:   check.DiskFacts,
	Wants:   facts.KindVoters, // to predict the leader
	// The check itself reports a leader or a snapshot that is unknown.
	NeedsLeaderIf: func(_ *check.Pass, n *check.Node) bool { return len(replicasAheadOfLog(n)) > 0 },
	BrokersOnly:   true,
	FindsHazards:  true,
	EachNode:      checkUnlistedReplicas,
}

func checkUnlistedReplicas(p *check.Pass, n *check.Node) {
	// The log may be in a directory that the user has not passed.
	if n.Facts.MayHaveOtherDirectories && !n.MetadataDirectory().HasMetadataLog {
		return
	}

	// The replicas may be listed in records that kraftctl cannot read.
	if !infer.HasIncompleteLog(n) && len(n.Log.State.HiddenChanges()) > 0 {
		return
	}

	// There is no leader to wait for, and the finding about the lost log has the fix.
	if _, isLost := advice.FindLostVoters(p); n.LostLog != nil || isLost && p.Predicts(clusterrules.NoLeader) {
		return
	}

	if p.Metadata == nil || p.MetadataSource == check.FromOwnCopy {
		awaitLeaderSnapshot(p, n, replicasAheadOfLog(n), p.Cluster.LiveMetadata.Reason)
		return
	}

	// checkStrayReplicas covers the replicas that are not assigned to the node.
	unlisted := sliceutil.Filter(n.Facts.UnlistedReplicas(), func(r facts.Replica) bool {
		return copies.IsAssigned(p.Metadata, r.TopicID, r.Partition, n.NodeID)
	})
	if len(unlisted) == 0 {
		return
	}
	snapshot := p.Cluster.LeaderSnapshot
	if !snapshot.Known() {
		awaitLeaderSnapshot(p, n, unlisted, snapshot.Reason)
		return
	}

	atRisk := sliceutil.Filter(snapshot.Value.NewerReplicas[n.NodeID], func(name string) bool {
		r, exists := n.FindReplica(name)
		return exists && r.EndOffset > 0
	})
	evidence := "newer than the leader's newest snapshot, and can become stray: "
	skipsSnapshot := snapshot.Value.IsSkippedFrom(n.Log.EndOffset)
	if skipsSnapshot {
		atRisk = sortedReplicaNames(unlisted)
		evidence = "can become stray while the broker catches up from that offset: "
	}
	fetchesOnlyTail := mayLackOnlyTail(n) && n.Log.EndOffset >= snapshot.Value.LogStartOffset
	if len(atRisk) == 0 || fetchesOnlyTail {
		return
	}

	f := describeUnlisted(n, unlisted).WithEvidence(evidence + text.JoinFirstTen(atRisk))
	if skipsSnapshot {
		f.Why = "The broker can mistake the first records that it fetches for the current state. It then renames " +
			"every newer replica to *-stray, and serves the partition without its records."
	}
	if p.Cluster.LiveMetadata.Known() {
		f.Fix = copyLeaderLogFix(p, n)
	}
	blockUnlessVoter(p, n, check.Hazard{Finding: f, Affected: atRisk})
}

// awaitLeaderSnapshot makes a broker with unlisted replicas wait until the leader's snapshot can be
// examined. reason is why that was not possible.
func awaitLeaderSnapshot(p *check.Pass, n *check.Node, unlisted []facts.Replica, reason facts.Reason) {
	// A restart after a crash must not depend on the controllers.
	if len(unlisted) == 0 || mayLackOnlyTail(n) {
		return
	}

	names := sortedReplicaNames(unlisted)
	f := describeUnlisted(n, unlisted).
		WithEvidence("can become stray unless the leader's newest snapshot has them: " + text.JoinFirstTen(names))
	if reason.Message != "" {
		f = f.WithEvidence(reason.Message)
	}
	switch {
	case reason.Cause == facts.ClientSettings:
		f.Fix = advice.ClientSettingsFix(reason)
	case p.Cluster.LiveMetadata.Known():
		f.Fix = copyLeaderLogFix(p, n) // safe whatever the snapshot has
	case !n.IsOnlyVoter():
		f.Fix = advice.WithOnlyVoterOption(p, n, f.Fix)
	}
	blockUnlessVoter(p, n, check.Hazard{Finding: f, Affected: names, Remedy: check.WaitOrOverride, Cause: reason.Cause})
}

func sortedReplicaNames(replicas []facts.Replica) []string {
	names := sliceutil.Map(replicas, func(r facts.Replica) string { return r.Name })
	slices.Sort(names)
	return names
}

// blockUnlessVoter records a hazard. A voter gets only a warning, because the quorum may need it,
// and combined nodes must never wait for each other.
func blockUnlessVoter(p *check.Pass, n *check.Node, hazard check.Hazard) {
	live := p.Cluster.LiveMetadata
	isObserver := live.Known() && len(live.Value.Voters) > 0 && live.Value.Voters[n.NodeID] == nil
	if !n.IsController() || isObserver {
		hazard.Finding = advice.ExplainZooKeeperDisk(p, n, hazard.Finding)
		p.Hazard(hazard)
		return
	}
	hazard.Severity = finding.Warning
	p.Report(hazard.Finding)
}

// mayLackOnlyTail reports whether a crash can explain that the node's metadata log is older than
// its replicas. A broker flushes that log only at a clean shutdown.
func mayLackOnlyTail(n *check.Node) bool {
	if infer.HasIncompleteLog(n) {
		return false // more than the end is missing
	}
	if n.Log.HasTornTail {
		return true // a write was interrupted
	}
	return slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool {
		return dir.UsedByBroker && !dir.CleanShutdown
	})
}

// replicasAheadOfLog returns the replicas that the node may have received after the end of its
// metadata log, judging by its own files.
func replicasAheadOfLog(n *check.Node) []facts.Replica {
	unlisted := n.Facts.UnlistedReplicas()
	if infer.HasIncompleteLog(n) {
		return unlisted
	}
	return sliceutil.Reject(unlisted, func(r facts.Replica) bool {
		partition, exists := n.Log.State.Topics.ByID(r.TopicID).Partition(r.Partition)
		wasMovedAway := exists && r.LatestEpoch <= partition.LeaderEpoch
		return wasMovedAway || n.IsReplicaReported(r.Name)
	})
}

// describeUnlisted returns a finding about replicas that the node's metadata log lacks. Its fix
// applies while there is no leader.
func describeUnlisted(n *check.Node, unlisted []facts.Replica) finding.Finding {
	place := finding.Place{File: n.File}
	count := text.Count(len(unlisted), "replica")
	f := replicasWithoutMetadata.At(place, "%s has %s but no metadata log", n.Title(), count)
	if n.HasMetadataRecords() || n.Log.IsCutShort {
		f = replicasWithoutMetadata.At(place, "%s has %s that its metadata log lacks", n.Title(), count).
			WithEvidence(fmt.Sprintf("the usable part of the metadata log ends at offset %d", n.Log.EndOffset))
	}

	if n.IsOnlyVoter() {
		f.Why = "The node is the only voter, so it cannot fetch the missing metadata and would " +
			"mark the replicas as stray."
		f.Fix = n.ForbidStart().Thenf("Resolve the node's other findings, and run this command again.").
			See(advice.LostLogTopic)
		return f
	}

	controllers := "the controllers"
	if n.IsController() {
		controllers = "the other controllers"
	}
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Keep %s stopped until %s have elected a leader.",
		n.Title(), controllers).
		Thenf("When there is a leader, get the next step.").
		Run(n.DoctorCommand())
	return f
}

// copyLeaderLogFix explains how to give the node the log of the active controller.
func copyLeaderLogFix(p *check.Pass, n *check.Node) finding.Fix {
	rejoin := copies.Rejoin{
		NodeID:          n.NodeID,
		Node:            n.Title(),
		Leader:          "the quorum leader (see 'kraftctl quorum status')",
		LogDir:          n.MetadataLogDir,
		IsLogMissing:    !n.MetadataDirectory().HasMetadataLog,
		MetadataVersion: infer.MetadataVersion(p),
		Snapshot:        p.Cluster.LeaderSnapshot.Value,
	}

	// The leader has the topic ID of a replica, which proves a common origin.
	missing := n.Log.State.TopicsMissingFrom(p.Cluster.LiveMetadata.Value)
	lacksTopic := slices.ContainsFunc(missing, func(id clusterid.ID) bool { return !wasDeleted(p, n, id) })
	return rejoin.Advice(!lacksTopic)
}
