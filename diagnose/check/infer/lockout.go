// This file decides whether the ACLs lock out running brokers.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// FindLockout returns the principals of running brokers to which the ACLs deny ClusterAction, and
// the first node that denies one of them.
func FindLockout(p *check.Pass) (denied []string, firstServer *check.Node) {
	// Without any ACL, the fault is in the configuration, which the simulated start reports.
	metadata, _ := LastKnownMetadata(p)
	if metadata == nil || len(metadata.ACLs) == 0 && p.Predicts(&rules.NotAuthorized.Rule) {
		return nil, nil
	}

	for _, client := range check.Configured(p.AllNodes) {
		if !client.IsBroker() || !client.Facts.Readiness.Value.Listening {
			continue
		}
		for _, server := range check.Configured(p.AllNodes) {
			for _, principal := range deniedPrincipals(client, server, metadata) {
				if firstServer == nil {
					firstServer = server
				}
				if !slices.Contains(denied, principal) {
					denied = append(denied, principal)
				}
			}
		}
	}
	return denied, firstServer
}

// deniedPrincipals returns the principals with which the broker client connects to server,
// and to which server certainly denies ClusterAction.
func deniedPrincipals(client, server *check.Node, metadata *image.Image) []string {
	if !server.UsesStandardAuthorizer() {
		return nil
	}

	var denied []string
	if server.IsController() {
		denied = peering.DeniedPrincipal(client, server, connection.ToController, metadata)
	}

	// Brokers connect to each other only if there are several. client and server may be the
	// same node, whose settings then represent those of the brokers that were not given.
	if server.IsBroker() && len(metadata.Brokers) > 1 {
		denied = append(denied, peering.DeniedPrincipal(client, server, connection.ToBroker, metadata)...)
	}
	return denied
}
