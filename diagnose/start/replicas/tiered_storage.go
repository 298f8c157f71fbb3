package replicas

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var tieredStorageOff = finding.Register(finding.Rule{
	Slug:     "tiered-storage-off",
	Severity: finding.Error,
	What:     "Tiered storage is disabled on a broker, but some topics have remote.storage.enable=true.",
	Why: "If the broker becomes a partition's leader, the log start offset moves to its oldest local record. " +
		"Other brokers then delete the older data from remote storage.",
	Fix: "Stop the broker if it is running.\n" + enableTieredStorage,
})

const enableTieredStorage = "Set remote.log.storage.system.enable=true and copy the other remote.log.* settings " +
	"from the other brokers."

var remoteMetadataPartitions = finding.Register(finding.Rule{
	Slug:     "tiered-metadata-partitions-differ",
	Severity: finding.Error,
	What: "The __remote_log_metadata topic has a different number of partitions than a broker with tiered storage " +
		"expects (50 by default).",
	Why: "Since Kafka 4.2, the broker shuts down right after it starts. Earlier versions run without tiered storage.",
	Fix: "Set rlmm.config.remote.log.metadata.topic.num.partitions to the topic's partition count on every broker.",
})

// RemoteMetadataPartitionsCheck reports a broker that expects another partition count than
// __remote_log_metadata has. Kafka compares the counts only when the broker starts.
var RemoteMetadataPartitionsCheck = &check.Check{
	Subject:      "the replicas",
	Rules:        []*finding.Rule{remoteMetadataPartitions},
	Needs:        facts.KindConfig,
	Metadata:     check.AnyMetadata,
	BrokersOnly:  true,
	IncludeReady: true,
	EachNode:     checkRemoteMetadataPartitions,
}

// TieredStorageCheck reports a broker without tiered storage in a cluster with tiered
// topics.
var TieredStorageCheck = &check.Check{
	Subject:      "the replicas",
	Rules:        []*finding.Rule{tieredStorageOff},
	Needs:        facts.KindConfig,
	Metadata:     check.AnyMetadata,
	BrokersOnly:  true,
	IncludeReady: true,
	EachNode:     checkTieredStorage,
}

func checkTieredStorage(p *check.Pass, n *check.Node) {
	const brokerKey = facts.RemoteStorageSystemKey
	if n.Bool(brokerKey) {
		return
	}

	var topics []string
	for resource := range p.Metadata.Configs {
		if resource.Type == image.TopicConfig && facts.HasRemoteStorageEnabled(p.Metadata, resource.Name) {
			topics = append(topics, resource.Name)
		}
	}
	if len(topics) == 0 {
		return
	}
	slices.Sort(topics)

	f := tieredStorageOff.At(n.Place(brokerKey, "process.roles"),
		"%s is not true on %s, but tiered storage is enabled for %s",
		brokerKey, n.Title(), text.Count(len(topics), "topic"))
	f.Key = brokerKey
	f.Fix = finding.Fixf("Stop the broker if it is running.").Does(finding.Stop(n.NodeID)).Thenf(enableTieredStorage)
	p.Report(f.WithEvidence("topics: " + text.JoinFirstTen(topics)))
}

func checkRemoteMetadataPartitions(p *check.Pass, n *check.Node) {
	key, expected, ok := n.RemoteMetadataPartitions()
	topic := p.Metadata.Topics.ByName(coordinator.RemoteLogTopic)
	if !ok || topic == nil || int64(topic.Len()) == expected {
		return
	}

	f := remoteMetadataPartitions.At(n.Place(key, facts.RemoteStorageSystemKey), "%s has %s, but %s expects %d",
		topic.Name, text.Count(topic.Len(), "partition"), n.Title(), expected)
	f.Key = key
	f.Fix = finding.Forbidf(finding.Action{},
		"Do not add partitions to the topic or delete it, because it lists the segments in remote storage.").
		Thenf("Set %s=%d on every broker.", key, topic.Len())

	if !n.ExitsWithoutRemoteMetadata() {
		f.Why = "A broker that starts with this setting cannot read or write segments in remote storage."
		p.Report(f)
		return
	}
	f.Why = "The broker will shut down right after its next start."
	if n.Facts.Ready {
		p.Report(f)
		return
	}
	p.Exit(n, f, fmt.Sprintf("Existing topic partition count %d is not same as the expected partition count %d",
		topic.Len(), expected))
}
