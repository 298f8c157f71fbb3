// This file reports the handshakes that failed although kraftctl used a node's own settings, or
// settings that other brokers accept. Unlike checkMutualTrust, it does not need the files of both sides.

package connections

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
)

func checkOwnBrokerListener(p *check.Pass, n *check.Node) {
	reason := n.Facts.Readiness.Reason
	if !infer.IsHandshakeRejected(n, reason) {
		return
	}
	isServer := func(endpoint config.Endpoint) bool {
		return endpoint.Name == n.InterBrokerListenerName && endpoint.HostPort.String() == reason.Rejection.Server
	}

	// A single broker has no replication connections, and its clients have their own settings.
	live := p.Cluster.LiveMetadata
	hasPeers := live.Known() && len(live.Value.Brokers) > 1
	if hasPeers && slices.ContainsFunc(n.AdvertisedListeners, isServer) {
		p.Report(advice.RejectionFinding(n, n.InterBrokerListenerName, reason))
	}
}

// OwnBrokerListenerCheck reports a broker whose settings do not suit its own inter-broker
// listener. The other brokers normally connect with the same settings.
var OwnBrokerListenerCheck = &check.Check{
	Subject:     "the readiness",
	Rules:       []*finding.Rule{clusterrules.ConnectionRejected},
	Needs:       facts.KindLeader,
	Wants:       facts.KindConfig | facts.KindVoters | facts.KindLiveMetadata | facts.KindReadiness,
	BrokersOnly: true,
	EachNode:    checkOwnBrokerListener,
}
