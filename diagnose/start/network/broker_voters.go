package network

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// BrokerKnowsVotersCheck finds a broker that has only bootstrap servers although the quorum
// is static. Such a broker replicates the metadata log but never registers, because it
// looks up the controller's address in its empty set of voters (seen on 3.9.2 and 4.3.1).
var BrokerKnowsVotersCheck = &check.Check{
	Subject:     "the controller addresses",
	Needs:       facts.KindConfig | facts.KindVoters,
	Metadata:    check.CurrentMetadata,
	BrokersOnly: true,
	EachNode:    checkBrokerKnowsVoters,
}

func checkBrokerKnowsVoters(p *check.Pass, n *check.Node) {
	usesOnlyBootstrapServers := len(n.Voters) == 0 && len(n.BootstrapServers) > 0
	if n.Outcome != check.Starts || !usesOnlyBootstrapServers {
		return
	}

	// Only a dynamic quorum records its voters in the metadata log.
	if len(p.Metadata.Voters) > 0 {
		return
	}

	f := clusterrules.NoVoters.At(n.QuorumPlace(), "%s is not set on %s, but the quorum is static", config.VotersKey,
		n.Title())
	f.Key = config.VotersKey
	f.Why = "The broker will replicate the metadata log but will never register with the controllers. " +
		"controller.quorum.bootstrap.servers is sufficient only for a dynamic quorum."
	f.Fix = finding.Fixf("Copy %s from a controller's configuration file to %s.",
		config.VotersKey, n.SettingsLocation())
	if leader := p.Election.Leader; leader != nil {
		entries := sliceutil.Map(leader.Voters, func(voter config.Voter) string {
			return fmt.Sprintf("%d@%s", voter.ID, voter.HostPort)
		})
		f.Fix = finding.Fixf("Set %s=%s in %s.", config.VotersKey, strings.Join(entries, ","), n.SettingsLocation())
	}
	p.NeverReady(n, f)
}
