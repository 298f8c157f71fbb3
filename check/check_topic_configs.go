package check

import (
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func init() {
	register(check{
		subject: "the topic configs",
		stage:   stageLoadLogs,
		rules:   []*finding.Rule{preflight.TopicConfig},
		needs:   collect.KindVersion,
		cluster: checkTopicConfigs,
	})
}

// checkTopicConfigs finds topic configs that the Kafka version rejects. Each broker validates
// the configs of every topic in the cluster when it starts its log manager, so one finding
// covers all brokers.
//
// Brokers that are about to start are predicted to exit. If there are none, but the version
// may change, the finding is still reported, and no node's outcome changes.
func checkTopicConfigs(p *pass) {
	if p.metadata == nil {
		return
	}

	var starting []*node
	for _, n := range p.nodes {
		if n.IsBroker() && n.outcome == Starts {
			starting = append(starting, n)
		}
	}

	// Running brokers prove that the current version accepts the configs.
	mayTargetOtherVersion := p.cluster.Premises.VersionMayChange && len(p.allNodes) > 0
	if len(starting) == 0 && !mayTargetOtherVersion {
		return
	}

	server := disks.BootstrapServer(p.metadata, "--command-config")
	f, kafkaMessage := preflight.CheckTopicConfigs(p.metadata, p.version, server)
	if f == nil {
		return
	}

	// The config may have been corrected since the node's own copy was written. Under this
	// assumption, the finding is only a warning, and no broker is predicted to exit.
	if p.metadataSource == fromOwnCopy {
		p.assume(ownCopyIsCurrent)
	}

	if len(starting) == 0 {
		// The finding concerns the whole cluster, so any node's file can serve as its place.
		f.Place = finding.Place{File: p.allNodes[0].File}
		p.report(*f)
		return
	}

	f.Place = finding.Place{File: starting[0].File}
	for _, n := range starting {
		p.exit(n, *f, kafkaMessage)
	}
}
