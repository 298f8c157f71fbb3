package rules

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about the addresses that nodes advertise.

// AdvertisedUnroutable reports a node that advertises a wildcard address.
var AdvertisedUnroutable = &model.Rule{Rule: failure("advertised-unroutable"), CheckNode: checkAdvertisedUnroutable}

// checkAdvertisedUnroutable reports advertised wildcard addresses, to which no client can
// connect. Only 0.0.0.0 is an error; other wildcards are warnings.
func checkAdvertisedUnroutable(n *model.Node, r *model.Rule) {
	if !n.ServesClients() && !n.HasAdvertised {
		return // a dedicated controller has no broker listeners to advertise
	}

	// A controller listener counts only if it is in advertised.listeners, in a version that
	// allows it there.
	endpoints := n.ValidAdvertised
	if !n.HasAdvertised || !n.AdvertisesControllers() {
		endpoints = brokerEndpoints(n, endpoints)
	}

	for _, e := range endpoints {
		// An empty host stands for the machine's own host name; see advertised-missing.
		if e.Host != "" && config.IsWildcard(e.Host) {
			f := r.Report(n, n.AdvertisedBy, "this node advertises the wildcard address %s", e).
				PointAt(listenerEntry(e.Name)).
				SeverityIf(e.Host != "0.0.0.0", finding.Warning)
			if fix := adviseInsteadOfWildcards(n); fix != "" {
				f.Advise("%s", fix)
			}
		}
	}
}

// AdvertisedMissing reports a broker that listens on all interfaces and does not set advertised.listeners.
var AdvertisedMissing = &model.Rule{Rule: advice("advertised-missing"), CheckCluster: checkAdvertisedMissing}

// checkAdvertisedMissing reports brokers that rely on Java to detect the host name that
// they advertise.
func checkAdvertisedMissing(c *model.Cluster, r *model.Rule) {
	if len(c.Nodes) < 2 {
		return
	}

	for _, n := range c.Brokers {
		if n.HasAdvertised {
			continue
		}
		for _, e := range brokerEndpoints(n, n.ValidListeners) {
			if e.Host == "" {
				r.Report(n, config.ListenersKey,
					"advertised.listeners is not set, so listener %s advertises an auto-detected host name", e.Name).
					PointAt(listenerEntry(e.Name))
			}
		}
	}
}
