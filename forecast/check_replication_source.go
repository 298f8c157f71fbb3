package forecast

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/validate"
)

var leaderUnreachable = finding.Register(finding.Rule{
	Slug:     "partition-leader-unreachable",
	Severity: finding.Error,
	What: "All out-of-sync replicas have the same leader. That leader's inter-broker listener may be " +
		"unreachable.",
	Why: "Followers fetch from the leader's inter-broker listener. A broker that they cannot reach remains the " +
		"leader as long as it can reach the controllers.",
	Fix: "Check that the other brokers can resolve and connect to the advertised address of the inter-broker " +
		"listener. Correct the firewall or advertised.listeners.",
})

// reportUnreachableLeader suspects the leader that all lagging replicas have in common.
// followers are the running brokers that have such replicas.
func reportUnreachableLeader(p *pass, health *brokerHealth, followers []int32) {
	metadata := health.metadata
	leader, found := findCommonLeader(metadata, followers)
	if !found {
		return
	}
	hasStopped := health.isDown(leader) && !p.isReplicatingMetadata(leader)
	if hasStopped {
		return
	}

	// These findings are more precise reasons why followers cannot fetch.
	for _, rule := range []*finding.Rule{BrokerLoginRefused, brokersLockedOut, &validate.AdvertisedCollision.Rule} {
		if p.findingOf(rule) != nil {
			return
		}
	}

	// If kraftctl itself can connect to the leader, the leader is suspected only if several
	// followers lag and none of them has a problem of its own.
	failure := p.failedProbeOf(leader)
	if failure == "" {
		mayBeAtFault := func(id int32) bool {
			return !isInSyncFollower(metadata, id, leader) || health.hasThrottledReplica(id) || p.suspectFor(id) != nil
		}
		if len(followers) < 2 || slices.ContainsFunc(followers, mayBeAtFault) {
			return
		}
	}
	p.report(unreachableLeaderFinding(p, health, leader, followers, failure))
}

// unreachableLeaderFinding describes a leader that its followers may be unable to reach.
// failure is why kraftctl could not connect to the leader either, or is empty.
func unreachableLeaderFinding(
	p *pass, health *brokerHealth, leader int32, followers []int32, failure string,
) finding.Finding {
	place := p.placeOfNode(leader, health.source, "advertised.listeners", "listeners")
	listener := "the inter-broker listener"
	if endpoint, found := p.interBrokerEndpoint(health.metadata.Brokers[leader]); found {
		address := remote.Server(endpoint.Host, endpoint.Port)
		listener = fmt.Sprintf("inter-broker listener %s (%s)", endpoint.Name, address)
	}

	f := leaderUnreachable.At(place, "possible cause: other brokers cannot replicate from broker %d", leader)
	f = f.WithEvidence(fmt.Sprintf("all replicas that are out of sync follow broker %d, and are on %s",
		leader, text.Nodes("broker", followers)))
	if failure != "" {
		f = f.WithEvidence("from this machine: " + failure)
	}
	f.Fix = fmt.Sprintf("Check that %s can connect to %s of broker %d. Correct the firewall, name resolution, "+
		"or advertised.listeners on broker %[3]d.", text.Nodes("broker", followers), listener, leader)
	return f
}

// findCommonLeader returns the leader of the partitions in which some brokers are out of
// sync. It returns false unless there is exactly one such leader.
func findCommonLeader(metadata *image.Image, followers []int32) (int32, bool) {
	leaders := map[int32]bool{}
	for _, partition := range metadata.Topics.Unsettled() {
		for _, id := range partition.Replicas {
			if isLagging(&partition, id) && !partition.Offline() && slices.Contains(followers, id) {
				leaders[partition.Leader] = true
			}
		}
		if len(leaders) > 1 {
			return 0, false
		}
	}
	if len(leaders) != 1 {
		return 0, false
	}
	return slices.Collect(maps.Keys(leaders))[0], true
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

// failedProbeOf returns why kraftctl could not connect to a broker. It returns "" if it
// could, or if no other broker has answered either.
func (p *pass) failedProbeOf(id int32) string {
	hasAnswered := func(probe *collect.BrokerProbe) bool { return probe.NodeID != id && probe.Failure == nil }
	if !slices.ContainsFunc(p.cluster.BrokerProbes, hasAnswered) {
		return ""
	}

	// A local broker is probed at the address that it listens on, so the advertised one comes first.
	var failures []*collect.Reason
	for _, broker := range p.cluster.Advertised.Value.Brokers {
		if broker.NodeID == id {
			failures = append(failures, broker.Failure)
		}
	}
	for _, probe := range p.cluster.BrokerProbes {
		if probe.NodeID == id {
			failures = append(failures, probe.Failure)
		}
	}

	// A firewall rule or a route on this machine causes a local error.
	networkCauses := []collect.Cause{collect.NoAnswer, collect.UnknownHost, collect.LocalError}
	for _, failure := range failures {
		if failure != nil && slices.Contains(networkCauses, failure.Cause) {
			return failure.Message
		}
	}

	// A local broker that is not ready has no probes.
	if n := p.localNode(id); n != nil {
		for _, role := range n.facts.Readiness.Value.UnreadyRoles {
			if role.Role == "broker" {
				return role.Reason
			}
		}
	}
	return ""
}

// interBrokerEndpoint returns the endpoint at which the local brokers connect to a broker.
// The cluster metadata does not show which listener that is.
func (p *pass) interBrokerEndpoint(broker *image.Broker) (image.Endpoint, bool) {
	if broker == nil {
		return image.Endpoint{}, false
	}
	for _, n := range p.givenNodes {
		for _, endpoint := range broker.Endpoints {
			if n.IsBroker() && endpoint.Name == n.InterBrokerListenerName {
				return endpoint, true
			}
		}
	}
	return image.Endpoint{}, false
}
