// This file is the part of checkLastReplicas that predicts who will lead a partition that has no leader.
//
// A broker that registers after an unclean shutdown leaves the eligible leader replicas (ELR). When the
// ELR is empty, Kafka waits for the last known leader and elects it, whatever its log contains (KIP-966).
// Without ELR, the last member of the ISR has that role. The order of the starts changes neither.

package partitions

import (
	"fmt"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// basisOf returns the basis for advice about p.Metadata.
func basisOf(p *check.Pass) replicadiff.Cluster {
	type basis struct{ replicadiff.Cluster }
	isLive := p.MetadataSource == check.FromLiveCluster
	return check.Cached(p, func() basis { return basis{p.AdviceBasis(p.Metadata, isLive)} }).Cluster
}

// awaitedLeader returns the broker that Kafka will elect for an offline partition when n starts, or
// after the remaining ELR members have also returned from unclean shutdowns.
func awaitedLeader(n *check.Node, partition *image.Partition) int32 {
	if infer.StaysEligible(n, partition) {
		return n.NodeID
	}
	if leader, isAwaited := lastKnownLeader(partition); isAwaited {
		return leader
	}
	return n.NodeID
}

// lastKnownLeader returns the broker that led a partition until its ISR became empty. Without ELR, an
// ISR keeps its last member, so found is false.
func lastKnownLeader(partition *image.Partition) (id int32, found bool) {
	if len(partition.ISR) > 0 || len(partition.LastKnownELR) != 1 {
		return image.NoLeader, false
	}
	return partition.LastKnownELR[0], true
}

// offlineRiskOf is leadershipRiskOf for a replicated partition that has no leader in a running
// cluster. isSettled is false if the comparison of the replicas does not determine the risk.
func offlineRiskOf(
	p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition, gap recordGap,
) (risk leadershipRisk, isSettled bool) {
	basis := basisOf(p)
	leader := awaitedLeader(n, partition)
	end, isKnown := basis.EndOf(leader, topic, partition)
	peers := basis.ComparePeers(leader, topic, partition)
	isAhead := func(peer *replicadiff.ReplicaEnd) bool { return isKnown && peer != nil && peer.IsAheadOf(end) }

	if leader != n.NodeID {
		triggersElection := slices.Equal(partition.ELR, []int32{n.NodeID}) && basis.IsServing(leader, partition)
		switch {
		case !triggersElection || !isAhead(peers.Best):
			return noRisk, true
		case end.EndOffset < min(knownHighWatermark(n, topic, partition), peers.Best.EndOffset):
			return electsPeerWithGap, true
		default:
			return electsShorterPeer, true
		}
	}

	own, isPresent := n.FindReplica(check.PartitionName(topic, partition))
	if gap == noGap && !isPresent {
		return noRisk, true // findRecordGap has found a harmless reason for the missing directory
	}
	if gap == noGap && hasAllCommittedRecords(n, own, partition) {
		return noRisk, true
	}

	hasLostFlushedRecords := gap == diskLost || gap == recordsLost && isPresent
	arePeersEmpty := len(peers.Unknown) == 0 && peers.Best != nil && peers.Best.EndOffset == 0
	switch {
	case gap != noGap && isAhead(peers.BestRunning):
		return erasesOthers, true
	case gap != noGap && hasLostCommittedTail(n, topic, partition):
		return erasesOthers, true // n may have no replica to compare, or the other broker may have stopped since
	case hasLostFlushedRecords && slices.Equal(partition.LastKnownELR, []int32{n.NodeID}):
		return erasesOthers, true // the other ELR members are no protection, because they may have crashed too
	case gap == recordsLost && !isPresent && arePeersEmpty:
		return noRisk, true // the broker stopped before it had created the replica
	case (gap == recordsLost || gap == diskLost) && infer.StaysEligible(n, partition):
		return erasesOthers, true // Kafka elects the first member of the ELR that starts
	case gap != recordsLost && isAhead(peers.Best):
		return behindPeer, true
	case gap == tailNotFlushed && isKnown && len(peers.Unknown) == 0:
		return unflushedEverywhere, true
	}

	isUnknown := func(id int32) bool { return slices.Contains(peers.Unknown, id) }
	if isPresent && !own.Dir.CleanShutdown && slices.ContainsFunc(peers.Running, isUnknown) {
		p.SkipWithFix("whether a running broker has topic records that "+n.Title()+" lacks",
			"not all brokers have reported the ends of their logs",
			finding.Fixf("Before %s starts, pass the disks of all brokers to 'kraftctl doctor'.", n.Title()))
	}
	return noRisk, false
}

// knownHighWatermark returns the offset up to which n or a running broker knows a partition to be committed.
func knownHighWatermark(n *check.Node, topic *image.Topic, partition *image.Partition) int64 {
	name := check.PartitionName(topic, partition)
	var watermark int64
	if own, isPresent := n.FindReplica(name); isPresent && own.TopicID == topic.ID {
		watermark = own.HighWatermark
	}
	if stalled := n.Facts.StalledReplicas[name]; stalled.TopicID == topic.ID {
		watermark = max(watermark, stalled.HighWatermark)
	}
	return watermark
}

// hasAllCommittedRecords reports whether Kafka guarantees that of own, which is the replica of n.
func hasAllCommittedRecords(n *check.Node, own check.StoredReplica, partition *image.Partition) bool {
	if !own.Dir.CleanShutdown {
		return false // Kafka acknowledges records before it flushes them
	}
	// A last known leader outside the ELR may have run since a crash, and have replaced the checkpoints
	// that showed its gap.
	return slices.Contains(partition.InSync(), n.NodeID)
}

// peersToAwait returns the brokers that may have the lost end of a named partition which n could lead.
// It returns nil if no answer from them could arrive before n starts.
func peersToAwait(p *check.Pass, n *check.Node, names []string) []int32 {
	isLive := p.MetadataSource == check.FromLiveCluster
	mayGetLeader := slices.Contains(leaderlessCauses, p.Cluster.LiveMetadata.Reason.Cause) && !n.IsOnlyVoter()
	if !isLive && !mayGetLeader {
		return nil
	}

	var peers []int32
	for _, name := range names {
		topic, partition := lookUpPartition(p, name)

		// A full ISR is no protection, because its members may all have crashed. But without a quorum
		// leader, they may all be waiting like n, and none of them would provide that leader.
		if isLive || len(partition.Candidates()) == 1 {
			peers = append(peers, basisOf(p).ComparePeers(n.NodeID, topic, partition).Unknown...)
		}
	}
	return peers
}

// leaderlessCauses are the results of a query to controllers that may still be starting.
var leaderlessCauses = []facts.Cause{facts.Unreachable, facts.NoLeader, facts.NoAnswer, facts.TimedOut}

// needsComparison reports whether n has crashed, and could be elected leader of a partition that has a
// replica on a broker that was not passed. The node's own files cannot rule out a loss of records.
func needsComparison(p *check.Pass, n *check.Node) bool {
	for partition := range uncomparedPartitions(p, n) {
		if partition.IsCandidate(n.NodeID) {
			return true
		}
	}
	return false
}

// hasUncomparedPartition is like needsComparison for any partition. A snapshot of a running broker looks
// like a crash, and its metadata log does not show the ISRs that the broker has joined since.
func hasUncomparedPartition(p *check.Pass, n *check.Node) bool {
	for range uncomparedPartitions(p, n) {
		return true
	}
	return false
}

// isAwaitedAfterCrash reports whether the broker's own log shows it as the last known leader of a partition
// for which it is no longer eligible. It has run since a crash, so even a clean shutdown proves nothing.
func isAwaitedAfterCrash(p *check.Pass, n *check.Node) bool {
	if p.Metadata == nil {
		return false
	}
	for _, partition := range p.Metadata.Topics.Unsettled() {
		leader, isAwaited := lastKnownLeader(&partition)
		if !isAwaited || leader != n.NodeID {
			continue
		}
		if len(partition.Replicas) > 1 && !slices.Contains(partition.ELR, n.NodeID) {
			return true
		}
	}
	return false
}

// uncomparedPartitions yields the partitions of a crashed broker that have a replica on a broker that was
// neither passed nor queried.
func uncomparedPartitions(p *check.Pass, n *check.Node) iter.Seq[image.Partition] {
	return func(yield func(image.Partition) bool) {
		if p.MetadataSource == check.FromLiveCluster {
			return
		}
		if !n.WasShutDownUncleanly() || n.ReplicaCount() == 0 {
			return
		}
		isUnseen := func(id int32) bool { return !p.IsPassed(id) }
		for _, partition := range n.LocalPartitions(p.Metadata) {
			if slices.ContainsFunc(partition.Replicas, isUnseen) && !yield(partition) {
				return
			}
		}
	}
}

// runningPeerAhead returns the most up-to-date running replica if it is known to have records that n lacks,
// or else nil.
func runningPeerAhead(
	p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition,
) *replicadiff.ReplicaEnd {
	best := basisOf(p).ComparePeers(n.NodeID, topic, partition).BestRunning
	if best == nil {
		return nil
	}
	own, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
	if !isKnown || !best.IsAheadOf(own) {
		return nil
	}
	return best
}

// isBehindOwnFollower reports whether a running broker has records that n wrote as the leader, but now lacks.
// A follower only copies what its leader has, so that proves a loss even if no checkpoint shows one. After
// a crash, it is normal to lack the last records of another leader.
func isBehindOwnFollower(p *check.Pass, n *check.Node, topic *image.Topic, partition *image.Partition) bool {
	if !partition.Offline() {
		if partition.Leader != n.NodeID {
			return false // another broker leads, and n will copy what it lacks
		}
		if n.Facts.MayBeServing() {
			return false // the follower may have been read later than n
		}
	}
	peer := runningPeerAhead(p, n, topic, partition)
	if peer == nil {
		return false
	}

	// Only the last leadership counts. After an earlier one, n may have truncated its log as a follower.
	if ledLastEpoch(n.NodeID, partition, peer.LeaderEpoch) {
		return true
	}

	// The epoch can have risen without an election, as after a reassignment. The disk's own metadata log
	// then still shows the leadership in which the disk ends.
	own, exists := n.Log.State.Topics.ByID(topic.ID).Partition(partition.ID)
	if !exists {
		return false
	}
	return own.Leader == n.NodeID && own.LeaderEpoch == peer.LeaderEpoch
}

// ledLastEpoch reports whether epoch is the last in which a partition had a leader, and broker was that leader.
func ledLastEpoch(broker int32, partition *image.Partition, epoch int32) bool {
	if !partition.Offline() {
		return partition.Leader == broker && epoch == partition.LeaderEpoch
	}
	if epoch != partition.LeaderEpoch-1 {
		return false // the loss of the leader has raised the epoch by one
	}
	if leader, found := lastKnownLeader(partition); found {
		return leader == broker
	}
	return slices.Equal(partition.ISR, []int32{broker})
}

// lookUpPartition returns a partition of p.Metadata by a name such as "orders-0".
func lookUpPartition(p *check.Pass, name string) (*image.Topic, *image.Partition) {
	topicName, number, _ := selector.SplitTopicPartition(name)
	topic := p.Metadata.Topics.ByName(topicName)
	partition, _ := topic.Partition(number)
	return topic, &partition
}

// electPeerFix returns the steps that make another broker than n the leader of the named partitions.
func electPeerFix(p *check.Pass, n *check.Node, names []string) finding.Fix {
	election := basisOf(p).ElectPeerFix(n.NodeID, sliceutil.Map(names, func(name string) metadata.TopicPartition {
		topic, partition := lookUpPartition(p, name)
		return metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID}
	}))
	return copyFromHeldBackFix(p, n, names).Or(withWayOut(p, n, election))
}

// describeLongerReplicas compares the future leaders of the first few partitions with the best replicas.
func describeLongerReplicas(p *check.Pass, n *check.Node, names []string) []string {
	const maxListed = 3
	var lines []string
	for _, name := range names[:min(len(names), maxListed)] {
		topic, partition := lookUpPartition(p, name)
		end, isKnown := basisOf(p).EndOf(awaitedLeader(n, partition), topic, partition)
		if !isKnown {
			continue
		}
		if best := basisOf(p).ComparePeers(end.Broker, topic, partition).Best; best != nil && best.IsAheadOf(end) {
			lines = append(lines, fmt.Sprintf("%s: %s is behind %s", name, end, best))
		}
	}
	return lines
}

// behindPeerFinding describes the partitions of which n lacks records that may be uncommitted. It is an
// error because it prohibits the start, but not a hazard, so that an unattended cluster still starts.
func behindPeerFinding(p *check.Pass, n *check.Node, risk leadershipRisk, names []string) finding.Finding {
	f := UnflushedRecords.At(finding.Place{File: n.File},
		"%s is behind another replica but could be elected leader of %s",
		n.Title(), text.Count(len(names), "partition"))
	f.Severity = finding.Error

	keepRecords := n.ForbidStart().Casef("To keep the records")
	switch risk {
	case behindStoppedPeer:
		f.Fix = stoppedClusterFix(p, n, names)
	case behindBeforeFencing:
		f.Fix = keepRecords.Thenf("Wait until the controllers have fenced %s, then run this command again.", n.Title())
	default:
		f.Fix = keepRecords.Then(electPeerFix(p, n, names))
	}
	return f
}

// shorterPeerFinding describes the partitions with the risk electsShorterPeer or electsPeerWithGap.
// mustElectFirst is true if another finding has an election that needs the running brokers.
func shorterPeerFinding(p *check.Pass, n *check.Node, names []string, mustElectFirst bool) finding.Finding {
	leaders := map[int32]bool{}
	for _, name := range names {
		_, partition := lookUpPartition(p, name)
		leaders[awaitedLeader(n, partition)] = true
	}
	ids := sliceutil.SortedKeys(leaders)

	f := UnflushedRecords.At(finding.Place{File: n.File}, "starting %s will make an outdated replica the leader of %s",
		n.Title(), text.Count(len(names), "partition"))
	f.Severity = finding.Error
	f.Why = "The node was shut down uncleanly, so Kafka will elect the last known leader instead. The other " +
		"replicas will then delete the records that the leader lacks."

	next := advice.StartFix(n).Thenf("Run 'kraftctl doctor' on %s, and follow its advice.", text.Nodes("broker", ids))
	steps := basisOf(p).StopShorterReplicasFix(ids, next)
	switch {
	case mustElectFirst:
		steps = finding.Fixf("Resolve the %s finding first, then run this command again.", replicadiff.LastReplica.Slug)
	case len(ids) == 1 && slices.Contains(n.EffectiveVoterIDs(), n.NodeID):
		steps = basisOf(p).SwapVoterFix(ids[0], n.NodeID, next)
	}
	f.Fix = n.ForbidStart().Then(steps)
	return f
}
