// Package nodestate decides which state each node of a cluster is in.
//
// It is the only answer to the question "is this node up?". The commands status, doctor and quorum
// status all read its [Table], and so they use the same word for a state.
//
// No single source can decide the question:
//
//   - The quorum leader knows which nodes fetch the metadata log. A broker also fetches while it
//     recovers its logs, while it cannot register, and while it fails to apply what it has fetched.
//   - The metadata shows which brokers are fenced, but only broker.session.timeout.ms after a crash.
//   - A connection from this machine shows what clients here experience, but it also fails if this
//     machine is outside the cluster's network.
package nodestate

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// State is the condition of a node.
type State string

// The states of a node.
const (
	Up           State = "up"            // runs, is not known to lag and, if it is a broker, is unfenced
	Down         State = "down"          // does not fetch the metadata log, and does not answer
	CutOff       State = "cut-off"       // answers requests, but does not fetch the metadata log
	Starting     State = "starting"      // has registered and fetches the log, but was not unfenced yet
	Fenced       State = "fenced"        // any other broker that the controller has fenced
	ShuttingDown State = "shutting-down" // a broker in controlled shutdown
	Stalled      State = "stalled"       // an unfenced broker that does not apply new metadata records
	Lagging      State = "lagging"       // fetches the metadata log, but has not caught up
	ReplacedDisk State = "replaced-disk" // a voter that runs with another disk than the voter set has
	Unreachable  State = "unreachable"   // an unfenced broker that, unlike others, does not answer here
	Unknown      State = "unknown"       // nothing shows whether the node runs, as for a controller in a stored log
)

// Faults are the states of a needed node that keep a cluster from being healthy, the most serious first.
// [Unreachable] is not among them, because the cause may be on this machine; see [Node.FailedHandshake].
var Faults = []State{Down, CutOff, Stalled, Fenced, Starting, ShuttingDown, ReplacedDisk, Lagging}

// Phrase returns the state as it reads after "is" or "are".
func (s State) Phrase() string {
	switch s {
	case ShuttingDown:
		return "shutting down"
	case CutOff:
		return "cut off from the quorum leader"
	case Stalled:
		return "stalled (not applying metadata)"
	case ReplacedDisk:
		return "running with a replaced disk"
	case Unreachable:
		return "unreachable from here"
	default:
		return string(s)
	}
}

// The roles of a node.
const (
	BrokerRole     = "broker"
	ControllerRole = "controller"
)

// Node is a voter, a registered broker, or another node that replicates the metadata log.
type Node struct {
	ID      int32    `json:"nodeId"`
	Roles   []string `json:"roles"` // empty for an observer that has not registered
	IsVoter bool     `json:"voter"`
	State   State    `json:"state"`

	// Lag is the number of metadata records by which the node is behind the active controller.
	// It is nil if the active controller does not know, or was not queried.
	Lag *int64 `json:"lag,omitempty"`

	// Address is the advertised HOST:PORT that has failed, in the state [Unreachable].
	Address string `json:"address,omitempty"`
	// Evidence has lowercase clauses about what kraftctl saw when it contacted the node.
	Evidence []string `json:"evidence,omitempty"`

	// FailedHandshake is set if the node is unreachable because TLS or authentication fails with client
	// settings that other brokers accept. That is a fault of the node, and not of the network.
	FailedHandshake *facts.Reason `json:"-"`
	// SharesAddress is true if the node is unreachable because another broker advertises Address too.
	SharesAddress bool `json:"-"`
	// Fetches is true if the quorum leader is known to hear from the node.
	Fetches bool `json:"-"`
	// RunsWithoutServing is true for a fenced broker that fetches the metadata log, but has not answered.
	// It may be starting, finishing a shutdown, hanging, or failing to register.
	RunsWithoutServing bool `json:"-"`
	// IsSilent is true if the node accepted a connection, but never responded. It is therefore not stopped.
	IsSilent bool `json:"-"`
	// WasShutDown is true if the metadata records a controlled shutdown of the registered broker process.
	// False proves nothing: Kafka does not record the shutdown of a broker that leads no partitions.
	WasShutDown bool `json:"-"`
	// IsLocallyDown is true if a node with this ID is on this machine, and none of its listeners is
	// open. The state can still be [Up], if another node uses the same ID.
	IsLocallyDown bool `json:"-"`
	// IsNeeded is false if neither the quorum nor a partition depends on the node. That applies to
	// an observer, and to a broker that was stopped after all of its replicas were moved.
	IsNeeded bool `json:"-"`
}

// IsBroker reports whether the node is a registered broker.
func (n Node) IsBroker() bool { return slices.Contains(n.Roles, BrokerRole) }

// HasStopped reports whether the node is down, or is fenced and shows no sign of running. It may hang
// instead; see IsSilent.
func (n Node) HasStopped() bool { return n.State == Down || n.State == Fenced && !n.Fetches }

// HasProblem reports whether the node keeps the cluster from being healthy.
func (n Node) HasProblem() bool { return n.IsNeeded && slices.Contains(Faults, n.State) }

// Table has the state of each node.
type Table struct {
	Nodes []Node // sorted by ID

	// NoContact is nil unless no broker has answered at its advertised address. The states then rest
	// on the metadata alone.
	NoContact *NoContact

	// SilentListeners are the listeners on which no broker accepts connections from this machine,
	// although the brokers answer on another listener. They may be meant for another network.
	SilentListeners []SilentListener
	// AnsweringListeners are the sorted names of the listeners on which the brokers have answered.
	AnsweringListeners []string

	// IsInTransition is true if the state of a broker may be different after [facts.SettlingTime].
	// For example, a broker that has just crashed is unreachable before it is down.
	IsInTransition bool
}

// NoContact describes a cluster in which no broker has answered at its advertised address.
type NoContact struct {
	// These fields describe the failure of one of the brokers.
	NodeID  int32
	Address string
	Failure facts.Reason

	// IsForwarded is true if the connection went through a port-forward, which no advertised address
	// or firewall affects.
	IsForwarded bool
}

// Skipped returns the entry for the list of what was not checked.
func (n *NoContact) Skipped() finding.Skipped {
	skipped := finding.Skipped{What: "the brokers at their advertised addresses", Because: n.Failure.Message}
	hasWrongSettings := n.Failure.Cause == facts.LoginRefused || n.Failure.Cause == facts.ClientSettings
	switch {
	case (hasWrongSettings || n.IsForwarded) && n.Failure.Hint != "":
		skipped.Fix = finding.Advice(text.Sentence(n.Failure.Hint))
	case n.IsForwarded:
		skipped.Fix = finding.Fixf("Check the pod of broker %d.", n.NodeID)
	default:
		skipped.Because = "no broker answers at its advertised address (" + n.Failure.Message + ")"
		skipped.Fix = finding.Fixf("Check advertised.listeners and any firewall. Broker %d advertises %s.",
			n.NodeID, n.Address).
			Casef("If only clients on another network use these addresses").
			Thenf("Run kraftctl on that network, or map the addresses with --resolve.")
	}
	skipped.Fix = skipped.Fix.Casef("To check only the controllers").Thenf("Use 'kraftctl quorum status'.")
	return skipped
}

// SilentListener names a listener, and has the error of one attempt to connect to it.
type SilentListener struct{ Name, Error string }

// Node returns the node with an ID. Its State is empty if the table does not have it.
func (t Table) Node(id int32) Node {
	index, found := slices.BinarySearchFunc(t.Nodes, id, func(n Node, id int32) int { return cmp.Compare(n.ID, id) })
	if !found {
		return Node{ID: id}
	}
	return t.Nodes[index]
}

// VoterState returns the phrase for the state of a voter that is not caught up; see [quorum.Assess].
func (t Table) VoterState(id int32) string {
	if node := t.Node(id); node.HasProblem() {
		return node.State.Phrase()
	}
	return Lagging.Phrase() // it has caught up since the first query
}
