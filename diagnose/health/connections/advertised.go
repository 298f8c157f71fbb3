package connections

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// AdvertisedAddressesCheck reports the advertised addresses that fail for a reason that kraftctl can
// name, such as rejected credentials.
var AdvertisedAddressesCheck = &check.Check{
	Subject: "advertised broker addresses",
	Needs:   facts.KindAdvertised,
	Cluster: checkAdvertisedAddresses,

	IsBestEffort: true,
}

// explainsFailure reports whether nodes.DownNodesCheck covers a failed connection to a broker.
func explainsFailure(states nodestate.Table, id int32) bool {
	node := states.Node(id)
	return states.NoContact != nil || node.State == nodestate.Unreachable || node.HasProblem()
}

func checkAdvertisedAddresses(p *check.Pass) {
	brokers := p.Cluster.Advertised.Value.Brokers
	faults := infer.AddressFaults(p)

	var rejecting []*facts.AdvertisedBroker
	for _, broker := range brokers {
		switch faults[broker.NodeID] {
		case infer.NoAddressFault:
		case infer.SharedAddress:
			hasAddress := func(other *facts.AdvertisedBroker) bool { return other.Address == broker.Address }
			first, _ := sliceutil.Find(brokers, hasAddress)
			reportSharedAddress(p, first, broker)
		case infer.RejectedHandshake:
			client := infer.AdvertisedClient(p)
			p.Report(advice.RejectionFinding(client, client.InterBrokerListenerName, *broker.Failure))
		case infer.RejectedLogin:
			rejecting = append(rejecting, broker)
		case infer.WrongAddress:
			p.Report(wrongAddressFinding(broker, advice.AdvertisedPlace(p, broker.NodeID, broker.Address)))
		case infer.UnexplainedFailure:
			if !explainsFailure(infer.NodeStates(p), broker.NodeID) {
				p.SkipUnknown(fmt.Sprintf("the advertised address of broker %d", broker.NodeID), *broker.Failure)
			}
		}
	}

	// If the configurations show whose credentials are wrong, that finding is more precise.
	if len(rejecting) > 0 && !p.Predicts(clusterrules.BrokerLoginRefused) {
		reportRejectedLogins(p, rejecting)
	}
}

func wrongAddressFinding(broker *facts.AdvertisedBroker, place finding.Place) finding.Finding {
	f := clusterrules.AdvertisedAddress.At(place,
		"the advertised address of broker %d is unreachable from this machine", broker.NodeID)
	f.NodeID = &broker.NodeID
	f.Fix = finding.Fixf("Correct advertised.listeners on broker %d, "+
		"or fix name resolution on this machine.", broker.NodeID)
	return f.WithEvidence(broker.Failure.Message)
}

// reportSharedAddress reports two brokers that advertise the same address. The finding points to the
// second one, unless the first is known to set advertised.listeners explicitly.
func reportSharedAddress(p *check.Pass, first, second *facts.AdvertisedBroker) {
	suspect := second
	other := first

	// A broker without advertised.listeners advertises the address that it listens on.
	if n := p.LocalNode(first.NodeID); n != nil && n.IsSet("advertised.listeners") {
		suspect = first
		other = second
	}

	f := rules.AdvertisedCollision.Finding(advice.AdvertisedPlace(p, suspect.NodeID, suspect.Address),
		"brokers %d and %d both advertise %s", other.NodeID, suspect.NodeID, suspect.Address)
	f.Fix = finding.Fixf("Correct advertised.listeners on the broker that does not listen at %s.", suspect.Address).
		Thenf("Restart that broker.").Does(finding.Restart(first.NodeID, second.NodeID))
	p.Report(f)
}

// reportRejectedLogins reports the brokers that rejected kraftctl's credentials. If those
// came from a local node and several brokers rejected them, the finding points to that
// node. Otherwise, it points to the first rejecting broker.
func reportRejectedLogins(p *check.Pass, rejecting []*facts.AdvertisedBroker) {
	var ids []int32
	for _, broker := range rejecting {
		ids = append(ids, broker.NodeID)
	}
	first := rejecting[0]

	// clientID is the local node whose credentials kraftctl used, or nil if there is none.
	clientID := p.Cluster.Advertised.Value.ClientID

	var f finding.Finding
	switch {
	case clientID == nil:
		f = clusterrules.BrokerLoginRefused.At(advice.AdvertisedPlace(p, first.NodeID, first.Address),
			"authentication failed on %s with credentials that another broker accepts", text.Nodes("broker", ids))
		f.Fix = finding.Advice("Configure the same users on all brokers.", "Restart the brokers that you changed.").
			Does(finding.Restart(ids...))
	case len(ids) > 1:
		client := p.LocalNode(*clientID)
		f = clusterrules.BrokerLoginRefused.At(client.Place("inter.broker.listener.name"),
			"%s cannot authenticate to %s", client.Title(), text.Nodes("broker", ids))
		f.Fix = finding.Fixf("Correct the username and password in sasl.jaas.config on %s.", client.Title()).
			Then(advice.RestartFix("node", client.NodeID))
	default:
		client := p.LocalNode(*clientID)
		f = clusterrules.BrokerLoginRefused.At(advice.AdvertisedPlace(p, first.NodeID, first.Address),
			"%s cannot authenticate to broker %d", client.Title(), first.NodeID)
		f.Fix = finding.Fixf("Set the same users and passwords in sasl.jaas.config on %s and broker %d.",
			client.Title(), first.NodeID).Then(advice.RestartFix("broker", first.NodeID))
	}
	p.Report(f.WithEvidence(first.Failure.Message))
}
