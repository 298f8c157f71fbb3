package facts

// NodeNetwork describes how a stopped node's addresses behave on this machine.
type NodeNetwork struct {
	// Listeners is keyed by listener name.
	Listeners map[string]Fact[Bind] `json:"listeners,omitempty"`

	// HostNameError is why this machine cannot resolve its own host name. It is empty
	// if the name resolves, or if that cannot be determined.
	HostNameError string `json:"hostNameError,omitempty"`

	// UnresolvedVoters maps the IDs of voters to the error from looking up their hosts.
	UnresolvedVoters map[int32]string `json:"unresolvedVoters,omitempty"`

	// LoginFailure is why no running controller has accepted the node's own security settings. It is nil
	// if one has, if none is reachable, or if the controller listener has no security.
	LoginFailure *Reason `json:"loginFailure,omitempty"`
}

// Bind is the result of trying to listen on an address.
type Bind struct {
	Result BindResult `json:"result"`
	// Detail is the loopback address for [BindsToLoopback], and the error for a failure.
	Detail string `json:"detail,omitempty"`
}

// BindResult classifies a [Bind].
type BindResult string

// The results of trying to listen on an address.
const (
	Binds            BindResult = "binds"
	BindsToLoopback  BindResult = "loopback" // a host name other than localhost resolves to a loopback address
	PortInUse        BindResult = "port-in-use"
	AddressNotLocal  BindResult = "address-not-local"
	HostUnresolvable BindResult = "host-unresolvable"
)
