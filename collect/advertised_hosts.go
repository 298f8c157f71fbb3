package collect

import (
	"context"
	"maps"
	"net"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// maxLookups limits the advertised hosts that [Collect] looks up.
const maxLookups = 3 * maxProbedBrokers

// AdvertisedHost is the result of trying the address that a broker has registered for one
// of its listeners. Unlike [Advertised], it does not depend on any client settings.
type AdvertisedHost struct {
	NodeID   int32  `json:"nodeId"`
	Listener string `json:"listener"`
	Host     string `json:"host"`
	Port     uint16 `json:"port"`

	// IsLocalNode is true if the broker's configuration file is on this machine.
	IsLocalNode bool `json:"localNode,omitempty"`

	// IsOnThisMachine is true for a local node whose Host resolves to a network interface of this machine.
	IsOnThisMachine bool `json:"onThisMachine,omitempty"`

	// Resolves is true if Host is an IP address or a name that resolves. It is unknown if
	// the lookup had no clear result.
	Resolves Fact[bool] `json:"resolves,omitzero"`

	// AcceptsConnections is true if a TCP connection succeeded, and Unreachable is the error if the
	// network or the host rejected or ignored it. Neither is set if the attempt proves nothing.
	AcceptsConnections bool   `json:"acceptsConnections,omitempty"`
	Unreachable        string `json:"unreachable,omitempty"`

	isTLS bool
}

// Address returns the advertised HOST:PORT.
func (h *AdvertisedHost) Address() string { return remote.Server(h.Host, h.Port) }

// IsLoopback reports whether the address leads to whichever machine uses it.
func (h *AdvertisedHost) IsLoopback() bool { return isLoopback(h.Address()) }

// lookUpAdvertisedHosts looks up and connects to each listener of each unfenced broker. The
// cluster metadata must be known. It returns nil for a cluster behind port-forwards,
// whose host names are not valid on this machine.
func (c *clusterInputs) lookUpAdvertisedHosts(connector Connector) []*AdvertisedHost {
	if c.metadataRoute().IsForwarded {
		return nil
	}

	var hosts []*AdvertisedHost
	brokers := c.metadata.Value.Brokers
	for _, id := range slices.Sorted(maps.Keys(brokers)) {
		if brokers[id].Fenced {
			continue
		}
		for _, endpoint := range brokers[id].Endpoints {
			host := &AdvertisedHost{NodeID: id, Listener: endpoint.Name, Host: endpoint.Host, Port: endpoint.Port}
			host.isTLS = remote.IsTLS(endpoint.Protocol)
			host.IsLocalNode = c.localNode(id) != nil
			hosts = append(hosts, host)
		}
	}
	hosts = hosts[:min(maxLookups, len(hosts))]

	// All lookups share one deadline, so that a silent name server delays doctor only once.
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	forEachProbe(hosts, func(host *AdvertisedHost) { host.Resolves = host.lookUp(ctx, connector) })

	// A firewall often hides one listener of every broker, which must cost only one timeout.
	forEachQuery(hosts, func(host *AdvertisedHost) {
		if host.Resolves.Value {
			host.connect(connector)
		}
	})
	return hosts
}

// connect sets AcceptsConnections or Unreachable. It sends no data.
func (h *AdvertisedHost) connect(connector Connector) {
	conn, err := connector.Connect(remote.Options{Servers: []string{h.Address()}})
	if err != nil {
		return // the other queries report the invalid flag or client file
	}
	defer conn.Close()

	err = conn.Probe(context.Background(), h.Address())
	h.AcceptsConnections = err == nil
	if remote.IsUnreachable(err) && !remote.IsUnknownHost(err) {
		h.Unreachable = err.Error()
	}
}

// lookUp reports whether the host resolves, and sets IsOnThisMachine. The fact is unknown if the lookup fails for
// another reason than an unknown name, or if the user has mapped the name.
func (h *AdvertisedHost) lookUp(ctx context.Context, connector Connector) Fact[bool] {
	addresses, err := net.DefaultResolver.LookupIPAddr(ctx, h.Host)
	if err == nil {
		h.IsOnThisMachine = h.IsLocalNode && slices.ContainsFunc(addresses, isInterfaceAddress)
		return Observe(true)
	}
	if !isHostNotFound(err) {
		return NotKnown[bool](ReasonOf(LocalError, err))
	}

	// The user may have mapped the name with --resolve, which only a connection applies.
	server := h.Address()
	conn, err := connector.Connect(remote.Options{Servers: []string{server}})
	if err != nil {
		return NotKnown[bool](queryErrorReason(err))
	}
	defer conn.Close()

	if err := conn.Probe(ctx, server); remote.IsUnknownHost(err) {
		return Observe(false)
	}
	return Fact[bool]{} // the mapping says nothing about whether other clients can resolve the name
}

// isInterfaceAddress reports whether a network interface of this machine has the address.
func isInterfaceAddress(address net.IPAddr) bool {
	own, _ := net.InterfaceAddrs() // only evidence counts
	return slices.ContainsFunc(own, func(candidate net.Addr) bool {
		network, isIP := candidate.(*net.IPNet)
		return isIP && network.IP.Equal(address.IP)
	})
}
