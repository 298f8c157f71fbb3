package online

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// lookUpAdvertisedHosts looks up and connects to each listener of each unfenced broker. The
// cluster metadata must be known. It returns nil for a cluster behind port-forwards,
// whose host names are not valid on this machine.
func (c *Cluster) lookUpAdvertisedHosts(connector Connector) []*facts.AdvertisedHost {
	if c.metadataRoute().IsForwarded {
		return nil
	}

	var hosts []*facts.AdvertisedHost
	brokers := c.Metadata.Value.Brokers
	for _, id := range slices.Sorted(maps.Keys(brokers)) {
		if brokers[id].Fenced {
			continue
		}
		for _, endpoint := range brokers[id].Endpoints {
			host := &facts.AdvertisedHost{NodeID: id, Listener: endpoint.Name, Host: endpoint.Host, Port: endpoint.Port}
			host.IsLocalNode = c.localNode(id) != nil
			hosts = append(hosts, host)
		}
	}

	// All lookups share one deadline, so that a silent name server delays doctor only once.
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ForEachQuery(hosts, func(host *facts.AdvertisedHost) { host.Resolves = lookUp(ctx, host, connector) })

	// A firewall often hides one listener of every broker, which must cost only one timeout.
	ForEachQuery(hosts, func(host *facts.AdvertisedHost) {
		if host.Resolves.Value {
			connect(host, connector)
		}
	})
	return hosts
}

// connect sets AcceptsConnections or Unreachable. It sends no data.
func connect(h *facts.AdvertisedHost, connector Connector) {
	conn, err := connector.Connect(kafka.Options{Servers: []string{h.Address()}})
	if err != nil {
		return // the other queries report the invalid flag or client file
	}
	defer conn.Close()

	err = conn.Probe(context.Background(), h.Address())
	h.AcceptsConnections = err == nil
	if kafka.IsUnreachable(err) && !kafka.IsUnknownHost(err) {
		h.Unreachable = err.Error()
	}
}

// lookUp reports whether the host resolves, and sets IsOnThisMachine. The fact is unknown if the lookup fails for
// another reason than an unknown name, or if the user has mapped the name.
func lookUp(ctx context.Context, h *facts.AdvertisedHost, connector Connector) facts.Fact[bool] {
	addresses, err := connector.HostResolver().Lookup(ctx, h.Host)
	if err == nil {
		h.IsOnThisMachine = h.IsLocalNode && slices.ContainsFunc(addresses, isInterfaceAddress)
		return facts.Observe(true)
	}
	if !isHostNotFound(err) {
		return facts.NotKnown[bool](facts.ReasonOf(facts.LocalError, err))
	}

	// The user may have mapped the name with --resolve, which only a connection applies.
	server := h.Address()
	conn, err := connector.Connect(kafka.Options{Servers: []string{server}})
	if err != nil {
		return facts.NotKnown[bool](QueryErrorReason(err))
	}
	defer conn.Close()

	if err := conn.Probe(ctx, server); kafka.IsUnknownHost(err) {
		return facts.Observe(false)
	}
	return facts.Fact[bool]{} // the mapping says nothing about whether other clients can resolve the name
}

// isInterfaceAddress reports whether a network interface of this machine has the address.
func isInterfaceAddress(address net.IPAddr) bool {
	own, _ := net.InterfaceAddrs() // only evidence counts
	return slices.ContainsFunc(own, func(candidate net.Addr) bool {
		network, isIP := candidate.(*net.IPNet)
		return isIP && network.IP.Equal(address.IP)
	})
}

// verifyOtherListeners marks an address as unreachable if another broker answers there, as after swapped
// port mappings. It covers the listeners that need no login, unless the user has chosen a listener.
func (c *Cluster) verifyOtherListeners(connector Connector, hosts []*facts.AdvertisedHost, contacts []*facts.Contact) {
	isForClients := func(contact *facts.Contact) bool { return contact.IsForClients }
	if len(contacts) < 2 || slices.ContainsFunc(contacts, isForClients) {
		return
	}

	forEachProbe(hosts, func(host *facts.AdvertisedHost) {
		isOfHost := func(contact *facts.Contact) bool { return contact.NodeID == host.NodeID }
		contact, found := sliceutil.Find(contacts, isOfHost)
		endpoints := c.Metadata.Value.Brokers[host.NodeID].Endpoints
		isPlaintext := slices.ContainsFunc(endpoints, func(e image.Endpoint) bool {
			return e.Name == host.Listener && e.Protocol == kafka.ProtocolPlaintext
		})
		if !found || !contact.HasAnswered() || !isPlaintext || !host.AcceptsConnections {
			return
		}

		// On this machine, another machine's loopback address is expected to lead elsewhere.
		if contact.Address == host.Address() || host.IsLoopback() && !facts.IsLoopback(contact.Address) {
			return
		}

		options := kafka.Options{Servers: []string{host.Address()}, Role: kafka.Broker, KeepsProperties: true}
		conn, err := connector.Connect(options)
		if err != nil {
			return // cannot happen without security settings
		}
		defer conn.Close()

		_, err = conn.BrokerConfigs(context.Background(), host.Address(), []int32{host.NodeID}, "node.id")
		if errors.Is(err, kafka.ErrOtherBroker) || kafka.IsUnanswered(err) {
			host.AcceptsConnections = false
			host.Unreachable = err.Error()
		}
	})
}
