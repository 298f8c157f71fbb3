package storage

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// EmptyDiskCheck makes a node that may have lost its data wait for the cluster. Once the
// cluster's metadata is available, partitions.LastReplicasCheck decides whether the node is needed.
var EmptyDiskCheck = &check.Check{
	Subject:      "the log directories",
	Rules:        []*finding.Rule{clusterrules.EmptyDisk},
	Needs:        facts.KindDirectories | facts.KindIntent | facts.KindVoters,
	Wants:        facts.KindMetadataLog | facts.KindReplicas,
	FindsHazards: true,
	// Formatting cannot be undone, even if the node then fails to start.
	IncludeFailed: true,
	NeedsLeaderIf: mayHaveLostData,
	EachNode:      checkEmptyDisk,
}

func checkEmptyDisk(p *check.Pass, n *check.Node) {
	live := p.Cluster.LiveMetadata
	if live.Known() || !mayHaveLostData(p, n) {
		return
	}

	cause := live.Reason.Cause
	if cause == facts.NotCollected {
		return // the caller will query the controllers and run the checks again
	}

	if infer.EvidenceOfEmptiedVoter(n) != "" || mustWaitForCluster(p, n, cause) {
		p.Hazard(emptyDiskHazard(p, n, live.Reason))
		return
	}

	// The operator has announced a new cluster, so the node may start. List the check as skipped,
	// unless no controller could be reached, which is the expected state.
	subject := "whether " + n.Title() + " is missing topic records"
	fix := finding.Advice("If this is an existing cluster, first start the nodes that still have their data.").
		Does(finding.StartOthers(n.NodeID))
	switch {
	case cause != facts.Unreachable:
		p.SkipWithFix(subject, "the controllers could not be queried ("+live.Reason.Message+")", fix)
	case live.Reason.HasUnusableSettings:
		p.SkipWithFix(subject,
			"no active controller was found ("+live.Reason.Message+"), which is normal for a new cluster", fix)
	}
}

// mayHaveLostData reports whether a node has an empty disk or has lost its metadata log, and other
// controllers could tell whether it may start.
func mayHaveLostData(p *check.Pass, n *check.Node) bool {
	if isOwnQuorum(p, n) {
		return false
	}
	if n.Facts.HasMisplacedLog() {
		return false // the log is not lost; see MetadataLocationCheck
	}
	if infer.EvidenceOfEmptiedVoter(n) != "" {
		return true
	}
	if !mayHaveLostDisk(n) {
		return false
	}

	// In a new cluster, a dedicated controller has nothing to query, because there is no leader yet.
	return n.IsBroker() || p.Cluster.IsDeployed()
}

// isOwnQuorum reports whether a node is the sole controller or the future leader, and so has no
// cluster to wait for. election.EmptyLogElectionCheck covers an empty disk on a sole voter.
func isOwnQuorum(p *check.Pass, n *check.Node) bool {
	return n.IsOnlyController() || p.Election.Leader == n
}

// MissingClusterHazard returns the hazard for the only node in cluster if it cannot be formatted until a
// controller reports the cluster. reason is why no controller has done so. canWait is false for the only
// voter, because its wait would never end.
func MissingClusterHazard(cluster *facts.Cluster, reason facts.Reason) (hazard check.Hazard, canWait bool) {
	p := check.NewPass(cluster)
	n := p.Nodes[0]
	needsLeader := n.Facts.HasUnidentifiedLog() && infer.HasPeers(p, n)
	if !needsLeader && hasNoClusterToJoin(n, reason) {
		return noClusterToJoinHazard(p, n), false
	}

	hazard = emptyDiskHazard(p, n, reason)
	if needsLeader {
		hazard = uncomparedLogHazard(n, reason)
	} else if n.HasMetadataRecords() {
		hazard.Message = n.Title() + " has lost its meta.properties and must wait until the cluster is running"
		hazard.Why = "kraftctl needs the cluster ID to recreate meta.properties."
	}
	if reason.Hint != "" {
		hazard.Fix = advice.HintFix(reason).Then(hazard.Fix)
	}
	hazard.Fix = check.WithStartForbidden(hazard.Fix, n.Node)
	return hazard, true
}

// hasNoClusterToJoin reports whether no other controller will ever report the cluster to a node.
func hasNoClusterToJoin(n *check.Node, reason facts.Reason) bool {
	if !n.IsOnlyVoter() {
		return false
	}

	// Any other cause leaves it open whether a controller is running.
	return reason.Cause == facts.Unreachable
}

// noClusterToJoinHazard explains why the only voter cannot be formatted to join a running cluster.
func noClusterToJoinHazard(p *check.Pass, n *check.Node) check.Hazard {
	f := clusterrules.EmptyDisk.At(finding.Place{File: n.File},
		"%s is not formatted and has no other controller to join",
		n.Title())
	if n.HasMetadataRecords() {
		f.Why = "kraftctl needs the cluster ID to recreate meta.properties."
		f.Fix = n.ForbidStart().
			Then(recreateMetaFix(p, n, n.MetadataDirectory(), "Recreate meta.properties", finding.Command{}))
		return check.Hazard{Finding: f, Remedy: check.FixOnly}
	}

	f.Why = "If the cluster has run before, bootstrapping it again would lose all of its topics, users and ACLs."
	f.Fix = n.ForbidStart()
	if !infer.WasEverStarted(n.Facts) {
		f.Fix = advice.WithNewClusterOption(p, f.Fix).
			Thenf("In that command, pass --first-voter %d as the only quorum flag.", n.NodeID).Finally()
	}
	f.Fix = f.Fix.Then(advice.RecoverLostLogsFix(p, []int32{n.NodeID}))
	return check.Hazard{Finding: f, Remedy: check.FixOnly}
}

// mayHaveLostDisk reports whether the node is about to format or use an empty disk that may
// replace a lost one.
func mayHaveLostDisk(n *check.Node) bool {
	if len(n.Offline) > 0 {
		return false // the missing data may be on the failed disk, which other checks report
	}
	if infer.HasAllData(n) {
		return false // any empty disk is only being added
	}
	if formatsEmptyDisk(n) {
		return true
	}

	// The disks are formatted, but a script may have formatted a replacement.
	if !n.IsBroker() {
		return false // a controller has only its metadata log; see infer.EvidenceOfEmptiedVoter
	}
	if n.Exits() {
		return false // the broker will not register
	}
	if n.HasMetadataRecords() {
		return false // the other checks compare the replicas with that log
	}
	return hasNeverRunOnDisks(n) || hasOnlyIdleDisks(n)
}

// hasOnlyIdleDisks reports whether a broker has run, but has neither a metadata log nor topic
// records. They may all be in a directory that was removed from log.dirs, or a cleanup job may have
// deleted every *.log file.
func hasOnlyIdleDisks(n *check.Node) bool {
	for r := range infer.ReplicasIn(n.LoadedDirectories()) {
		if r.EndOffset > 0 {
			return false
		}
	}
	hasEmptiedLog := n.Facts.MetadataLog.Known() && n.Log.EarlierRecords != ""
	return hasEmptiedLog || infer.EvidenceOfRemovedLog(n) != ""
}

// formatsEmptyDisk reports whether ensure will format a log directory that has no data.
func formatsEmptyDisk(n *check.Node) bool {
	return slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.WillBeFormatted && !dir.HasData
	})
}

// mustWaitForCluster reports whether a node with an empty disk may belong to a cluster that
// already exists. cause is why the controllers did not provide the metadata.
func mustWaitForCluster(p *check.Pass, n *check.Node, cause facts.Cause) bool {
	if p.Cluster.IsDeployed() {
		return true
	}
	if !formatsEmptyDisk(n) {
		return false // a node that is already formatted must be able to restart in a new cluster
	}
	if infer.HasZooKeeperDisk(n) {
		return true // the node is not new, and only the controllers can show that it was migrated
	}

	// Formatting cannot be undone, so even a first deployment allows it only if no controller could be reached.
	return cause != facts.Unreachable
}

// emptyDiskHazard explains why a node with an empty disk or without its metadata log must wait.
// reason is why the cluster metadata is unavailable.
func emptyDiskHazard(p *check.Pass, n *check.Node, reason facts.Reason) check.Hazard {
	f := clusterrules.EmptyDisk.At(finding.Place{File: n.File},
		"%s has an empty disk and must wait until the cluster is running", n.Title())
	state := "an empty disk"
	lostLog := infer.EvidenceOfEmptiedVoter(n)
	if lostLog != "" {
		state = "an empty metadata log"
		f.Message = n.Title() + " has lost its metadata log and must wait until the quorum has a leader"
		f = f.WithEvidence(lostLog)
	} else if isFormattedButUnused(n) {
		f.Message = n.Title() + " has not run since it was formatted, so its disk may replace a lost one"
	}
	f = f.WithEvidence(reason.Message).WithEvidence(reason.Details...)

	f.Why = "A broker with an empty disk can become a partition's leader, " +
		"and the other replicas then delete their records."
	if !n.IsBroker() || lostLog != "" {
		f.Why = "A controller with an empty metadata log can help to elect a leader that lacks committed metadata."
	}

	switch reason.Cause {
	case facts.ClientSettings:
		f.Message = "cannot check whether it is safe to start " + n.Title() + " with " + state
		f.Evidence = slices.Insert(f.Evidence, 0, "kraftctl itself cannot connect to the controllers")
		f.Fix = advice.ClientSettingsFix(reason)
	case facts.LocalError, facts.InternalError:
		f.Message = "cannot check whether it is safe to start " + n.Title() + " with " + state
		f.Fix = finding.Advice(cmp.Or(reason.Hint, "Fix the error on this machine, then run this command again."))
	default:
		f.Fix = waitForClusterFix(p, n, reason)
		if dir := n.MetadataDirectory(); lostLog != "" && dir.WillBeFormatted && !dir.HasData {
			f.Fix = finding.Fixf("Check that the disk for %s is mounted.", dir.Path).Then(f.Fix)
		}
	}

	hazard := check.Hazard{
		Finding: advice.ExplainZooKeeperDisk(p, n, f), Remedy: check.WaitOrOverride,
		Cause: reason.Cause,
	}
	if lostLog != "" {
		hazard.Affected = []string{lostLog} // a later loss has other evidence, and needs a new token
	}
	return hazard
}

// isFormattedButUnused reports whether all directories of a node are formatted, and Kafka has run on none.
func isFormattedButUnused(n *check.Node) bool {
	for _, dir := range n.Facts.Directories {
		if dir.WillBeFormatted || dir.NeedsFormatting() {
			return false
		}
	}
	return !infer.WasEverStarted(n.Facts)
}

// waitForClusterFix returns the advice for a node that waits for a quorum leader.
func waitForClusterFix(p *check.Pass, n *check.Node, reason facts.Reason) finding.Fix {
	mayBeNew := clusterMayBeNew(p, n, reason)

	// Most readers are starting their first cluster, so the recovery gets only a pointer.
	if mayBeNew && p.Cluster.IsDeployed() {
		return advice.WithNewClusterOption(p, finding.Fix{}).
			Casef("Otherwise").Thenf("Start the other nodes first, then run 'kraftctl ensure' again. " +
			"If at least half of the controllers have lost their disks, see 'kraftctl recover --help'.").
			Does(finding.StartOthers(n.NodeID)).See(clusterrules.EmptyDisk.HelpTopic)
	}

	fix := finding.Fixf("Start the controller that bootstraps the cluster, then run 'kraftctl ensure' again.").
		Does(finding.StartOthers(n.NodeID))
	if !mayBeNew {
		fix = restartClusterFix(p, n)
	}
	if reason.HasUnusableSettings {
		fix = advice.WithClientSettingsOption(fix)
	}
	return fix
}

// restartClusterFix is [waitForClusterFix] for a cluster that has run, or whose controllers do not answer.
func restartClusterFix(p *check.Pass, n *check.Node) finding.Fix {
	// One node cannot see how many controllers have lost their logs, so waiting may never end.
	fix := finding.Fixf("Start the nodes that still have their data, then run 'kraftctl ensure' again.").
		Does(finding.StartOthers(n.NodeID)).
		Casef("If at least half of the controllers have lost their metadata logs").
		Thenf("Recover the quorum as described in 'kraftctl recover --help'.").
		See(clusterrules.EmptyDisk.HelpTopic)
	if infer.EvidenceOfEmptiedVoter(n) != "" || p.Cluster.IsDeployed() {
		fix = advice.WithOnlyVoterOption(p, n, fix)
	}
	return fix
}

// clusterMayBeNew reports whether nothing shows that the cluster has run. reason is why no leader has answered.
func clusterMayBeNew(p *check.Pass, n *check.Node, reason facts.Reason) bool {
	if reason.Cause != facts.Unreachable {
		return false // a controller belongs to a cluster, or an error may hide that
	}
	if p.Cluster.ReportedClusterIDs.Known() {
		return false // a controller reports the ID only after the quorum has had a leader
	}
	if infer.EvidenceOfEmptiedVoter(n) != "" {
		return false
	}
	if infer.HasZooKeeperDisk(n) {
		return false // such a disk needs a migration, not a first deployment
	}
	return infer.EvidenceOfExistingCluster(p) == ""
}

// hasNeverRunOnDisks reports whether a broker has never run with its current disks. If the
// metadata log is in one of log.dirs, only that directory counts. Otherwise, all of
// log.dirs must be unused.
func hasNeverRunOnDisks(n *check.Node) bool {
	if slices.Contains(n.LogDirs, n.MetadataLogDir) {
		return !n.MetadataDirectory().UsedByBroker
	}
	return !slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool { return dir.UsedByBroker })
}
