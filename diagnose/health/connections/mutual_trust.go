package connections

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/network"
)

// MutualTrustCheck reports the running nodes that reject each other's certificates.
// For nodes that are about to start, the simulation reports the consequences of a
// rejected certificate instead.
var MutualTrustCheck = &check.Check{
	Subject: "whether the nodes trust each other's certificates",
	Needs:   facts.KindConfig | facts.KindStores,
	Cluster: checkMutualTrust,
}

// checkMutualTrust reports each certificate that another node rejects, once per server.
func checkMutualTrust(p *check.Pass) {
	for _, server := range p.AllNodes {
		reported := map[*check.Node]bool{}
		for _, client := range p.AllNodes {
			failure := network.FirstHandshakeFailure(client, server)
			if failure == nil || failure.Rejected == nil {
				continue
			}

			// network.checkValidityPeriod reports an expired certificate.
			rejected := failure.Rejected
			if rejected.IsExpired || reported[rejected.Owner] {
				continue
			}
			reported[rejected.Owner] = true
			p.Report(network.RejectedCertificateFinding(rejected.Owner, rejected.Listener, failure))
		}
	}
}
