package health

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

var advertisedHostUnknown = finding.Register(finding.Rule{
	Slug:     "advertised-host-unknown",
	Severity: finding.Error,
	Impact:   finding.Degraded,
	// The name may fail only on this machine, so it must not hide another finding.
	Effects: finding.Effects{NotOfItsNode: true},
	What: "A broker advertises a host name that does not resolve on the machine that runs kraftctl. The name is " +
		"probably wrong, because the names that other brokers advertise for the same listener do resolve.",
	Why: "Clients that cannot resolve the name cannot use the partitions that the broker leads. kraftctl looked up " +
		"the name only on the machine where it runs, so clients elsewhere may be unaffected.",
	Fix: "Correct the host name in advertised.listeners and restart the broker, or add the name to DNS.",
})

var hostsResolveCheck = &check.Check{
	Subject: "the advertised host names",
	Rules:   []*finding.Rule{advertisedHostUnknown},
	Needs:   facts.KindAdvertisedHosts,
	Cluster: checkHostsResolve,

	IsBestEffort: true,
}

// isUnknownHost reports whether an advertised host name does not resolve, although the names of most
// other brokers on the same listener do. If most names fail, they are probably meant for another network.
func isUnknownHost(p *check.Pass, host *facts.AdvertisedHost) bool {
	if !host.Resolves.Known() || host.Resolves.Value {
		return false
	}
	resolving, failing := splitByLookup(p.Cluster.AdvertisedHosts, host.Listener)
	return len(failing) <= len(resolving)
}

// checkHostsResolve reports each host for which [isUnknownHost] is true.
func checkHostsResolve(p *check.Pass) {
	for _, host := range p.Cluster.AdvertisedHosts {
		if reason := host.Resolves.Reason; !host.Resolves.Known() && reason.Cause != facts.NotCollected {
			p.SkipUnknown("the advertised host name "+host.Host, reason)
		}
		if !isUnknownHost(p, host) {
			continue
		}

		address := host.Address()
		hasWrongAddress := func(broker *facts.AdvertisedBroker) bool {
			return broker.Address == address && isWrongAddress(p, broker)
		}
		if slices.ContainsFunc(p.Cluster.Advertised.Value.Brokers, hasWrongAddress) {
			continue // reported by checkAdvertisedAddresses
		}

		resolving, _ := splitByLookup(p.Cluster.AdvertisedHosts, host.Listener)
		place := advertisedPlace(p, host.NodeID, address)
		f := advertisedHostUnknown.At(place,
			"possible cause: the advertised host name %s of broker %d does not resolve", host.Host, host.NodeID)
		f.NodeID = &host.NodeID
		f.Fix = finding.Fixf("Correct the host name of listener %s in advertised.listeners on broker %d.",
			host.Listener, host.NodeID).Then(restartFix("broker", host.NodeID)).
			Casef("If the name is already correct").Thenf("Check that it resolves on the clients' machines.")
		p.Report(f.WithEvidence(
			fmt.Sprintf("listener %s advertises %s, which cannot be resolved on this machine", host.Listener, address),
			fmt.Sprintf("the host name of the same listener does resolve for %s", text.Nodes("broker", resolving)),
		))
	}
}

// splitByLookup returns the brokers whose host for a listener resolves, and those whose host does not.
func splitByLookup(hosts []*facts.AdvertisedHost, listener string) (resolving, failing []int32) {
	for _, host := range hosts {
		if host.Listener != listener || !host.Resolves.Known() {
			continue
		}
		if host.Resolves.Value {
			resolving = append(resolving, host.NodeID)
		} else {
			failing = append(failing, host.NodeID)
		}
	}
	return resolving, failing
}
