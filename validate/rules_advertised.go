package validate

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about the addresses that nodes advertise.

// checkAdvertisedUnroutable reports advertised wildcard addresses, to which no client can
// connect. Only 0.0.0.0 is an error; other wildcards are warnings.
func checkAdvertisedUnroutable(n *node, r *Rule) {
	reportWildcardControllerListener(n, r)
	if !n.servesClients() && !n.hasAdvertised {
		return // a dedicated controller has no broker listeners to advertise
	}

	// A controller listener counts only if it is in advertised.listeners, in a version that
	// allows it there.
	endpoints := n.advertised
	if !n.hasAdvertised || !n.advertisesControllers() {
		endpoints = n.brokerEndpoints(endpoints)
	}

	for _, e := range endpoints {
		// An empty host stands for the machine's own host name; see advertised-missing.
		if e.Host != "" && config.IsWildcard(e.Host) {
			f := r.at(n, n.advertisedBy, "this node advertises the wildcard address %s", e).
				pointAt(listenerEntry(e.Name)).
				severityIf(e.Host != "0.0.0.0", finding.Warning)
			if fix := n.adviseInsteadOfWildcards(); fix != "" {
				f.advise("%s", fix)
			}
		}
	}
}

// reportWildcardControllerListener reports controller listeners that bind to 0.0.0.0 and are
// missing from advertised.listeners. Some patch releases advertise that address, and then
// reject it.
func reportWildcardControllerListener(n *node, r *Rule) {
	defect := release.AdvertisesWildcardController
	if !defect.Affects(n.Release, n.patch) || n.isUnknown(advertisedKey) {
		return
	}

	for _, l := range n.listeners {
		_, isAdvertised := findEndpoint(n.advertised, l.Name)
		isWildcardController := l.Host == "0.0.0.0" && n.isControllerName(l.Name)
		isExplicitlyAdvertised := isAdvertised && n.hasAdvertised
		if !isWildcardController || isExplicitlyAdvertised {
			continue
		}
		r.at(n, listenersKey, "controller listener %s binds to 0.0.0.0, which Kafka %s.0 rejects",
			l.Name, n.Release).
			pointAt(listenerEntry(l.Name)).
			because("The node will fail to start, because a bug in this version ("+defect.Issue+") "+
				"uses 0.0.0.0 as the advertised address, which is not allowed.").
			advise("Use %s://:%d (without 0.0.0.0) in listeners, or upgrade to Kafka %s.",
				l.Name, l.Port, defect.FixedIn())
	}
}

// checkAdvertisedMissing reports brokers that rely on Java to detect the host name that
// they advertise.
func checkAdvertisedMissing(c *cluster, r *Rule) {
	if len(c.nodes) < 2 {
		return
	}

	for _, n := range c.brokers {
		if n.hasAdvertised {
			continue
		}
		for _, e := range n.brokerEndpoints(n.listeners) {
			if e.Host == "" {
				r.at(n, listenersKey,
					"advertised.listeners is not set, so listener %s advertises an auto-detected host name", e.Name).
					pointAt(listenerEntry(e.Name))
			}
		}
	}
}
