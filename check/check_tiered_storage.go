package check

import (
	"slices"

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
	register(check{
		subject:      "the replicas",
		rules:        []*finding.Rule{tieredStorageOff},
		stage:        stageReplicas,
		needs:        collect.KindConfig,
		metadata:     anyMetadata,
		brokersOnly:  true,
		includeReady: true,
		eachNode:     checkTieredStorage,
	})
}

// checkTieredStorage reports a broker without tiered storage in a cluster with tiered
// topics.
func checkTieredStorage(p *pass, n *node) {
	const brokerKey = collect.RemoteStorageSystemKey
	if n.Bool(brokerKey) {
		return
	}

	var topics []string
	for resource := range p.metadata.Configs {
		if resource.Type == image.TopicConfig && collect.HasRemoteStorageEnabled(p.metadata, resource.Name) {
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
	p.report(f.WithEvidence("topics: " + text.JoinFirstTen(topics)))
}
