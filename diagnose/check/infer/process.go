// This file decides whether a node has a process, and how far that process has come. From the
// weakest claim to the strongest: [ShowsProcess], [HasCompletedStart] and [facts.Node.Ready].
// [facts.Node.IsAlreadyUp] instead tells whether the simulation starts the node.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
)

// ShowsProcess reports whether anything shows that a node's process is running.
func ShowsProcess(n *facts.Node) bool {
	responds := n.Ready || n.BrokerResponds || n.Readiness.Value.ControllerResponds
	return responds || n.Running || n.HasProcess || n.IsLocked
}

// HasCompletedStart reports whether a broker is known to have completed its start. Kafka answers on a broker
// listener only after the first unfencing, and keeps answering if it later loses the quorum.
func HasCompletedStart(n *facts.Node) bool { return n.Ready || n.BrokerResponds }

// IsWaiting reports whether a broker has a process that is known not to have completed its start.
func IsWaiting(n *facts.Node) bool {
	readiness := n.Readiness.Value
	isClosed := func(c quorum.Check) bool {
		// A process that hangs after its start accepts connections, and answers on no listener.
		mayHang := c.IsSilent && !readiness.ControllerResponds
		return c.Role == "broker" && c.State == quorum.NotReady && !mayHang
	}
	return ShowsProcess(n) && !HasCompletedStart(n) && slices.ContainsFunc(readiness.UnreadyRoles, isClosed)
}

// IsKnownStopped reports whether a node was queried, and has neither a process nor an open port.
func IsKnownStopped(n *facts.Node) bool { return n.IsDown() && !n.Ready && !n.HasProcess }

// IsStoppedHere reports whether a node that was passed is known to have no process.
func IsStoppedHere(p *check.Pass, n *check.Node) bool {
	return IsKnownStopped(n.Facts) && !NodeStates(p).Node(n.NodeID).RunsWithoutServing
}
