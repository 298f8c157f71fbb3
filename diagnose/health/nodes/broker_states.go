// This file is the part of checkBrokers that turns the table of node states into findings.

package nodes

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// BrokerBehind is the rule for a broker whose metadata is behind the leader's.
var BrokerBehind = finding.Register(finding.Rule{
	Slug:     "broker-behind",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	Causes:   finding.Causes{OnNode: []*finding.Rule{clusterrules.ServerLogError}},
	What: "An unfenced broker is behind in fetching the metadata log, or no longer applies the records that it " +
		"fetches. The finding is an error in the second case.",
	Why: "The broker does not learn about new topics and leaders, so it gives clients stale answers. The " +
		"controlled shutdown of another broker waits until this broker has caught up.",
	Fix: "Look for errors in the broker's server log.\nIf the broker does not catch up, restart it.",
})

// reportBrokerStates reports each broker that is neither up nor down.
func reportBrokerStates(p *check.Pass, health *brokerHealth) {
	if noContact := health.states.NoContact; noContact != nil {
		p.SkipItem(noContact.Skipped())
	}
	for _, listener := range health.states.SilentListeners {
		p.SkipWithFix("listener "+listener.Name+", on which no broker is reachable from here", listener.Error,
			finding.Advice("If clients on this network use the listener, check advertised.listeners and any firewall."))
	}

	for _, node := range health.states.Nodes {
		broker := health.metadata.Brokers[node.ID]
		if broker == nil {
			continue
		}
		place := p.PlaceOfNode(node.ID, health.source)

		switch {
		case node.IsLocallyDown && !node.RunsWithoutServing:
			// checkDownNodes or checkReadiness has the details.
		case node.HasStopped():
			health.affected.markBrokerListed(node.ID) // by checkDownNodes
		case node.State == nodestate.Unreachable && hasAddressFinding(p, node):
		case node.FailedHandshake != nil:
			p.Report(failedHandshakeFinding(node))
		case node.State == nodestate.Unreachable:
			p.Report(unreachableBrokerFinding(p, node))
		case node.State == nodestate.Stalled, node.State == nodestate.Lagging && !node.IsVoter:
			p.Report(brokerBehindFinding(node, place))
		case node.State == nodestate.Lagging, node.State == nodestate.ReplacedDisk && !broker.Fenced:
			// controllers.QuorumHealthCheck reports the voter.
		case node.HasProblem():
			p.Report(withShutdownEvidence(p, unavailableBrokerFinding(node, place, health), broker))
		}
	}
}

// hasAddressFinding reports whether another check names the reason why a broker is unreachable.
func hasAddressFinding(p *check.Pass, node nodestate.Node) bool {
	fault := infer.AddressFaults(p)[node.ID]
	hasUnknownHost := slices.ContainsFunc(p.Cluster.AdvertisedHosts, func(host *facts.AdvertisedHost) bool {
		return host.NodeID == node.ID && infer.IsUnknownHost(p, host)
	})
	return node.SharesAddress || hasUnknownHost || fault != infer.NoAddressFault && fault != infer.UnexplainedFailure
}

func unreachableBrokerFinding(p *check.Pass, node nodestate.Node) finding.Finding {
	place := advice.AdvertisedPlace(p, node.ID, node.Address)
	f := clusterrules.AdvertisedAddress.At(place, "broker %d is %s at its advertised address %s",
		node.ID, node.State.Phrase(), node.Address)
	f.NodeID = &node.ID
	f = f.WithEvidence(node.Evidence...)

	// The last fetch of a node that has just stopped is still recent. It counts only if the quorum works.
	leader := p.Cluster.LeaderQuery()
	isRunning := node.Fetches && leader != nil && leader.Progress.Works()
	if node.IsSilent { // a broker whose request threads are blocked still fetches the metadata log
		f.Fix = hungNodeFix(node.ID)
		if isRunning {
			f.Fix = f.Fix.Casef("If the broker is working").Thenf("Check advertised.listeners and any port mapping.")
		}
		return f
	}
	if !isRunning { // without a quorum leader, a stopped broker is never fenced
		f.Fix = finding.Casef("If the broker is running").Thenf("Check its advertised.listeners and any firewall.").
			Casef("Otherwise").Then(advice.StartNodesFix("broker", node.ID))
		return f
	}

	f = f.WithEvidence(fmt.Sprintf("broker %d is running, according to the quorum leader", node.ID))
	f.Fix = finding.Casef("If the address is correct").Thenf("Check the firewall and any port mapping.").
		Casef("Otherwise").Thenf("Correct advertised.listeners on broker %d.", node.ID).
		Then(advice.RestartFix("broker", node.ID))
	return f
}

func brokerBehindFinding(node nodestate.Node, place finding.Place) finding.Finding {
	f := BrokerBehind.At(place, "broker %d is %s", node.ID, node.State.Phrase()).WithEvidence(node.Evidence...)
	f.NodeID = &node.ID
	if node.State == nodestate.Stalled {
		f.Severity = finding.Error
	} else if node.Lag != nil && *node.Lag > 0 {
		f = f.WithEvidence(fmt.Sprintf("broker %d is %d metadata records behind", node.ID, *node.Lag))
	}
	f.Fix = finding.Fixf("Look for errors in the server log of broker %d.", node.ID).
		Casef("If the broker is not creating replicas, and does not catch up").
		Then(advice.RestartFix("broker", node.ID))
	return f
}

// unavailableBrokerFinding describes a running broker whose replicas are unavailable, and marks its
// affected partitions as listed.
func unavailableBrokerFinding(node nodestate.Node, place finding.Place, health *brokerHealth) finding.Finding {
	id := node.ID
	f := clusterrules.BrokerDown.At(place, "broker %d is %s", id, node.State.Phrase())
	f.NodeID = &id
	f.Why = health.whyUnavailable()

	switch {
	case node.State == nodestate.CutOff:
		f.Severity = finding.Error
		f.Why = "The broker is running and answers clients, but its metadata is stale."
		f.Fix = finding.Fixf("Restore the connection from broker %d to the controller listener.", id)
	case node.RunsWithoutServing && node.IsVoter && !health.metadata.Topics.HasReplicaOn(id):
		// The fetches may be those of the controller alone, so they do not show that a broker is running.
		f.Message += " and has no replicas"
		f.Why = "No partition is affected. If a node loses its broker role, the broker stays registered, as fenced, " +
			"until you unregister it."
		f.Fix = finding.Casef("If node %d is now only a controller", id).Then(unregisterFix(id, health)).
			Casef("Otherwise").Thenf("Look for progress or errors in the server log of node %d.", id)
	case node.State == nodestate.Starting:
		f = f.WithEvidence("the broker has registered and fetches the metadata log, but has not been unfenced yet")
		f.Fix = finding.Fixf("Wait for broker %d. After an unclean shutdown, it first recovers its logs, "+
			"and a restart would delay that.", id).
			Casef("If the broker stays fenced").Thenf("Look for progress or errors in its server log.")
	case node.State == nodestate.ShuttingDown:
		f.Why = "The broker has given up its partitions. A controlled shutdown ends only when all other " +
			"unfenced brokers have fetched that change."
		f.Fix = finding.Fixf("Wait for the process of broker %d to end.", id)
	case node.RunsWithoutServing:
		f.Message += describeSilence(node)
		f = f.WithEvidence(fmt.Sprintf("a process with node ID %d is running and fetches the metadata log", id))
		f.Fix = finding.Fixf("Read the end of the server log of broker %d. It shows whether the broker is "+
			"recovering its logs, shutting down, or failing to register or to send heartbeats.", id).
			Casef("If the broker is recovering its logs or shutting down").Thenf("Wait for it to finish.")
	default:
		f.Fix = finding.Fixf("Broker %d is running. Look for heartbeat errors in its server log.", id)
	}
	return health.withEffectsOf(f, id).WithEvidence(node.Evidence...)
}

// describeSilence continues the headline "broker 1 is fenced" with the result of contacting the broker.
func describeSilence(node nodestate.Node) string {
	switch {
	case node.IsLocallyDown:
		return " and not listening"
	case len(node.Evidence) > 0:
		return " and does not answer"
	default:
		return "" // the broker was not contacted
	}
}

// failedHandshakeFinding reports a broker that has a [nodestate.Node.FailedHandshake].
func failedHandshakeFinding(node nodestate.Node) finding.Finding {
	f := clusterrules.ConnectionRejected.At(finding.Place{File: kafka.Scheme + node.Address}, "%s",
		advice.DescribeFailedHandshake(node))
	f.NodeID = &node.ID
	f.Why = "Clients with the same settings cannot open new connections to the broker."
	f.Fix = f.Fix.Does(finding.Restart(node.ID))
	if hint := node.FailedHandshake.Hint; hint != "" {
		f.Fix = finding.Advice(text.Sentence(hint))
	}
	return f.WithEvidence(node.Evidence...)
}
