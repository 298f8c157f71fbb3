package partitions

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// DiskOutdated is the rule for a disk that lacks the broker's latest run.
var DiskOutdated = finding.Register(finding.Rule{
	Slug:     "disk-outdated",
	Severity: finding.Warning,
	What: "A stopped broker could be elected leader, but its disk is older than its latest registration. The " +
		"disk was restored from a snapshot or was offline during the last run, or the last start was aborted. " +
		"ensure blocks the start if the broker was unfenced in a later run, and other replicas exist.",
	Why: "A restored disk lacks the latest topic records. If the broker becomes leader, the other replicas will " +
		"delete those records too.",
	Fix: "If the disk was restored, run 'kraftctl doctor' on the broker before you start it, and follow the steps " +
		"that make another replica the leader.",
})

// BrokerEpochCheck compares the broker epoch on each disk with the broker's registration. A restored
// disk is consistent in itself, so checkLastReplicas may see no gap. An aborted start can leave the
// same difference, so this is a hazard only if the broker was unfenced in a later run.
var BrokerEpochCheck = &check.Check{
	Subject:      "the replicas",
	Rules:        []*finding.Rule{DiskOutdated},
	Needs:        facts.KindDirectories | facts.KindReplicas,
	Wants:        facts.KindMetadataLog,
	Metadata:     check.AnyMetadata,
	BrokersOnly:  true,
	FindsHazards: true,
	NeedsLeaderIf: func(_ *check.Pass, n *check.Node) bool {
		restored, _ := restoredDirectories(n)
		return len(restored) > 0
	},
	EachNode: checkBrokerEpoch,
}

func checkBrokerEpoch(p *check.Pass, n *check.Node) {
	registration := p.Metadata.Brokers[n.NodeID]
	if registration == nil || n.Facts.HasProcess || n.Facts.Readiness.Value.Listening {
		return
	}
	if hazard, found := restoredDiskHazard(p, n, registration); found {
		p.Hazard(hazard)
		return
	}

	outdated, evidence := directoriesOlderThan(n, registration.Epoch)
	partitions := partitionsIn(p, n, outdated, func(partition *image.Partition) bool {
		return !awaitsOtherLeader(n, partition) && !infer.HasRunningCandidate(p, n, partition)
	})
	if len(partitions) == 0 {
		return // the broker will copy what it lacks from the leaders
	}

	f := DiskOutdated.At(finding.Place{File: outdated[0].Path},
		"the disk of %s is older than its registration; was it restored from a snapshot?", n.Title())
	f = f.WithEvidence(fmt.Sprintf("the registration has broker epoch %d, but %s", registration.Epoch, evidence),
		"the broker could be elected leader of: "+text.JoinFirstTen(partitions))

	keepRecords := finding.Advice("Mount the newest copy of the disk, because no other broker has the later records.",
		"If there is no newer copy, the partitions can continue only without the later records.")
	atRisk := wherePeerMayBeAhead(p, n, partitions)
	if p.MetadataSource != check.FromLiveCluster {
		keepRecords = startStoppedPeersFix(p, n, partitions).Or(keepRecords)
	} else if erased := basisOf(p).ErasedPartitions(n.NodeID, isAmong(atRisk)); len(erased) > 0 {
		keepRecords = basisOf(p).ElectPeerFix(n.NodeID, erased)
	}
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s yet if its disk was restored.", n.Title()).
		Casef("If the disk was restored").Then(keepRecords).
		Casef("If the disk was not restored, but was offline or the last start was aborted").Then(advice.StartFix(n))
	p.Report(f)
}

// partitionsIn returns the names of the selected partitions that have their replica in one of dirs, and of
// which n is an eligible leader. It omits those that an earlier finding covers.
func partitionsIn(
	p *check.Pass, n *check.Node, dirs []*facts.Directory, isSelected func(*image.Partition) bool,
) []string {
	if len(dirs) == 0 {
		return nil
	}
	var names []string
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		if !partition.IsCandidate(n.NodeID) || !isSelected(&partition) {
			continue
		}
		name := check.PartitionName(topic, &partition)
		if replica, _ := n.FindReplica(name); slices.Contains(dirs, replica.Dir) && !n.IsReplicaReported(name) {
			names = append(names, name)
		}
	}
	return names
}

// restoredDirectories returns the log directories that lack a run in which the broker was unfenced, and
// the evidence. Without the leader's records, it returns none, so that a cluster can restart in any order.
func restoredDirectories(n *check.Node) (dirs []*facts.Directory, evidence string) {
	if !n.Facts.LaterRecords.Known() {
		return nil, ""
	}

	// If the metadata log has a disk of its own, it can show the later run itself.
	epoch := n.Facts.LaterRecords.Value.UnfencedEpoch
	if own := n.Log.State.Brokers[n.NodeID]; own != nil && (!own.Fenced || own.InControlledShutdown) {
		epoch = max(epoch, own.Epoch)
	}
	dirs, evidence = directoriesOlderThan(n, epoch)
	return dirs, fmt.Sprintf("the broker has run with broker epoch %d, but %s", epoch, evidence)
}

// restoredDiskHazard returns the hazard for a broker that would lead replicated partitions from a disk
// that lacks its latest run.
func restoredDiskHazard(p *check.Pass, n *check.Node, registration *image.Broker) (hazard check.Hazard, found bool) {
	restored, evidence := restoredDirectories(n)

	// A directory that was offline in that run has missed nothing if its partitions had no other leader.
	restored = sliceutil.Reject(restored, func(dir *facts.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		mayHaveBeenOffline := id == nil || !slices.Contains(registration.Directories, *id)
		return len(n.DataDirectories()) > 1 && mayHaveBeenOffline
	})
	partitions := partitionsIn(p, n, restored, func(partition *image.Partition) bool {
		return len(partition.Replicas) > 1 && wouldLeadAfterRestore(p, n, partition)
	})
	partitions = wherePeerMayBeAhead(p, n, partitions)
	if len(partitions) == 0 {
		return check.Hazard{}, false
	}

	f := DiskOutdated.At(finding.Place{File: restored[0].Path},
		"%s has an outdated disk but could be elected leader of %s",
		n.Title(), text.Count(len(partitions), "partition")).
		WithEvidence(evidence, "partitions: "+text.JoinFirstTen(partitions))
	f.Severity = finding.Error
	f.Why = "The disk lacks the topic records of the broker's later run. If the broker becomes leader, the other " +
		"replicas will delete those records too."

	// Until the controllers have fenced the stopped brokers, the leader of a partition can still change.
	hazard = check.Hazard{Finding: f, Affected: partitions}
	steps := electPeerFix(p, n, partitions)
	if slices.ContainsFunc(partitions, func(name string) bool {
		_, partition := lookUpPartition(p, name)
		return !partition.Offline()
	}) {
		hazard.Remedy = check.WaitOrOverride
		steps = startPeersFix(basisOf(p).PeersAtRisk(n.NodeID, isAmong(partitions)))
	}
	hazard.Fix = n.ForbidStart().Casef("If you have a newer copy of the disk").Thenf("Mount that copy instead.").
		Casef("Otherwise").Then(steps)
	return hazard, true
}

// wherePeerMayBeAhead returns the named partitions of which another replica may have records that n lacks.
// Electing another leader for the others would only delete records of n.
func wherePeerMayBeAhead(p *check.Pass, n *check.Node, names []string) []string {
	return sliceutil.Filter(names, func(name string) bool {
		topic, partition := lookUpPartition(p, name)
		own, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
		peers := basisOf(p).ComparePeers(n.NodeID, topic, partition)
		return !isKnown || len(peers.Unknown) > 0 || peers.Best != nil && peers.Best.IsAheadOf(own)
	})
}

// awaitsOtherLeader reports whether Kafka will wait for another broker if n has an outdated disk. A
// registration with an old epoch counts as one after an unclean shutdown, so n leaves the ELR (KIP-966).
func awaitsOtherLeader(n *check.Node, partition *image.Partition) bool {
	return len(partition.ISR) == 0 && len(partition.LastKnownELR) == 1 && partition.LastKnownELR[0] != n.NodeID
}

// wouldLeadAfterRestore reports whether Kafka could elect n, because no other eligible leader shows
// that it is running.
func wouldLeadAfterRestore(p *check.Pass, n *check.Node, partition *image.Partition) bool {
	return !awaitsOtherLeader(n, partition) && !slices.ContainsFunc(partition.Candidates(), func(id int32) bool {
		broker := p.Metadata.Brokers[id]
		return id != n.NodeID && broker != nil && !broker.Fenced && !slices.Contains(p.Cluster.SilentBrokers, id)
	})
}

// directoriesOlderThan returns the log directories that show no trace of the run with the given
// broker epoch, and a clause with the evidence for the first.
func directoriesOlderThan(n *check.Node, epoch int64) (dirs []*facts.Directory, evidence string) {
	dirs = sliceutil.Filter(n.DataDirectories(), func(dir *facts.Directory) bool {
		return dir.ShutdownEpoch > 0 && dir.ShutdownEpoch < epoch
	})
	if len(dirs) > 0 {
		return dirs, fmt.Sprintf(".kafka_cleanshutdown has broker epoch %d", dirs[0].ShutdownEpoch)
	}

	// A snapshot of a running broker has no such file. However, a broker epoch is an offset in the
	// metadata log, which the broker must reach before it is unfenced.
	if !infer.HasIncompleteLog(n) && n.Log.Loss == nil && n.Log.EndOffset < epoch {
		dirs = sliceutil.Filter(n.DataDirectories(), func(dir *facts.Directory) bool {
			lacksEpoch := dir.ShutdownEpoch <= 0 && dir.Path == n.MetadataLogDir // as before Kafka 3.7
			return !dir.CleanShutdown || lacksEpoch
		})
	}
	return dirs, fmt.Sprintf("the node's metadata log ends at offset %d", n.Log.EndOffset)
}
