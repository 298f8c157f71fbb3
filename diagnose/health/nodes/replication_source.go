package nodes

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// isReplicationBlocked reports whether the facts show why followers cannot fetch. Other checks
// report those faults, so there is no need to suspect another one.
func isReplicationBlocked(p *check.Pass) bool {
	denied, _ := infer.FindLockout(p)
	isCollision := func(fault rules.EndpointFault) bool {
		return !fault.IsController && check.HasRule(fault.Finding, &rules.AdvertisedCollision.Rule)
	}
	return len(denied) > 0 || p.Predicts(clusterrules.BrokerLoginRefused) ||
		infer.HasAddressFault(p, infer.RejectedLogin, infer.SharedAddress) ||
		slices.ContainsFunc(infer.EndpointFaults(p), isCollision)
}

// reportUnreachableLeader reports that a partition leader may be unreachable, if all lagging
// replicas follow that one leader. followers are the running brokers with such replicas.
func reportUnreachableLeader(p *check.Pass, health *brokerHealth, links *outage.BrokenLinks, followers []int32) {
	metadata := health.metadata
	if len(links.Leaders) != 1 {
		return
	}
	leader := links.Leaders[0]
	hasStopped := health.isDown(leader) && !health.states.Node(leader).Fetches
	if hasStopped || isReplicationBlocked(p) {
		return
	}

	// If kraftctl itself can connect to the leader, the leader is suspected only if several
	// followers lag and none of them has a problem of its own.
	failure := connectionErrorOf(p, leader)
	if failure == "" {
		if len(followers) < 2 {
			return
		}
		isThrottled := findThrottledBrokers(metadata)
		for _, id := range followers {
			if isThrottled[id] || !isInSyncFollower(metadata, id, leader) {
				return
			}
		}
	}
	p.Report(unreachableLeaderFinding(p, health, leader, followers, failure))
}

// unreachableLeaderFinding describes a leader that its followers may be unable to reach.
// failure is why kraftctl could not connect to the leader either, or is empty.
func unreachableLeaderFinding(
	p *check.Pass, health *brokerHealth, leader int32, followers []int32, failure string,
) finding.Finding {
	place := p.PlaceOfNode(leader, health.source, "advertised.listeners", "listeners")
	listener := "the inter-broker listener"
	if endpoint, found := interBrokerEndpoint(p, health.metadata.Brokers[leader]); found {
		listener = fmt.Sprintf("inter-broker listener %s (%s)", endpoint.Name, endpoint.Address())
	}

	f := clusterrules.LeaderUnreachable.At(place, "other brokers may be unable to replicate from broker %d", leader)
	f = f.WithEvidence(fmt.Sprintf("on %s, only partitions led by broker %d are out of sync",
		text.Nodes("broker", followers), leader))
	if failure != "" {
		f = f.WithEvidence("from this machine: " + failure)
	}
	f.Fix = finding.Fixf("Check that %s can connect to %s of broker %d.",
		advice.NameNodes("broker", followers), listener, leader).
		Thenf("If the connection fails, correct the firewall, name resolution, or advertised.listeners on broker %d.",
			leader)
	return f
}

// isInSyncFollower reports whether a broker is in sync with any leader other than except.
func isInSyncFollower(metadata *image.Image, id, except int32) bool {
	for _, partition := range metadata.Topics.All() {
		followsOther := !partition.Offline() && partition.Leader != id && partition.Leader != except
		if followsOther && slices.Contains(partition.ISR, id) {
			return true
		}
	}
	return false
}

// connectionErrorOf returns why kraftctl could not connect to a broker. It returns "" if the
// connection worked. It also does so if no other broker has answered either, because the
// failure then says nothing about this broker.
func connectionErrorOf(p *check.Pass, id int32) string {
	hasAnswered := func(probe *facts.BrokerProbe) bool { return probe.NodeID != id && probe.Failure == nil }
	if !slices.ContainsFunc(p.Cluster.BrokerProbes, hasAnswered) {
		return ""
	}

	// A firewall rule or a route on this machine causes a local error.
	networkCauses := []facts.Cause{facts.NoAnswer, facts.UnknownHost, facts.LocalError}
	for _, failure := range connectionResults(p, id) {
		if failure != nil && slices.Contains(networkCauses, failure.Cause) {
			return failure.Message
		}
	}

	// A local broker that is not ready was not queried, but its readiness check has a reason.
	if n := p.LocalNode(id); n != nil {
		for _, role := range n.Facts.Readiness.Value.UnreadyRoles {
			if role.Role == "broker" {
				return role.Reason
			}
		}
	}
	return ""
}

// connectionResults returns the failure of each connection to a broker, or nil for one that
// worked. The advertised address comes first, because other brokers use it, whereas
// kraftctl queries a local broker at the address that it listens on.
func connectionResults(p *check.Pass, id int32) []*facts.Reason {
	var results []*facts.Reason
	for _, broker := range p.Cluster.Advertised.Value.Brokers {
		if broker.NodeID == id {
			results = append(results, broker.Failure)
		}
	}
	for _, probe := range p.Cluster.BrokerProbes {
		if probe.NodeID == id {
			results = append(results, probe.Failure)
		}
	}
	return results
}

// interBrokerEndpoint returns the endpoint at which the local brokers connect to a broker.
// The cluster metadata does not show which listener that is.
func interBrokerEndpoint(p *check.Pass, broker *image.Broker) (image.Endpoint, bool) {
	if broker == nil {
		return image.Endpoint{}, false
	}
	for _, n := range check.Configured(p.GivenNodes) {
		for _, endpoint := range broker.Endpoints {
			if n.IsBroker() && endpoint.Name == n.InterBrokerListenerName {
				return endpoint, true
			}
		}
	}
	return image.Endpoint{}, false
}
