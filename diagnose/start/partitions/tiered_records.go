package partitions

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// TieredReplicaLost is the rule for a broker that has lost its replica of a tiered partition.
var TieredReplicaLost = finding.Register(finding.Rule{
	Slug:     "tiered-replica-lost",
	Severity: finding.Error,
	Impact:   finding.Danger,
	What:     "A broker has lost the only replica of a partition that has records in remote storage.",
	Why: "If the partition starts again at offset 0, Kafka deletes all of its segments in remote storage, " +
		"regardless of retention.",
	Fix: "Look for the partition's directory on another disk, in a *-stray directory or in a backup.\n" +
		"If you cannot find it, copy the partition's segments out of remote storage before you start the broker.",
	HelpTopic: advice.TieredRunbook,
})

var tieredSettingLost = finding.Register(finding.Rule{
	Slug:     "tiered-setting-lost",
	Severity: finding.Error,
	What: "A broker's disk shows that a topic has records in remote storage, but the cluster metadata lacks " +
		"remote.storage.enable=true. This happens when older metadata was restored.",
	Why: "Each partition will start at its first local record. If you enable the setting after that, Kafka deletes " +
		"the older records from remote storage.",
	Fix: "Before you start any broker, set remote.storage.enable=true with kafka-configs.sh --bootstrap-controller.",

	Risky: risky.RestoreTieringSetting,
})

// TieredSettingCheck finds the topics that were tiered when a broker stopped, but are not
// tiered in the metadata.
var TieredSettingCheck = &check.Check{
	Subject:      "the replicas",
	Rules:        []*finding.Rule{tieredSettingLost},
	Needs:        facts.KindReplicas,
	Wants:        facts.KindConfig,
	Metadata:     check.AnyMetadata,
	BrokersOnly:  true,
	FindsHazards: true,
	EachNode:     checkTieredSetting,
}

// lostOnlyReplicaRisk returns the risk for a partition whose only replica lacks records.
func lostOnlyReplicaRisk(p *check.Pass,
	n *check.Node, topic *image.Topic, partition *image.Partition, gap recordGap,
) leadershipRisk {
	if !p.MayHaveRemoteData(topic.ID, partition.ID) {
		return onlyReplica
	}

	// Without a checkpoint, the broker may just have stopped before it created the replica.
	checkpoint := checkpoint(n, check.PartitionName(topic, partition))
	if gap == diskLost || checkpoint != (facts.Checkpoint{}) {
		return deletesRemoteData
	}
	return mayDeleteRemoteData
}

// reportLostTieredReplicas reports the tiered partitions whose only replica lacks records.
func reportLostTieredReplicas(p *check.Pass, n *check.Node, risk leadershipRisk, partitions []string) {
	f := TieredReplicaLost.At(finding.Place{File: n.File},
		"%s is missing topic records of %s and has the only replica",
		n.Title(), text.Count(len(partitions), "tiered partition"))
	f = f.WithEvidence("partitions: " + text.JoinFirstTen(partitions))

	f.Fix = n.ForbidStart().Then(f.Fix)
	if risk == mayDeleteRemoteData {
		p.Report(f.WithEvidence("nothing is wrong if no records were ever written to these partitions"))
		return
	}
	p.Hazard(check.Hazard{Finding: f, Affected: partitions})
}

// noteRemoteData adds evidence to a finding about partitions that could start empty, if that
// would also destroy records in remote storage.
func noteRemoteData(p *check.Pass, f finding.Finding, partitions []string) finding.Finding {
	tiered := p.WithRemoteData(partitions)
	if len(tiered) == 0 {
		return f
	}
	f.Fix = f.Fix.See(advice.TieredRunbook)
	return f.WithEvidence("Kafka would also delete the records in remote storage of " + text.JoinFirstTen(tiered))
}

func checkTieredSetting(p *check.Pass, n *check.Node) {
	var topics []string
	for id := range topicsWithRemoteOnlyRecords(n) {
		if topic := p.Metadata.Topics.ByID(id); topic != nil && hasNoTieringHistory(p.Metadata, topic.Name) {
			topics = append(topics, topic.Name)
		}
	}
	if len(topics) == 0 {
		return
	}
	slices.Sort(topics)

	f := tieredSettingLost.At(finding.Place{File: n.File},
		"the cluster metadata lacks %s=true for %s of %s",
		facts.RemoteStorageKey, text.Count(len(topics), "tiered topic"), n.Title())
	f.Fix = restoreTieringFix(p, n, topics)
	p.Hazard(check.Hazard{Finding: f.WithEvidence("topics: " + text.JoinFirstTen(topics)), Affected: topics})
}

// restoreTieringFix returns the advice to set remote.storage.enable=true for some topics again.
func restoreTieringFix(p *check.Pass, n *check.Node, topics []string) finding.Fix {
	enable := kafkatool.ForEachTopic(topics, func(topic string) finding.Command {
		return advice.ConnectionToVoters(n).EnableConfig(kafkatool.Topic(topic), facts.RemoteStorageKey)
	})

	startControllers := "Start only the controllers."
	if n.IsController() {
		startControllers = "Start the combined nodes with only the controller role."
	}
	return finding.Casef("If no broker has started without the setting").
		Thenf("%s", startControllers).Does(controllerStart(p, n)).
		Thenf("Restore the setting before you start any broker.").Run(enable).
		See(advice.TieredRunbook).
		Risky(risky.RestoreTieringSetting, risky.Observed{risky.NoReplicaRunsUntiered: !hasRunningPeer(p, n, topics)})
}

// hasRunningPeer reports whether the active controller considers a broker other than n to be
// running that has a replica of one of the topics.
func hasRunningPeer(p *check.Pass, n *check.Node, topics []string) bool {
	if p.MetadataSource != check.FromLiveCluster {
		return false
	}

	isRunningPeer := func(id int32) bool {
		broker := p.Metadata.Brokers[id]
		return id != n.NodeID && broker != nil && !broker.Fenced
	}
	for _, name := range topics {
		for partition := range p.Metadata.Topics.ByName(name).Partitions() {
			if slices.ContainsFunc(partition.Replicas, isRunningPeer) {
				return true
			}
		}
	}
	return false
}

// topicsWithRemoteOnlyRecords returns the IDs of the topics whose logs began before their first
// local segment when the broker was shut down cleanly. After a crash, the checkpoint of an
// ordinary partition can look the same.
func topicsWithRemoteOnlyRecords(n *check.Node) map[clusterid.ID]bool {
	topics := map[clusterid.ID]bool{}
	usesTiering := n.Bool(facts.RemoteStorageSystemKey)
	for _, dir := range n.LoadedDirectories() {
		tiering := &dir.Contents.Value.Tiering
		usesTiering = usesTiering || tiering.HasIndexCache
		for _, r := range tiering.Replicas {
			if dir.CleanShutdown && r.HasRemoteOnlyRecords() {
				topics[r.TopicID] = true
			}
		}
	}
	if !usesTiering {
		return nil // someone has deleted segments by hand
	}
	return topics
}

// hasNoTieringHistory reports whether a topic is not tiered, and does not seem to have stopped
// being tiered on purpose. Kafka allows that only with remote.log.delete.on.disable=true.
func hasNoTieringHistory(metadata *image.Image, topic string) bool {
	configs := metadata.Configs[image.Resource{Type: image.TopicConfig, Name: topic}]
	_, isSet := configs[facts.RemoteStorageKey]
	_, wasDisabled := configs["remote.log.delete.on.disable"]
	return !isSet && !wasDisabled
}

// controllerStart returns the action that starts the controllers in the fix for n. It omits the other
// brokers, which usually have the same finding, because their broker role stays stopped.
func controllerStart(p *check.Pass, n *check.Node) finding.Action {
	var omitted []int32
	for _, other := range p.AllNodes {
		if !other.IsController() || other != n && len(topicsWithRemoteOnlyRecords(other)) > 0 {
			omitted = append(omitted, other.NodeID)
		}
	}
	return finding.StartOthers(omitted...)
}
