package connections

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// AdvertisedHostUnknown is the rule for an advertised host name that does not resolve.
var AdvertisedHostUnknown = finding.Register(finding.Rule{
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

// HostsResolveCheck reports each host for which [infer.IsUnknownHost] is true.
var HostsResolveCheck = &check.Check{
	Subject: "the advertised host names",
	Rules:   []*finding.Rule{AdvertisedHostUnknown},
	Needs:   facts.KindAdvertisedHosts,
	Cluster: checkHostsResolve,

	IsBestEffort: true,
}

func checkHostsResolve(p *check.Pass) {
	for _, host := range p.Cluster.AdvertisedHosts {
		if reason := host.Resolves.Reason; !host.Resolves.Known() && reason.Cause != facts.NotCollected {
			p.SkipUnknown("the advertised host name "+host.Host, reason)
		}
		if !infer.IsUnknownHost(p, host) {
			continue
		}

		address := host.Address()
		hasWrongAddress := func(broker *facts.AdvertisedBroker) bool {
			return broker.Address == address && infer.IsWrongAddress(p, broker)
		}
		if slices.ContainsFunc(p.Cluster.Advertised.Value.Brokers, hasWrongAddress) {
			continue // reported by checkAdvertisedAddresses
		}

		resolving, _ := infer.SplitByLookup(p.Cluster.AdvertisedHosts, host.Listener)
		place := advice.AdvertisedPlace(p, host.NodeID, address)
		f := AdvertisedHostUnknown.At(place,
			"possible cause: the advertised host name %s of broker %d does not resolve", host.Host, host.NodeID)
		f.NodeID = &host.NodeID
		f.Fix = finding.Fixf("Correct the host name of listener %s in advertised.listeners on broker %d.",
			host.Listener, host.NodeID).Then(advice.RestartFix("broker", host.NodeID)).
			Casef("If the name is already correct").Thenf("Check that it resolves on the clients' machines.")
		p.Report(f.WithEvidence(
			fmt.Sprintf("listener %s advertises %s, which cannot be resolved on this machine", host.Listener, address),
			fmt.Sprintf("the host name of the same listener does resolve for %s", text.Nodes("broker", resolving)),
		))
	}
}
