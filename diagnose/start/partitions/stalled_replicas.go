package partitions

import (
	"fmt"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// checkStalledReplicas is the part of checkLastReplicas for a cluster whose quorum is down while other
// brokers still run. An election needs a quorum leader, so the broker must wait for one.
func checkStalledReplicas(p *check.Pass, n *check.Node) {
	if p.MetadataSource == check.FromLiveCluster {
		return // leadershipRiskOf uses the same facts
	}
	if n.Facts.AreStalledReplicasDenied {
		p.SkipWithFix("whether a running broker has topic records that "+n.Title()+" lacks",
			"the principal of the inter-broker listener lacks the Describe or Read permission on the topics",
			finding.Fixf("Grant both permissions to that principal. Until then, start the controllers before %s.",
				n.Title()))
	}
	if len(n.Facts.StalledReplicas) == 0 {
		return
	}
	isBlocked := affectedByHazards(p, n)
	names := sliceutil.Filter(sliceutil.SortedKeys(n.Facts.StalledReplicas), func(name string) bool {
		return !isBlocked[name] && lacksCommittedRecords(n, name)
	})
	if len(names) == 0 {
		return
	}

	if p.MayBeCopiedWhileRunning(n) {
		p.SkipCopiedFiles()
		return
	}

	brokers := map[int32]bool{}
	for _, name := range names {
		brokers[n.Facts.StalledReplicas[name].Broker] = true
	}
	first := n.Facts.StalledReplicas[names[0]]
	example := fmt.Sprintf("%s: broker %d has committed records before offset %d that %s lacks",
		names[0], first.Broker, first.HighWatermark, n.Title())

	f := replicadiff.LastReplica.At(finding.Place{File: n.File},
		"%s is missing committed topic records of %s and must wait for a quorum leader",
		n.Title(), text.Count(len(names), "partition")).
		WithEvidence("partitions: "+text.JoinFirstTen(names), example)

	steps := finding.Advice("Start the other controllers, then run this command again.").
		Does(finding.StartOthers(n.NodeID))
	f.Fix = keepRecordsFix(n, steps)
	if n.IsController() {
		f.Fix = f.Fix.Casef("If the quorum cannot get a leader without %s", n.Title()).
			Thenf("Back up the partition directories of %s, then override the refusal of 'kraftctl ensure'.",
				text.Nodes("broker", sliceutil.SortedKeys(brokers))).
			See("override-refusal")
	}
	p.Hazard(check.Hazard{Finding: f, Remedy: check.WaitOrOverride, Affected: names})
}

// lacksCommittedRecords reports whether n will serve a partition with a log that ends before the high
// watermark of a running broker. An intact candidate can lack only uncommitted records.
func lacksCommittedRecords(n *check.Node, partition string) bool {
	stalled, exists := n.Facts.StalledReplicas[partition]
	if !exists {
		return false
	}
	if n.Facts.MayBeServing() {
		return false // the other broker was queried after the files of n were read
	}

	own, isPresent := n.FindReplica(partition)
	if !isPresent {
		return len(n.Offline) == 0 // a broker with a failed disk does not recreate missing replicas
	}
	if n.IsOffline(own.Dir.Path) {
		return false // a broker does not serve the replicas on a failed disk
	}
	if own.TopicID != stalled.TopicID && own.TopicID != clusterid.Zero {
		return true // the directory is that of an earlier topic with the same name
	}
	for _, epoch := range own.Epochs {
		if epoch.Epoch > stalled.LastEpoch && epoch.Offset <= own.EndOffset {
			return false // an unclean election has given up the other broker's later records
		}
	}
	return own.EndOffset < stalled.HighWatermark
}

// hasLostCommittedTail is lacksCommittedRecords for a partition of the live metadata. It also finds the lost
// records that n had copied from another leader.
func hasLostCommittedTail(n *check.Node, topic *image.Topic, partition *image.Partition) bool {
	if len(n.Facts.StalledReplicas) == 0 {
		return false
	}
	if !partition.Offline() && partition.Leader != n.NodeID {
		return false // another broker leads, and n will copy what it lacks
	}
	return lacksCommittedRecords(n, check.PartitionName(topic, partition))
}
