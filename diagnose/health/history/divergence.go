// This file reports what running nodes have left behind or disagree about: replicas on a disk that
// a broker no longer uses, and diverged metadata logs.

package history

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start/election"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/validate/rules"
)

var partitionRecreated = finding.Register(finding.Rule{
	Slug:     "partition-recreated",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	What: "A broker registered without a log directory that had the last in-sync replica of a partition, and " +
		"reported that replica in another directory. After an hour, the finding is only informational.",
	Why: "Unless the files were copied, or the directory has only got a new ID, Kafka started each partition " +
		"again at offset 0. The earlier records are then only on the missing disk.",
	Fix: "If the disk still exists, stop the producers and the broker.\nAdd the disk to log.dirs again, and run " +
		"'kraftctl preflight' before you start the broker.",
})

// AbandonedReplicasCheck reports the partitions whose records a broker has left behind in a log
// directory, unless that directory is back or the topic was deleted.
var AbandonedReplicasCheck = &check.Check{
	Subject: "the changes to topics",
	Rules:   []*finding.Rule{partitionRecreated},
	Needs:   facts.KindRecentChanges,
	Wants:   facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkAbandonedReplicas,
}

// SharedHistoryCheck reports ready nodes whose metadata logs have diverged. A follower compares
// only its last epoch and offset with the leader's log, so Kafka may never notice.
var SharedHistoryCheck = &check.Check{
	Subject: "whether the running nodes have the same metadata history",
	Needs:   facts.KindLogComparison,
	Wants:   facts.KindLiveMetadata | facts.KindLeader | facts.KindMetadataLog | facts.KindDirectories,
	Cluster: checkSharedHistory,
}

func checkAbandonedReplicas(p *check.Pass) {
	if len(p.Cluster.Recent.Value.Abandoned) == 0 {
		return
	}
	state, place := infer.LastKnownMetadata(p)
	if state == nil {
		p.Skip("the replicas that have moved to another disk", "the cluster metadata could not be read")
		return
	}

	abandoned := sliceutil.Filter(p.Cluster.Recent.Value.Abandoned, func(r timeline.AbandonedReplica) bool {
		broker := state.Brokers[r.Broker]
		isAbsent := broker != nil && !slices.Contains(broker.Directories, r.Directory)
		topic := state.Topics.ByID(r.TopicID)
		return isAbsent && topic != nil && !hasKeptRecords(p, r, topic.Name)
	})
	directoryOf := func(r timeline.AbandonedReplica) clusterid.ID { return r.Directory }
	for _, replicas := range sliceutil.GroupBy(abandoned, directoryOf) {
		var topics, partitions []string
		for _, r := range replicas {
			topic := state.Topics.ByID(r.TopicID).Name
			topics = append(topics, topic)
			partitions = append(partitions, metadata.PartitionName(topic, r.Partition))
		}

		last := replicas[len(replicas)-1]
		f := partitionRecreated.At(p.PlaceOfNode(last.Broker, place),
			"broker %d restarted without the disk that had the last in-sync replica of %s",
			last.Broker, text.Count(len(partitions), "partition"))
		f = f.WithEvidence("partitions: "+text.JoinFirstTen(partitions),
			fmt.Sprintf("only an earlier registration has log directory %s; the replicas left it at %s",
				last.Directory, last.Time))
		f.NodeID = &last.Broker
		f.AddTopics(topics...)
		f.Fix = returnDiskFix(p, last.Broker)
		skipUnreadReplicas(p, last.Broker)

		// The metadata cannot show that the operator has accepted the loss.
		if infer.TimeBetween(last.Time, infer.PresentTime(p)) > timeline.FaultPeriod {
			f.Severity = finding.Info
		}
		p.Report(f)
	}
}

// hasKeptRecords reports whether a replica still has its earlier records, as it does if its directory has
// only got a new ID or was copied.
func hasKeptRecords(p *check.Pass, r timeline.AbandonedReplica, topic string) bool {
	replica, _, isKnown := p.ReplicaOnDisk(r.Broker, metadata.PartitionName(topic, r.Partition), r.TopicID)
	return r.IsKept || isKnown && len(replica.Epochs) > 0 && replica.Epochs[0].Epoch < r.FirstNewEpoch
}

// skipUnreadReplicas lists that the disks of a broker were passed, but could not show whether it has its records.
func skipUnreadReplicas(p *check.Pass, broker int32) {
	for _, n := range p.AllNodes {
		certainty, reason := p.Cluster.Certainty(n.Facts, facts.KindReplicas)
		if n.NodeID == broker && certainty == facts.Unknown && reason.Cause != facts.NotCollected {
			p.SkipUnknown(fmt.Sprintf("whether broker %d has kept its records", broker), reason)
		}
	}
}

// returnDiskFix returns the steps that give a broker its missing log directory back.
func returnDiskFix(p *check.Pass, broker int32) finding.Fix {
	file := check.ConfigPlaceholder
	if n := p.LocalNode(broker); n != nil {
		file = n.File
	}
	return finding.Casef("If the disk still has the partitions").
		Thenf("Stop their producers, because the old and the new records cannot be merged.").
		Thenf("Stop broker %d.", broker).Does(finding.Stop(broker)).
		Thenf("Mount the disk, and add it to log.dirs again.").
		Thenf("Before you start the broker, find out which copy of each partition to keep.").
		Run(finding.NewCommand("kraftctl", "preflight", file))
}

func checkSharedHistory(p *check.Pass) {
	comparison := p.Cluster.LogComparison.Value
	isReady := func(n *check.Node) bool { return n.Facts.Ready }
	if comparison == nil || !comparison.Diverged || !slices.ContainsFunc(p.AllNodes, isReady) {
		return
	}

	// Two leaders, and these predictions, have findings that know which side is wrong.
	isPredicted := slices.ContainsFunc(p.Predictions(), func(f finding.Finding) bool {
		isAboutHistory := check.HasRule(f, clusterrules.MetadataLost, clusterrules.StaleLeader,
			&rules.ClusterIDDiffers.Rule)
		return f.Severity == finding.Error && (isAboutHistory || f.Key == config.VotersKey)
	})
	if infer.HasTwoLeaders(p) || isPredicted {
		return
	}

	f := clusterrules.StaleLeader.At(finding.Place{File: comparison.Paths[0]},
		"the metadata logs of the nodes have diverged, although the cluster is running")
	f.Why = "The nodes disagree about the cluster's topics. After a restart or an election, brokers can mark " +
		"replicas as stray."
	f.Fix = finding.Forbidf(finding.Start(), "Do not start or restart any node yet.").
		Casef("If no other finding names the node with the wrong log").Then(election.ChooseLogFix())
	p.Report(f.WithEvidence(comparison.DivergenceEvidence...))
}
