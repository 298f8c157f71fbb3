// This file decides whether a failed connection says something about a broker, or only about the
// machine on which kraftctl runs. It counts only if the same kind of connection works for a peer.

package nodestate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// route is an advertised address that does not work from this machine.
type route struct {
	address  string
	evidence []string
}

// failedRoute returns an advertised address of a broker that fails, unlike those of its peers.
func (f facts) failedRoute(id int32) (route, bool) {
	contact := f.contact(id)
	if contact.WasFenced {
		return route{}, false // the broker may have finished starting since the attempt
	}

	// A listener's name helps to find the setting, so the TCP connections come first.
	for _, host := range f.AdvertisedHosts {
		if host.NodeID != id || host.Unreachable == "" {
			continue
		}
		if peers := f.reachablePeers(host); len(peers) > 0 {
			works := fmt.Sprintf("this machine can reach %s of %s", listenerName(host), text.Nodes("broker", peers))
			return route{address: host.Address(), evidence: []string{host.Unreachable, works}}, true
		}
	}

	if !contact.IsConclusiveFailure() {
		return route{}, false
	}
	failed := route{address: contact.Address, evidence: []string{contact.Failure.Message}}
	if peers := f.answeringBrokers(); len(peers) > 0 {
		failed.evidence = append(failed.evidence, "this machine can query "+text.Nodes("broker", peers))
		return failed, true
	}

	// One address cannot lead to two brokers, wherever the client runs.
	hasSameAddress := func(other *collect.Contact) bool {
		return other.NodeID != id && !other.WasFenced && other.Address == contact.Address
	}
	return failed, contact.IsForClients && slices.ContainsFunc(f.Contacts, hasSameAddress)
}

func listenerName(host *collect.AdvertisedHost) string {
	if host.Listener == collect.UnnamedListener {
		return "the same listener"
	}
	return "listener " + host.Listener
}

// reachablePeers returns the brokers that accept connections on the listener of a failed address.
func (f facts) reachablePeers(failed *collect.AdvertisedHost) []int32 {
	// Behind NAT, a machine often cannot reach its own public address, although it reaches others.
	mayLackHairpin := failed.IsLocalNode && !failed.IsLoopback()
	peers := sliceutil.Filter(f.AdvertisedHosts, func(other *collect.AdvertisedHost) bool {
		return other.Listener == failed.Listener && other.AcceptsConnections && (other.IsLocalNode || !mayLackHairpin)
	})

	// In a container, a listener that is published on localhost works only for the container's own
	// broker. The other brokers are then reachable by their host names.
	isOnOtherHost := slices.ContainsFunc(f.AdvertisedHosts, func(other *collect.AdvertisedHost) bool {
		return other.NodeID == failed.NodeID && other.AcceptsConnections && !other.IsLoopback()
	})
	if len(peers) == 1 && peers[0].IsLoopback() && isOnOtherHost {
		return nil
	}
	return sliceutil.Map(peers, func(peer *collect.AdvertisedHost) int32 { return peer.NodeID })
}

// answeringBrokers returns the brokers that have answered a request.
func (f facts) answeringBrokers() []int32 {
	var ids []int32
	for _, contact := range f.Contacts {
		if contact.HasAnswered() && f.metadata.Brokers[contact.NodeID] != nil {
			ids = append(ids, contact.NodeID)
		}
	}
	return ids
}

// whyNoContact returns [Table.NoContact].
func (f facts) whyNoContact(nodes []Node) string {
	if len(f.answeringBrokers()) > 0 {
		return ""
	}
	for _, node := range nodes {
		contact := f.contact(node.ID)
		shouldAnswer := node.IsBroker() && !contact.WasFenced && (node.State == Up || node.State == Unfenced)
		if shouldAnswer && contact.Failure != nil {
			return contact.Failure.Message
		}
	}
	return ""
}
