// This file decides whether a failed connection is a fault of the broker, or only of the
// machine on which kraftctl runs. It counts only if the same kind of connection works for a peer.

package nodestate

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// route is an advertised address that does not work from this machine.
type route struct {
	address  string
	evidence []string
	isShared bool

	failedHandshake *facts.Reason
}

// failedRoute returns an advertised address of a broker that fails, unlike those of its peers.
func (f inputs) failedRoute(id int32) (route, bool) {
	contact := f.Contact(id)
	if contact.WasFenced {
		return route{}, false // the broker may have finished starting since the attempt
	}

	// A listener's name helps to find the setting, so the TCP connections come first.
	for _, host := range f.AdvertisedHosts {
		if host.NodeID != id {
			continue
		}
		if other := f.rivalFor(host); other != nil {
			shared := fmt.Sprintf("broker %d advertises the same address", other.NodeID)
			return route{address: host.Address(), evidence: []string{shared}, isShared: true}, true
		}
		if peers := f.reachablePeers(host); len(peers) > 0 {
			works := fmt.Sprintf("this machine can reach %s of %s", listenerName(host), text.Nodes("broker", peers))
			return route{address: host.Address(), evidence: []string{host.Unreachable, works}}, true
		}
	}

	if !contact.IsConclusiveFailure() {
		return route{}, false
	}
	peers := f.answeringBrokers()
	works := "this machine can query " + text.Nodes("broker", peers)
	failed := route{address: contact.Address, evidence: []string{contact.Failure.Message, works}}
	if contact.Failure.IsFailedHandshake() {
		failed.failedHandshake = contact.Failure
	}
	return failed, len(peers) > 0
}

// rivalFor returns the listener of another broker that has the same address as host, or nil. One
// address cannot lead to two brokers, wherever the client runs.
func (f inputs) rivalFor(host *facts.AdvertisedHost) *facts.AdvertisedHost {
	rival, found := sliceutil.Find(f.AdvertisedHosts, func(other *facts.AdvertisedHost) bool {
		return other.Port == host.Port && other.Host == host.Host && other.NodeID != host.NodeID
	})
	if !found {
		return nil
	}

	// A listener on localhost is often meant only for the tools on each broker's own machine.
	contact := f.Contact(host.NodeID)
	isUsedFromHere := contact.IsForClients && contact.Address == host.Address()
	isOneMachine := !slices.ContainsFunc(f.AdvertisedHosts, func(h *facts.AdvertisedHost) bool {
		return !h.IsLoopback()
	})
	if host.IsLoopback() && !isUsedFromHere && !isOneMachine {
		return nil
	}
	return rival
}

func listenerName(host *facts.AdvertisedHost) string {
	if host.Listener == facts.UnnamedListener {
		return "the same listener"
	}
	return "listener " + host.Listener
}

// reachablePeers returns the brokers that accept connections on the listener of an address, if that
// address has failed.
func (f inputs) reachablePeers(failed *facts.AdvertisedHost) []int32 {
	if failed.Unreachable == "" {
		return nil
	}

	// Behind NAT, a machine often cannot reach its own public address, although it reaches others.
	mayLackHairpin := failed.IsLocalNode && !failed.IsLoopback() && !failed.IsOnThisMachine
	peers := sliceutil.Filter(f.AdvertisedHosts, func(other *facts.AdvertisedHost) bool {
		return other.Listener == failed.Listener && other.AcceptsConnections && (other.IsLocalNode || !mayLackHairpin)
	})

	// In a container, a listener that is published on localhost works only for the container's own
	// broker. The other brokers are then reachable by their host names.
	isOnOtherHost := slices.ContainsFunc(f.AdvertisedHosts, func(other *facts.AdvertisedHost) bool {
		return other.NodeID == failed.NodeID && other.AcceptsConnections && !other.IsLoopback()
	})
	if len(peers) == 1 && peers[0].IsLoopback() && isOnOtherHost {
		return nil
	}
	return sliceutil.Map(peers, func(peer *facts.AdvertisedHost) int32 { return peer.NodeID })
}

// answeringBrokers returns the brokers that have answered a request.
func (f inputs) answeringBrokers() []int32 {
	var ids []int32
	for _, contact := range f.Contacts {
		if contact.HasAnswered() && f.metadata.Brokers[contact.NodeID] != nil {
			ids = append(ids, contact.NodeID)
		}
	}
	return ids
}

// silentListeners returns [Table.SilentListeners].
func (f inputs) silentListeners() []SilentListener {
	// The user has reached the brokers as a client, so the other listeners are for other networks.
	if slices.ContainsFunc(f.Contacts, func(c *facts.Contact) bool { return c.IsForClients }) {
		return nil
	}

	var silent []SilentListener
	listenerOf := func(h *facts.AdvertisedHost) string { return h.Listener }
	accepts := func(h *facts.AdvertisedHost) bool { return h.AcceptsConnections }
	for _, hosts := range sliceutil.GroupBy(f.AdvertisedHosts, listenerOf) {
		if slices.ContainsFunc(hosts, accepts) {
			continue
		}
		for _, host := range hosts {
			if failure := failureOf(host); failure != "" {
				silent = append(silent, SilentListener{Name: host.Listener, Error: failure})
				break
			}
		}
	}
	return silent
}

// failureOf returns why this machine cannot connect to an address, or "" if nothing shows that.
func failureOf(host *facts.AdvertisedHost) string {
	if host.Resolves.Known() && !host.Resolves.Value {
		return "cannot resolve the host name " + host.Host
	}
	return host.Unreachable
}

// answeringListeners returns [Table.AnsweringListeners].
func (f inputs) answeringListeners() []string {
	var queried, accepting []string
	for _, host := range f.AdvertisedHosts {
		if contact := f.Contact(host.NodeID); contact.HasAnswered() && contact.Address == host.Address() {
			queried = append(queried, host.Listener)
		}
		if host.AcceptsConnections {
			accepting = append(accepting, host.Listener)
		}
	}
	if len(queried) == 0 {
		queried = accepting // a local broker is queried where it listens, and not where it is advertised
	}
	slices.Sort(queried)
	return slices.Compact(queried)
}

// noContact returns [Table.NoContact].
func (f inputs) noContact(nodes []Node) *NoContact {
	if len(f.answeringBrokers()) > 0 {
		return nil
	}
	for _, node := range nodes {
		contact := f.Contact(node.ID)
		shouldAnswer := node.IsBroker() && !contact.WasFenced && (node.State == Up || node.State == Unknown)
		if shouldAnswer && contact.Failure != nil {
			return &NoContact{
				NodeID:      node.ID,
				Address:     contact.Address,
				Failure:     *contact.Failure,
				IsForwarded: contact.IsForwarded,
			}
		}
	}
	return nil
}
