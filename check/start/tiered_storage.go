package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var tieredStorageOff = finding.Register(finding.Rule{
	Slug:     "tiered-storage-off",
	Severity: finding.Error,
	What:     "Tiered storage is disabled on a broker, but some topics have remote.storage.enable=true.",
	Why: "If the broker becomes a partition's leader, the log start offset moves to its oldest local record. " +
		"Other brokers then delete the older data from remote storage.",
	Fix: "Stop the broker if it is running. Set remote.log.storage.system.enable=true and copy the other " +
		"remote.log.* settings from the other brokers.",
})

func init() {
	register(check.Check{
		Subject:      "the replicas",
		Rules:        []*finding.Rule{tieredStorageOff},
		Stage:        check.StageReplicas,
		Needs:        collect.KindConfig,
		Metadata:     check.AnyMetadata,
		BrokersOnly:  true,
		IncludeReady: true,
		EachNode:     checkTieredStorage,
	})
}

// checkTieredStorage reports a broker without tiered storage in a cluster with tiered
// topics.
func checkTieredStorage(p *check.Pass, n *check.Node) {
	const brokerKey = collect.RemoteStorageSystemKey
	if n.Bool(brokerKey) {
		return
	}

	var topics []string
	for resource := range p.Metadata.Configs {
		if resource.Type == image.TopicConfig && collect.HasRemoteStorageEnabled(p.Metadata, resource.Name) {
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
	p.Report(f.WithEvidence("topics: " + text.JoinFirstTen(topics)))
}
