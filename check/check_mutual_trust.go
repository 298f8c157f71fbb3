package check

import "github.com/kraftctl/kraftctl/collect"

func init() {
	// For nodes that are about to start, the simulation reports the consequences of a
	// rejected certificate instead.
	registerDiagnosis(check{
		subject: "whether the nodes trust each other's certificates",
		stage:   stageSecurity,
		needs:   collect.KindConfig | collect.KindStores,
		cluster: checkMutualTrust,
	})
}

// checkMutualTrust reports each certificate that another node rejects, once per server.
func checkMutualTrust(p *pass) {
	for _, server := range p.allNodes {
		reported := map[*node]bool{}
		for _, client := range p.allNodes {
			failure := firstHandshakeFailure(client, server)
			if failure == nil || failure.rejected == nil {
				continue
			}

			// checkValidityPeriod reports an expired certificate.
			rejected := failure.rejected
			if rejected.isExpired || reported[rejected.owner] {
				continue
			}
			reported[rejected.owner] = true
			p.report(rejectedCertificateFinding(rejected.owner, rejected.listener, failure))
		}
	}
}
