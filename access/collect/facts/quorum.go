package facts

import "github.com/kraftctl/kraftctl/access/quorum"

// QuorumQuery is the result of asking some servers for the state of the controller quorum.
type QuorumQuery struct {
	// Either the user passed Address, or the servers are those in ConfigFiles. In the
	// second case, the query used the security settings in the first file.
	Address     string   `json:"address,omitempty"`
	ConfigFiles []string `json:"configFiles,omitempty"`

	Status Fact[*quorum.Status] `json:"status,omitzero"`

	// Progress says whether the quorum works. It is set if Status is known.
	Progress quorum.Progress `json:"progress,omitzero"`

	// ClockOffsetMillis is how far the leader's clock is ahead of this machine's, at least.
	// It is negative if the leader's clock is behind.
	ClockOffsetMillis int64 `json:"clockOffsetMs,omitempty"`

	// Origin is set if Status is known.
	Origin quorum.Origin `json:"origin,omitzero"`

	// IsForwarded is true if the connections went through port-forwards.
	IsForwarded bool `json:"forwarded,omitempty"`

	// IsViaLocalBroker is true if Address is that of a configured node, and the user has not passed it.
	IsViaLocalBroker bool `json:"-"`

	// BrokerListeners are the servers in ConfigFiles that turned out to be brokers.
	BrokerListeners []string `json:"brokerListeners,omitempty"`

	// SilentServers are the servers that have not answered at all. It is set only if Status is unknown.
	SilentServers []string `json:"silentServers,omitempty"`

	// MayBeCutOff is true if no leader was found only because servers are out of this machine's reach.
	// The quorum may then work for all other machines.
	MayBeCutOff bool `json:"mayBeCutOff,omitempty"`

	// Probes are set only for [Cluster.LeaderQuery].
	Probes quorum.Probes `json:"probes,omitzero"`

	// MetadataFailure is the reason that the leader did not provide [Cluster.LiveMetadata].
	MetadataFailure *Reason `json:"metadataFailure,omitempty"`

	// HasReachedController is true if a local broker stands in for the active controller, although that
	// has answered. Neither a firewall nor the security settings then explain MetadataFailure.
	HasReachedController bool `json:"-"`
}
