// This file decides what a failed connection to an advertised address shows.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// AddressFault is the reason why an advertised address has failed.
type AddressFault int

// AddressFaults returns the fault of each broker whose advertised address has one, by broker ID.
func AddressFaults(p *check.Pass) map[int32]AddressFault {
	faults := map[int32]AddressFault{}
	isTaken := map[string]bool{}
	for _, broker := range p.Cluster.Advertised.Value.Brokers {
		if isTaken[broker.Address] {
			faults[broker.NodeID] = SharedAddress
			continue
		}
		if n := p.LocalNode(broker.NodeID); n != nil && !n.Facts.Ready {
			continue
		}
		isTaken[broker.Address] = true

		switch {
		case broker.Failure == nil:
		case IsHandshakeRejected(AdvertisedClient(p), *broker.Failure):
			faults[broker.NodeID] = RejectedHandshake
		case broker.Failure.Cause == facts.LoginRefused:
			faults[broker.NodeID] = RejectedLogin
		case IsWrongAddress(p, broker):
			faults[broker.NodeID] = WrongAddress
		default:
			faults[broker.NodeID] = UnexplainedFailure
		}
	}
	return faults
}

// IsWrongAddress reports whether a failed connection shows a mistake in advertised.listeners, even
// if no other broker can be reached either. That takes a local node, because this machine may
// otherwise be outside the cluster's network.
func IsWrongAddress(p *check.Pass, broker *facts.AdvertisedBroker) bool {
	if broker.Failure == nil || len(check.Configured(p.GivenNodes)) == 0 {
		return false
	}
	cause := broker.Failure.Cause
	return cause == facts.UnknownHost || cause == facts.NoAnswer && p.LocalNode(broker.NodeID) != nil
}

// AdvertisedClient returns the node whose settings kraftctl used for the advertised addresses, or nil.
func AdvertisedClient(p *check.Pass) *check.Node {
	if id := p.Cluster.Advertised.Value.ClientID; id != nil {
		return p.LocalNode(*id)
	}
	return nil
}

// IsHandshakeRejected reports whether a handshake has failed for the given reason, and client would fail in the
// same way. client is the node whose settings were used, or nil.
func IsHandshakeRejected(client *check.Node, reason facts.Reason) bool {
	return client != nil && reason.Rejection != nil && !mayNotAffect(client, reason.Rejection.Server)
}

// mayNotAffect reports whether a node may work although its file does not suit server.
func mayNotAffect(n *check.Node, server string) bool {
	// kraftctl connects with the stores in the file, which dynamic configs can replace.
	if len(n.Facts.DynamicStores) > 0 {
		return true
	}

	// A dedicated controller never connects to itself, so it need not trust its own certificate.
	return !n.IsBroker() && slices.ContainsFunc(n.ControllerAddresses(), func(address config.Voter) bool {
		return address.HostPort.String() == server && n.MayListenAt(address)
	})
}

// IsUnknownHost reports whether an advertised host name does not resolve, although the names of most
// other brokers on the same listener do. If most names fail, they are probably meant for another network.
func IsUnknownHost(p *check.Pass, host *facts.AdvertisedHost) bool {
	if !host.Resolves.Known() || host.Resolves.Value {
		return false
	}
	resolving, failing := SplitByLookup(p.Cluster.AdvertisedHosts, host.Listener)
	return len(failing) <= len(resolving)
}

// SplitByLookup returns the brokers whose host for a listener resolves, and those whose host does not.
func SplitByLookup(hosts []*facts.AdvertisedHost, listener string) (resolving, failing []int32) {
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

// EndpointFaults compares the endpoints in the metadata, as validate compares those in files.
func EndpointFaults(p *check.Pass) []rules.EndpointFault {
	metadata, _ := p.ObservedMetadata()
	if metadata == nil || p.Cluster.BrokerView != nil {
		return nil // a broker's view has only the listener that connections.AdvertisedAddressesCheck connects to
	}

	var interBroker string
	if n, found := sliceutil.Find(check.Configured(p.GivenNodes), (*check.Node).IsBroker); found {
		interBroker = n.InterBrokerListenerName
	}
	return rules.CompareEndpoints(metadata, interBroker)
}

// HasAddressFault reports whether the advertised address of any broker has one of the faults.
func HasAddressFault(p *check.Pass, faults ...AddressFault) bool {
	for _, fault := range AddressFaults(p) {
		if slices.Contains(faults, fault) {
			return true
		}
	}
	return false
}

const (
	NoAddressFault    AddressFault = iota // or nodes.ReadinessCheck reports the node
	SharedAddress                         // an earlier broker advertises the same address
	RejectedHandshake                     // a local node's TLS settings do not suit the broker
	RejectedLogin
	WrongAddress // see IsWrongAddress
	UnexplainedFailure
)
