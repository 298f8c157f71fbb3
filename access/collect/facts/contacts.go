package facts

import (
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Contact is the result of querying a broker, or a voter that the quorum leader no longer hears from.
type Contact struct {
	NodeID  int32  `json:"nodeId"`
	Address string `json:"address,omitempty"` // HOST:PORT

	// IsForClients is true if Address belongs to the listener through which kraftctl has reached
	// the cluster. Otherwise, kraftctl has chosen among the registered listeners.
	IsForClients bool `json:"forClients,omitempty"`
	// IsForwarded is true if the connection went through a port-forward.
	IsForwarded bool `json:"forwarded,omitempty"`
	// WasFenced is true for a broker that was not expected to answer.
	WasFenced bool `json:"wasFenced,omitempty"`

	Failure *Reason `json:"failure,omitempty"` // nil if the node has answered

	// Progress is empty for a controller, and for a broker that reports no metadata offset.
	Progress      Progress `json:"progress,omitempty"`
	AppliedOffset int64    `json:"appliedOffset,omitempty"`

	// Config is what the broker reports. It is requested only with the broker keys of [collect.State], or if only
	// the passed address leads to the broker.
	Config Fact[map[string]kafka.BrokerConfig] `json:"-"`
}

// Contact returns the result of contacting a node. It is the zero value if there was no attempt.
func (c *Cluster) Contact(id int32) Contact {
	if contact, found := sliceutil.Find(c.Contacts, func(other *Contact) bool { return other.NodeID == id }); found {
		return *contact
	}
	return Contact{}
}

// Progress states whether a broker applies the records of the metadata log.
type Progress string

// The results of watching the metadata offset of a broker.
const (
	Applying    Progress = "applying"     // the offset is current, or advances
	Busy        Progress = "busy"         // the offset does not advance, but replicas are being created or deleted
	NotApplying Progress = "not-applying" // the offset is behind that of the cluster, and does not advance
)

// HasAnswered reports whether the node has answered. It is false for the zero value.
func (c Contact) HasAnswered() bool { return c.Address != "" && c.Failure == nil }

// IsConclusiveFailure reports whether a client on this machine would have failed in the same way.
func (c Contact) IsConclusiveFailure() bool {
	return c.Failure != nil && !c.IsForwarded && c.Failure.Cause != TimedOut && c.Failure.Cause != LocalError
}
