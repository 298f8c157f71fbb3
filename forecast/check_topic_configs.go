package forecast

import (
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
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

// checkTopicConfigs reports one finding for all brokers. Each broker validates the configs of
// every topic in the cluster when it starts its log manager.
func checkTopicConfigs(p *pass) {
	if p.metadata == nil {
		return
	}

	// Running brokers prove that the current version accepts the configs. Only preflight
	// asks about another version.
	var starting []*node
	for _, n := range p.nodes {
		if n.IsBroker() && n.outcome == Starts {
			starting = append(starting, n)
		}
	}
	if len(starting) == 0 && (p.command != Preflight || len(p.allNodes) == 0) {
		return
	}

	server := disks.BootstrapServer(p.metadata, "--command-config")
	f, kafkaMessage := preflight.CheckTopicConfigs(p.metadata, p.version, server)
	if f == nil {
		return
	}
	if p.metadataSource == fromOwnCopy && p.assumption == "" {
		p.assumption = ownCopyIsCurrent
	}

	if len(starting) == 0 {
		f.Place = finding.Place{File: p.allNodes[0].File}
		p.report(*f)
		return
	}
	f.Place = finding.Place{File: starting[0].File}
	for _, n := range starting {
		p.exit(n, *f, kafkaMessage)
	}
}
