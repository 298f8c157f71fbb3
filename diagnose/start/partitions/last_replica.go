package partitions

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// UnflushedRecords is the rule for records that a crash may have removed from a replica.
var UnflushedRecords = finding.Register(finding.Rule{
	Slug:     "unflushed-records-lost",
	Severity: finding.Warning,
	What: "After an unclean shutdown, a broker's log of a partition ends before the high watermark or before " +
		"another replica. Kafka does not flush records when it acknowledges them, so this is normal after a " +
		"power failure.",
	Why: "If the broker was a partition's last leader, Kafka can elect it even when the other brokers start first. " +
		"The other replicas then delete the records that the broker lacks.",
	Fix: "If other nodes have crashed too, first pass all nodes to 'kraftctl preflight', which checks the " +
		"order of the starts.\nIf the other nodes are running, run 'kraftctl doctor' on this broker while it " +
		"is stopped.",

	HelpTopic: "cluster-crash",
})

// LastReplicasCheck finds the partitions for which a broker can be elected leader although
// it lacks committed records.
var LastReplicasCheck = &check.Check{
	Subject:     "the replicas",
	Rules:       []*finding.Rule{TieredReplicaLost},
	Needs:       facts.KindDirectories | facts.KindReplicas,
	Wants:       facts.KindMetadataLog, // it shows whether the live metadata is from before a recovery
	Metadata:    check.AnyMetadata,
	Provisional: []*finding.Rule{UnflushedRecords, replicadiff.LastReplica},
	BrokersOnly: true,
	// Include a node that exits only for lack of formatting: it will start once formatted.
	IncludeFailed: true,
	FindsHazards:  true,
	NeedsLeaderIf: func(p *check.Pass, n *check.Node) bool {
		return hasUncomparedPartition(p, n) || isAwaitedAfterCrash(p, n) || risksUncleanElection(p, n)
	},
	EachNode: checkLastReplicas,
}

// leadershipRisk describes what happens if a broker starts without all records of a
// partition. Kafka elects an in-sync replica as leader without looking at its log, and the
// followers then truncate their logs to match (seen on 3.9.2 and 4.3.1).
type leadershipRisk int

const (
	noRisk              leadershipRisk = iota
	unflushedTail                      // only records that were never flushed are missing
	unflushedEverywhere                // like unflushedTail, and no other replica has the records
	onlyReplica                        // the records are already lost, and no other replica exists
	mayDeleteRemoteData                // like onlyReplica, but the partition is tiered and may have had records
	deletesRemoteData                  // like onlyReplica, but Kafka will also delete the remote segments
	erasesOthers                       // the broker becomes leader, and other replicas delete their records
	notFencedYet                       // the controllers do not know yet that the broker has stopped
	leaderIfFirstUp                    // another eligible replica exists, but may start later
	behindPeer                         // like erasesOthers, but the records may be uncommitted or offline
	behindStoppedPeer                  // like behindPeer, but no quorum is running
	behindBeforeFencing                // like behindPeer, but the broker still counts as the leader
	electsPeerWithGap                  // the start makes Kafka elect another broker that lacks committed records
	electsShorterPeer                  // like electsPeerWithGap, but the records may be uncommitted
	winsUncleanElection                // the partition has no leader, and Kafka elects any running replica
)

func checkLastReplicas(p *check.Pass, n *check.Node) {
	// The brokers' files are read at different moments, so a working broker can seem to be behind.
	if n.Facts.HasProcess && !n.Facts.Readiness.Known() && n.Facts.Readiness.Reason.Cause != facts.NotCollected {
		p.SkipUnknown("whether "+n.Title()+" is missing topic records", n.Facts.Readiness.Reason)
		return
	}

	if n.Outcome != check.Starts && !n.IsUnformatted {
		if n.IsFaulty(facts.KindDirectories | facts.KindReplicas) {
			p.SkipWithFix("whether "+n.Title()+" is missing topic records",
				"another problem affects its log directories",
				finding.Fixf("Fix that problem, then run this command again before %s starts.", n.Title()))
			return
		}
		// The operator should know of the loss before fixing what keeps the broker from starting.
		p.ReportOnly()
	}

	// A replica that was not found may be in a log directory that the user did not pass.
	switch coverageOf(p, n) {
	case someDirectoriesMissing:
		p.Skip("whether "+n.Title()+" is missing topic records", fmt.Sprintf(
			"you passed only %d of the broker's %d log directories; pass all of them",
			len(n.DataDirectories()), len(registeredDirectories(p, n))))
		return
	case coverageUncertain:
		// Unlike p.Assume, this replaces an earlier assumption.
		p.Assumption = n.Title() + " has no other log directories"
	}

	if mayBeCopyWithoutTopicData(p, n) {
		p.Skip("the topic records of "+n.Title(), "no partition directory has any segment or index file, as in a copy "+
			"that was made without topic data. If these are the node's real disks, run 'kraftctl preflight' "+
			"with only its configuration file on its host before you start it")
	}

	if needsComparison(p, n) {
		p.UncomparedBrokers = append(p.UncomparedBrokers, n.NodeID)
	}

	p.SkipDisklessTopics(n)
	noteUnknownElectionDefault(p, n)
	partitions := partitionsByRisk(p, n)
	if p.MayBeCopiedWhileRunning(n) {
		partitions = skipUnprovedLosses(p, n, partitions)

		// Without the controllers' disks no election is simulated, but the replicas differ all the same.
		if p.MetadataSource == check.FromOwnCopy && leadsWithShorterReplica(p, n) {
			p.SkipCopiedFiles()
		}
	}
	for _, risk := range slices.Sorted(maps.Keys(partitions)) {
		reportLeadershipRisk(p, n, risk, partitions)
		n.MarkReplicasReported(partitions[risk]...)
	}
	checkStalledReplicas(p, n)
}

// skipUnprovedLosses returns those of the partitions whose loss also holds for a copy of a running
// broker, and lists the others as not checked. Only a replaced disk does not depend on the moment.
func skipUnprovedLosses(
	p *check.Pass, n *check.Node, partitions map[leadershipRisk][]string,
) map[leadershipRisk][]string {
	proved := map[leadershipRisk][]string{}
	var unproved []string
	for risk, names := range partitions {
		for _, name := range names {
			if hasReplacedDisk(p, n, name) {
				proved[risk] = append(proved[risk], name)
			} else {
				unproved = append(unproved, name)
			}
		}
	}
	if len(unproved) > 0 {
		p.SkipCopiedFiles()
		p.UncomparedBrokers = append(p.UncomparedBrokers, n.NodeID)
		n.MarkReplicasReported(unproved...)
	}
	return proved
}

// hasReplacedDisk reports whether the directories of n lack the disk on which the controllers expect a replica.
func hasReplacedDisk(p *check.Pass, n *check.Node, name string) bool {
	topic, partition := lookUpPartition(p, name)
	if broker := p.Metadata.Brokers[n.NodeID]; broker != nil && !broker.HasOnlineReplica(partition) {
		return false // the broker has reported the disk as failed, so it may only have been impossible to copy
	}
	return findRecordGap(p, n, topic, partition) == diskLost
}

// partitionsByRisk returns the names of the partitions that a broker could lead without all
// of their records.
func partitionsByRisk(p *check.Pass, n *check.Node) map[leadershipRisk][]string {
	// In a copy without topic data, only a missing partition directory shows a loss.
	lacksTopicData := mayBeCopyWithoutTopicData(p, n)

	configs := electionConfigs(p)
	partitions := map[leadershipRisk][]string{}
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		mayWinUncleanly := mayWinUncleanElection(p, n, &configs, topic, &partition)
		if lacksTopicData {
			if _, isPresent := n.FindReplica(check.PartitionName(topic, &partition)); isPresent {
				continue
			}
		}

		risk := noRisk
		if partition.IsCandidate(n.NodeID) {
			risk = leadershipRiskOf(p, n, topic, &partition)
		}
		if mayWinUncleanly && risk != erasesOthers && risk != notFencedYet {
			risk = leaderIfFirstUp
			if p.MetadataSource == check.FromLiveCluster {
				risk = winsUncleanElection
			}
		}

		isOnlyReplica := risk == onlyReplica || risk == mayDeleteRemoteData || risk == deletesRemoteData
		if isOnlyReplica && mayHaveOnAbsentDisk(n, topic, &partition, p.Metadata) {
			continue // the records may not be lost; see checkLostDirectory
		}
		if risk != noRisk {
			partitions[risk] = append(partitions[risk], check.PartitionName(topic, &partition))
		}
	}
	if isOrdinaryLag(p, n, partitions) {
		delete(partitions, behindStoppedPeer)
	}
	return partitions
}

// mayBeCopyWithoutTopicData reports whether a broker's directories may have been copied for
// diagnosis without the topic data. That is always possible without a configuration file. The
// indexes must be missing too, because a cleanup job that deletes *.log files leaves them behind.
func mayBeCopyWithoutTopicData(p *check.Pass, n *check.Node) bool {
	mayBeCopy := p.Cluster.Premises.MayBeCopies || n.Facts.MayHaveOtherDirectories

	// Bare directories are no less likely to be copies if the controllers' disks were passed too.
	isBare := n.Facts.MayHaveOtherDirectories && !n.Facts.IsRemote
	isOffline := p.MetadataSource == check.FromOwnCopy || isBare && p.MetadataSource == check.FromElectedLeader
	if !mayBeCopy || !isOffline {
		return false
	}
	if n.ReplicaCount() == 0 {
		return false // a copy keeps the partition directories, so this disk is empty
	}
	for r := range infer.ReplicasIn(n.Facts.Directories) {
		if !r.HasNoSegment || !r.HasNoIndex {
			return false
		}
	}
	return true
}

// leadershipRiskOf returns the risk for a partition of which n is an eligible leader.
func leadershipRiskOf(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) leadershipRisk {
	gap := findRecordGap(p, n, topic, partition)
	isClusterRunning := p.MetadataSource == check.FromLiveCluster
	hasLiveFollowers := isClusterRunning && len(partition.Replicas) > 1
	if hasLiveFollowers && gap == noGap {
		// The checkpoints of a snapshot agree with its logs, and those of a crashed broker are seconds old.
		if isBehindOwnFollower(p, n, topic, partition) || hasLostCommittedTail(n, topic, partition) {
			gap = tailNotFlushed
		}
	}
	if hasLiveFollowers && partition.Offline() {
		if risk, isSettled := offlineRiskOf(p, n, topic, partition, gap); isSettled {
			return risk
		}
	}
	if gap == noGap {
		switch {
		case hasLiveFollowers && isBehindBeforeFencing(p, n, topic, partition):
			return behindBeforeFencing
		case isBehindStoppedPeer(p, n, topic, partition):
			return behindStoppedPeer
		}
		return noRisk
	}

	if gap == tailNotFlushed && len(partition.Replicas) == 1 {
		return unflushedEverywhere
	}

	hasOtherCandidates := slices.ContainsFunc(partition.Candidates(), func(id int32) bool { return id != n.NodeID })
	allNodesAreSimulated := !p.IsPartial && !isClusterRunning // all nodes are known and start together

	// After an outage, the controllers consider every broker alive until its session expires.
	// A broker that registers before then stays in the ISR (seen on 3.9.2). A running cluster
	// also cannot elect another replica until it has fenced the leader.
	registration := p.Metadata.Brokers[n.NodeID]
	seemsAlive := registration != nil && !registration.Fenced && !allNodesAreSimulated
	if seemsAlive {
		switch {
		case gap == diskLost && hasOtherCandidates:
			return notFencedYet
		case hasLiveFollowers && mustAwaitFencing(p, n, topic, partition, gap):
			return notFencedYet
		case gap == tailNotFlushed:
			return unflushedTail // the other members of the ISR may only seem to be alive too
		}
	}

	switch {
	case infer.HasRunningCandidate(p, n, partition):
		return noRisk
	case gap == tailNotFlushed:
		return unflushedTail
	case len(partition.Replicas) == 1:
		return lostOnlyReplicaRisk(p, n, topic, partition, gap)
	case hasOtherCandidates && !allNodesAreSimulated:
		return leaderIfFirstUp
	default:
		return erasesOthers
	}
}

// isBehindBeforeFencing reports whether a partition will have the risk behindPeer once n is fenced.
func isBehindBeforeFencing(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) bool {
	if partition.Leader != n.NodeID || len(partition.ISR) > 1 {
		return false // Kafka will elect another member of the ISR
	}
	if !n.WasShutDownUncleanly() {
		return false // it has all committed records
	}
	return runningPeerAhead(p, n, topic, partition) != nil
}

// mustAwaitFencing reports whether a broker with a gap must not return to a running cluster as a member of the ISR.
func mustAwaitFencing(
	p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition, gap recordGap,
) bool {
	if gap == diskLost {
		return true
	}
	if n.Facts.MayBeServing() {
		return false // the files of a working broker are read at different moments, and can seem to have a gap
	}
	if gap == tailNotFlushed {
		// After a power failure, all replicas may lack the same records.
		return runningPeerAhead(p, n, topic, partition) != nil || hasLostCommittedTail(n, topic, partition)
	}
	if _, isPresent := n.FindReplica(check.PartitionName(topic, partition)); isPresent {
		return true // it has lost records that it had flushed
	}

	// The broker may have stopped before it created the replica, unless a follower has records from it.
	if partition.Leader != n.NodeID {
		return false
	}
	follower := basisOf(p).ComparePeers(n.NodeID, topic, partition).BestRunning
	return follower != nil && follower.EndOffset > 0
}

// reportLeadershipRisk reports the partitions that share a risk. The risks that destroy
// records on other brokers are hazards.
func reportLeadershipRisk(p *check.Pass, n *check.Node, risk leadershipRisk, byRisk map[leadershipRisk][]string) {
	partitions := byRisk[risk]
	count := text.Count(len(partitions), "partition")
	place := finding.Place{File: n.File}
	evidence := "partitions: " + text.JoinFirstTen(partitions)

	switch risk {
	case unflushedTail:
		f := UnflushedRecords.At(place, "%s lost the latest records of %s in an unclean shutdown", n.Title(), count)
		p.Report(f.WithEvidence(evidence))
		p.AwaitedBrokers = append(p.AwaitedBrokers, peersToAwait(p, n, partitions)...)

	case unflushedEverywhere:
		f := UnflushedRecords.At(place, "%s lost the latest records of %s, and no other replica has them",
			n.Title(), count)
		f.Why = "The records had not been flushed before an unclean shutdown. Kafka will continue without them."
		f.Fix = finding.Advice("If possible, have the producers send the latest records again.")
		p.Report(f.WithEvidence(evidence))

	case behindPeer, behindStoppedPeer, behindBeforeFencing:
		if risk == behindPeer && len(byRisk[erasesOthers]) > 0 {
			return // the election in that finding covers these partitions too
		}
		f := behindPeerFinding(p, n, risk, partitions)
		p.Report(f.WithEvidence(evidence).WithEvidence(describeLongerReplicas(p, n, partitions)...))

	case electsPeerWithGap, electsShorterPeer:
		reportShorterPeers(p, n, risk, byRisk)

	case onlyReplica:
		f := replicadiff.LastReplica.At(place,
			"%s is missing committed topic records of %s and has the only replica", n.Title(), count)
		f.Why = "No other broker has a replica, so Kafka will continue without the missing records."
		startAnyway := finding.Advice("If you cannot find the records, starting the broker causes no further loss.").
			Does(finding.Start(n.NodeID)).
			Risky(risky.StartWithoutOnlyReplica, risky.Observed{
				risky.AssignmentsAreCurrent:    p.MetadataSource != check.FromOwnCopy,
				risky.PartitionHasNoRemoteData: len(p.WithRemoteData(partitions)) == 0,
			})
		f.Fix = finding.Fixf("Before you start %s, check the paths in log.dirs, and look for its missing topic "+
			"records on another disk, in a *-stray directory or in a backup.", n.Title()).Then(startAnyway)
		p.Report(f.WithEvidence(evidence))

	case mayDeleteRemoteData, deletesRemoteData:
		reportLostTieredReplicas(p, n, risk, partitions)

	case leaderIfFirstUp:
		f := replicadiff.LastReplica.At(place,
			"%s is missing the records of %s and could be elected leader", n.Title(), count)
		f.Severity = finding.Warning
		f.Fix = finding.Fixf("Start the other brokers before %s.", n.Title()).Does(finding.StartOthers(n.NodeID)).
			Thenf("Run this command again, because Kafka may still wait for %s if those brokers crashed.", n.Title())
		p.Report(noteRemoteData(p, f.WithEvidence(evidence), partitions))

	case winsUncleanElection:
		p.Hazard(uncleanElectionHazard(p, n, partitions))

	case notFencedYet:
		f := replicadiff.LastReplica.At(place, "%s is still in the ISR of %s but no longer has the records", n.Title(),
			count)
		f.Why = "The controllers have not fenced the broker yet. If it starts now, " +
			"it could become leader with an incomplete log, and the other replicas would delete their records."
		f.Fix = keepRecordsFix(n, awaitPeersFix(p, n, partitions))

		// A running node is recognized by the lock in its directories, so a wrong path hides it.
		if dir, found := sliceutil.Find(n.Facts.Directories, func(d *facts.Directory) bool { return d.Absent }); found {
			f.Message = fmt.Sprintf("%s is still in the ISR of %s but its log directory is missing", n.Title(), count)
			f.Fix = f.Fix.Casef("If %s is running with another path", n.Title()).
				Thenf("Correct %s in the configuration file.", dir.Path)
		} else if broker := p.Metadata.Brokers[n.NodeID]; broker != nil && len(broker.Directories) > len(n.LogDirs) {
			f.Fix = f.Fix.Casef("If %s is still running with a directory that you removed from log.dirs", n.Title()).
				Thenf("Run this command again once the node has shut down and left the ISRs.")
		}
		f = noteRemoteData(p, f.WithEvidence(evidence), partitions)
		p.Hazard(check.Hazard{Finding: f, Remedy: check.WaitOrOverride, Affected: partitions})

	case erasesOthers:
		f := replicadiff.LastReplica.At(place,
			"%s is missing committed topic records but could be elected leader of %s", n.Title(), count)
		f = f.WithEvidence(evidence)
		if p.MetadataSource == check.FromLiveCluster {
			// Once its steps are followed, nothing blocks the start. They must therefore also save the
			// partitions whose missing records are not known to be committed.
			if behind := byRisk[behindPeer]; len(behind) > 0 {
				f = f.WithEvidence("also behind another replica: " + text.JoinFirstTen(behind))
			}
			toElect := slices.Concat(partitions, byRisk[behindPeer])
			f = f.WithEvidence(describeLongerReplicas(p, n, toElect)...)
			f.Fix = keepRecordsFix(n, electPeerFix(p, n, toElect))
		} else {
			f.Fix = stoppedClusterFix(p, n, partitions)
		}
		p.Hazard(check.Hazard{Finding: noteRemoteData(p, f, partitions), Affected: partitions})
	}
}

// reportShorterPeers reports the risks electsPeerWithGap and electsShorterPeer in one finding, because the
// same steps save the records of both.
func reportShorterPeers(p *check.Pass, n *check.Node, risk leadershipRisk, byRisk map[leadershipRisk][]string) {
	committed := byRisk[electsPeerWithGap]
	if risk == electsShorterPeer && len(committed) > 0 {
		return
	}

	names := slices.Concat(committed, byRisk[electsShorterPeer])
	f := shorterPeerFinding(p, n, names, len(byRisk[erasesOthers]) > 0).
		WithEvidence("partitions: " + text.JoinFirstTen(names)).
		WithEvidence(describeLongerReplicas(p, n, names)...)
	if len(committed) == 0 {
		p.Report(f)
		return
	}
	p.Hazard(check.Hazard{Finding: f, Affected: committed})
}

// isAmong returns the filter for a broker that has lost the named partitions.
func isAmong(partitions []string) replicadiff.LossFilter {
	missing := map[string]bool{}
	for _, name := range partitions {
		missing[name] = true
	}
	return func(_ *image.Partition, name string) bool { return missing[name] }
}

// startPeersFix returns the step for a broker that must not start before its peers. Another replica can
// be elected only in a running cluster that has fenced that broker. The fix is empty if there are no peers.
func startPeersFix(peers []int32) finding.Fix {
	if len(peers) == 0 {
		return finding.Fix{}
	}
	verb := "are"
	if len(peers) == 1 {
		verb = "is"
	}
	return finding.Fixf("Make sure that %s %s running, then run this command again.",
		text.Nodes("broker", peers), verb).Does(finding.Start(peers...))
}

// awaitPeersFix is [startPeersFix] for the named partitions of a running cluster.
func awaitPeersFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	start := startPeersFix(basisOf(p).PeersAtRisk(n.NodeID, isAmong(names)))
	return copyFromHeldBackFix(p, n, names).Or(withWayOut(p, n, start))
}

// keepRecordsFix prohibits the start of n, and adds the steps that keep the records, if there are any.
func keepRecordsFix(n *check.Node, steps finding.Fix) finding.Fix {
	fix := n.ForbidStart()
	if n.IsUnformatted {
		fix = fix.Then(finding.Forbidf(finding.Format(n.NodeID), "Do not format %s yet.", n.Title()))
	}
	if steps.IsEmpty() {
		return fix
	}

	// Another leader may lack the latest records, which a disk that is only absent still has.
	empty, isEmpty := sliceutil.Find(n.DataDirectories(), func(dir *facts.Directory) bool {
		return !dir.HasData && (dir.WillBeFormatted || dir.NeedsFormatting())
	})
	if isEmpty {
		return fix.Casef("If the disk for %s is not mounted, or log.dirs has changed", empty.Path).
			Thenf("Mount the disk, or correct log.dirs.").
			Casef("If that disk is permanently lost").Then(steps)
	}
	if restored, _ := restoredDirectories(n); len(restored) > 0 {
		return withNewerCopyOption(fix, steps)
	}
	return fix.Casef("To keep the records").Then(steps)
}
