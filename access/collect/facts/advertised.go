package facts

import "github.com/kraftctl/kraftctl/access/kafka"

// Advertised is the result of connecting to the brokers at their advertised addresses, as
// clients and other brokers do.
type Advertised struct {
	// ClientID is the local broker whose inter-broker settings were used. It is nil if the
	// user's own client settings were used.
	ClientID *int32 `json:"clientId,omitempty"`

	Brokers []*AdvertisedBroker `json:"brokers,omitempty"`
}

// AdvertisedBroker is a broker that the cluster lists as live.
type AdvertisedBroker struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address"`

	// Failure is the reason why the broker did not answer. It is also nil if no connection was
	// attempted, because the broker is a local node that is not ready, or because an
	// earlier broker has the same address.
	Failure *Reason `json:"failure,omitempty"`
}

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
}

// Address returns the advertised HOST:PORT.
func (h *AdvertisedHost) Address() string { return kafka.Server(h.Host, h.Port) }

// IsLoopback reports whether the address leads to whichever machine uses it.
func (h *AdvertisedHost) IsLoopback() bool { return IsLoopback(h.Address()) }
