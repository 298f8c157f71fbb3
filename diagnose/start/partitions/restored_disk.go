package partitions

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// DiskOutdated is the rule for a disk that lacks the broker's latest run, or the end of that run.
var DiskOutdated = finding.Register(finding.Rule{
	Slug:     "disk-outdated",
	Severity: finding.Warning,
	What: "A stopped broker could be elected leader, but its disk is older than its latest state. The " +
		"disk was restored from a snapshot or was offline during the last run, or the last start was aborted. " +
		"If other replicas exist, ensure blocks the start of a broker that was unfenced in a later run, or for " +
		"more than 5 minutes after its metadata log ends.",
	Why: "A restored disk lacks the latest topic records. If the broker becomes leader, the other replicas will " +
		"delete those records too.",
	Fix: "If the disk was restored, run 'kraftctl doctor' on the broker before you start it, and follow the steps " +
		"that make another replica the leader.",
})

// BrokerEpochCheck compares the broker epoch on each disk with the broker's registration. A restored
// disk is consistent in itself, so checkLastReplicas may see no gap. An aborted start can leave the
// same difference, so this is a hazard only if the broker has served clients since.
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
	if registration == nil {
		return // the broker has never run
	}
	if n.Facts.HasProcess || n.Facts.Readiness.Value.Listening {
		return // the registration may be that of the present process
	}
	if p.MayBeCopiedWhileRunning(n) {
		// The broker may have been restarted after the copy.
		if outdated, _ := directoriesOlderThan(n, registration.Epoch); len(partitionsLedFrom(p, n, outdated)) > 0 {
			p.SkipCopiedFiles()
		}
		return
	}
	if hazard, found := restoredDiskHazard(p, n, registration); found {
		p.Hazard(hazard)
		return
	}

	outdated, evidence := directoriesOlderThan(n, registration.Epoch)
	partitions := sliceutil.Reject(partitionsLedFrom(p, n, outdated), n.IsReplicaReported)
	if len(partitions) == 0 {
		return // the broker will copy what it lacks from the leaders
	}

	f := DiskOutdated.At(finding.Place{File: outdated[0].Path},
		"the disk of %s is older than its registration; was it restored from a snapshot?", n.Title())
	f = f.WithEvidence(fmt.Sprintf("the registration has broker epoch %d, but %s", registration.Epoch, evidence),
		"the broker could be elected leader of: "+text.JoinFirstTen(partitions))

	keepRecords := finding.Advice("Mount the newest copy of the disk, because no other broker has the later records.",
		"If there is no newer copy, the partitions can continue only without the later records.")
	atRisk := partitionsToElect(p, n, partitions)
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

// partitionsLedFrom returns the names of the partitions that n could lead with the outdated directories dirs.
func partitionsLedFrom(p *check.Pass, n *check.Node, dirs []*facts.Directory) []string {
	if len(dirs) == 0 {
		return nil
	}
	var names []string
	for topic, partition := range n.LocalPartitions(p.Metadata) {
		if !couldLeadAfterRestore(p, n, &partition) {
			continue
		}
		// An outdated directory lacks the replicas that were created later.
		name := check.PartitionName(topic, &partition)
		if replica, isPresent := n.FindReplica(name); !isPresent || slices.Contains(dirs, replica.Dir) {
			names = append(names, name)
		}
	}
	return names
}

// couldLeadAfterRestore reports whether n could become or remain the leader of a partition if it
// registers with an outdated disk.
func couldLeadAfterRestore(p *check.Pass, n *check.Node, partition *image.Partition) bool {
	if !partition.IsCandidate(n.NodeID) {
		return false
	}
	if partition.Leader == n.NodeID {
		return true // a broker that registers before it is fenced remains the leader (seen on 3.9.2)
	}
	if leader, found := lastKnownLeader(partition); found && leader != n.NodeID {
		return false // an old broker epoch counts as an unclean shutdown, so n leaves the ELR (KIP-966)
	}
	return !infer.HasRunningCandidate(p, n, partition)
}

// restoredDirectories returns the log directories that lack a time in which the broker was unfenced, and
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
	if dirs, evidence = directoriesOlderThan(n, epoch); len(dirs) > 0 {
		return dirs, fmt.Sprintf("the broker has run with broker epoch %d, but %s", epoch, evidence)
	}

	missed := n.Facts.LaterRecords.Value.MissedTime.Truncate(time.Second)
	return directoriesOfOldSnapshot(n), fmt.Sprintf("the broker remained unfenced for at least %s after its "+
		"metadata log ends at offset %d", missed, n.Log.EndOffset)
}

// longestCrashDelay separates a crash from a snapshot of a running broker. The controller fences a crashed
// broker within seconds, and a power failure loses about 30 seconds of the metadata log.
const longestCrashDelay = 5 * time.Minute

// directoriesOfOldSnapshot returns the log directories that were copied long before the end of their run.
func directoriesOfOldSnapshot(n *check.Node) []*facts.Directory {
	if n.Facts.LaterRecords.Value.MissedTime <= longestCrashDelay {
		return nil
	}
	if infer.HasIncompleteLog(n) || n.Log.Loss != nil {
		return nil // the log ends early because of damage or a repair, which need not concern the replicas
	}
	return sliceutil.Reject(n.DataDirectories(), func(dir *facts.Directory) bool { return dir.CleanShutdown })
}

// restoredDiskHazard returns the hazard for a broker that would lead replicated partitions from a disk
// that lacks its latest records.
func restoredDiskHazard(p *check.Pass, n *check.Node, registration *image.Broker) (hazard check.Hazard, found bool) {
	restored, evidence := restoredDirectories(n)

	// A directory that was offline in that run has missed nothing if its partitions had no other leader.
	restored = sliceutil.Reject(restored, func(dir *facts.Directory) bool {
		id := dir.Meta.Value.DirectoryID
		mayHaveBeenOffline := id == nil || !slices.Contains(registration.Directories, *id)
		return len(n.DataDirectories()) > 1 && mayHaveBeenOffline
	})
	isBlocked := affectedByHazards(p, n)
	partitions := sliceutil.Filter(partitionsLedFrom(p, n, restored), func(name string) bool {
		if isBlocked[name] {
			return false // one hazard is enough, but a warning must not take its place
		}
		_, partition := lookUpPartition(p, name)
		return len(partition.Replicas) > 1 // otherwise, no other replica can be truncated
	})
	if len(partitions) == 0 {
		return check.Hazard{}, false
	}

	f := DiskOutdated.At(finding.Place{File: restored[0].Path},
		"%s has an outdated disk but could be elected leader of %s",
		n.Title(), text.Count(len(partitions), "partition")).
		WithEvidence(evidence, "partitions: "+text.JoinFirstTen(partitions))
	f.Severity = finding.Error
	f.Why = "The disk lacks the topic records that the broker has received since. If the broker becomes leader, " +
		"the other replicas will delete those records too."

	hazard = check.Hazard{Finding: f, Affected: partitions}
	hasLeader := func(name string) bool {
		_, partition := lookUpPartition(p, name)
		return !partition.Offline()
	}
	var steps finding.Fix
	switch toElect := partitionsToElect(p, n, partitions); {
	case slices.ContainsFunc(partitions, hasLeader) && (len(toElect) > 0 || !arePeersHeldBack(p, n, partitions)):
		// Until the controllers have fenced the stopped brokers, the leader can still change.
		hazard.Remedy = check.WaitOrOverride
		steps = awaitPeersFix(p, n, partitions)
	case len(toElect) > 0:
		steps = electPeerFix(p, n, toElect)
	default:
		hazard.Why = "The disk lacks the topic records that the broker has received since, and no other " +
			"replica has them."
		steps = finding.Advice("Accept the loss of the later records, and override the refusal of 'kraftctl ensure'.").
			See("override-refusal")
	}
	hazard.Fix = withNewerCopyOption(n.ForbidStart(), steps)
	return hazard, true
}

// withNewerCopyOption adds the steps for an outdated disk to fix. They are second best, because a newer copy
// of the disk can have records that no other replica has.
func withNewerCopyOption(fix, steps finding.Fix) finding.Fix {
	return fix.Casef("If you have a newer copy of the disk").Thenf("Mount that copy instead.").
		Casef("Otherwise").Then(steps)
}

// affectedByHazards returns the set of the names that the hazards of n affect so far.
func affectedByHazards(p *check.Pass, n *check.Node) map[string]bool {
	names := map[string]bool{}
	for _, hazard := range p.Hazards {
		if hazard.NodeID == nil || *hazard.NodeID != n.NodeID {
			continue
		}
		for _, name := range hazard.Affected {
			names[name] = true
		}
	}
	return names
}

// partitionsToElect returns the named partitions for which another leader than n may keep more records. For the
// others, an election would only delete records of n.
func partitionsToElect(p *check.Pass, n *check.Node, names []string) []string {
	return sliceutil.Filter(names, func(name string) bool {
		topic, partition := lookUpPartition(p, name)
		own, isKnown := basisOf(p).EndOf(n.NodeID, topic, partition)
		if !isKnown {
			return true // the replica is missing or unreadable
		}
		peers := basisOf(p).ComparePeers(n.NodeID, topic, partition)
		if len(peers.Unknown) > 0 {
			return true // a broker that has not answered may be ahead
		}
		return peers.Best != nil && peers.Best.IsAheadOf(own)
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
