// This file decides who the voters are, and whether all of them were passed.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// KnownVoters returns the IDs that any node lists as voters, with repetitions.
func KnownVoters(p *check.Pass) []int32 {
	var ids []int32
	for _, n := range p.AllNodes {
		ids = append(ids, n.KnownVoterIDs()...)
	}
	return ids
}

// ObserversOf returns the controllers of a dynamic quorum that have a metadata log, and that no node
// lists as voters.
func ObserversOf(p *check.Pass) []*check.Node {
	voters := KnownVoters(p)
	return sliceutil.Filter(p.Controllers(), func(n *check.Node) bool {
		hasCompleteLog := n.HasDynamicQuorum() && !HasIncompleteLog(n)
		return hasCompleteLog && !slices.Contains(voters, n.NodeID)
	})
}

// ElectsItself reports whether a node is the only voter, and Kafka will find that voter at startup.
func ElectsItself(n *check.Node) bool {
	return n.IsOnlyVoter() && len(n.EffectiveVoterIDs()) > 0
}

// IsDynamicController reports whether the node is a controller without controller.quorum.voters.
func IsDynamicController(n *check.Node) bool {
	return n.IsController() && len(n.Voters) == 0
}

// HasPeers reports whether another controller may lead the node's quorum. The disk alone cannot
// rule that out, because it may come from a cluster with a single node.
func HasPeers(p *check.Pass, n *check.Node) bool {
	return !n.IsOnlyVoter() || len(n.ControllerAddresses()) > 1 || p.Cluster.LiveMetadata.Known()
}

// MayHaveUnseenController reports whether any node refers to a controller that was not passed.
func MayHaveUnseenController(p *check.Pass) bool {
	controllers := p.Controllers()
	ids := SortedNodeIDs(controllers)
	isUnseen := func(id int32) bool { return !slices.Contains(ids, id) }
	listsUnseen := func(n *check.Node) bool { return ListsOtherController(p.AllNodes, n) }
	return slices.ContainsFunc(KnownVoters(p), isUnseen) || slices.ContainsFunc(controllers, listsUnseen)
}

// ListsOtherController reports whether the configuration of n has the address of a controller that
// is not among nodes.
func ListsOtherController(nodes []*check.Node, n *check.Node) bool {
	isElsewhere := func(address config.Voter) bool {
		return !slices.ContainsFunc(nodes, func(other *check.Node) bool { return other.MayListenAt(address) })
	}

	// Controllers usually share a port, so one node matches every address that has a host name.
	addresses := n.ControllerAddresses()
	hasMoreAddresses := len(addresses) > len(sliceutil.Filter(nodes, (*check.Node).IsController))
	return !n.IsOnlyVoter() && (hasMoreAddresses || slices.ContainsFunc(addresses, isElsewhere))
}
