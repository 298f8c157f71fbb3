package check

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// HasDynamicQuorum reports whether the node takes the voters from its metadata log. From
// Kafka 3.9 on, the log takes precedence over controller.quorum.voters (KIP-853).
func (n *Node) HasDynamicQuorum() bool {
	return len(n.Log.State.Voters) > 0 && n.Version >= release.V3_9
}

// EffectiveVoterIDs returns the voters according to the node, in ascending order.
func (n *Node) EffectiveVoterIDs() []int32 {
	if n.HasDynamicQuorum() {
		return slices.Sorted(maps.Keys(n.Log.State.Voters))
	}
	return n.VoterIDs()
}

// KnownVoterIDs is like [Node.EffectiveVoterIDs], but falls back on the quorum-state file if the node
// has lost its voters. In a dynamic quorum, that file names only the last leader.
func (n *Node) KnownVoterIDs() []int32 {
	if voters := n.EffectiveVoterIDs(); len(voters) > 0 {
		return voters
	}
	if state := n.Log.QuorumState; state != nil && len(state.Voters) == 0 && state.LeaderID >= 0 {
		return []int32{state.LeaderID}
	}
	return n.Facts.RecordedVoters()
}

// IsOnlyVoter reports whether the node's files show no other voter, in a static or a dynamic quorum.
// A dynamic quorum keeps its voters in the metadata log, so without that log the bootstrap servers decide.
//
// Without facts about the disks, use [config.Node.IsOnlyController]. If no metadata log survives,
// quorumOfController in package recovery infers the voters from the configurations. The linter
// counts the voters in its own model.
func (n *Node) IsOnlyVoter() bool {
	isOther := func(id int32) bool { return id != n.NodeID }
	if !n.IsController() || slices.ContainsFunc(n.KnownVoterIDs(), isOther) {
		return false
	}
	knowsAllVoters := len(n.EffectiveVoterIDs()) > 0 || len(n.Facts.RecordedVoters()) > 0
	return knowsAllVoters || n.IsOnlyController()
}

// IsVoterFor reports whether n will run as a controller that other counts as a voter.
func (n *Node) IsVoterFor(other *Node) bool {
	if !n.IsController() || n.Exits() || !slices.Contains(other.EffectiveVoterIDs(), n.NodeID) {
		return false
	}
	return !other.HasDynamicQuorum() || n.HasDirectoryOf(other.Log.State.Voters[n.NodeID])
}

// IsVoter reports whether the node will run and counts itself as a voter.
func (n *Node) IsVoter() bool {
	return n.IsVoterFor(n)
}

// HasDirectoryOf reports whether the node has the disk with which a voter was recorded.
// A directory that is not formatted yet counts as a match.
func (n *Node) HasDirectoryOf(voter *image.Voter) bool {
	if n.LacksDirectoryID() {
		return false
	}
	id := n.MetadataDirectory().Meta.Value.DirectoryID
	return id == nil || *id == voter.Directory
}

// RecordedAddress returns the address of a voter in the node's metadata log. Until a leader
// is elected, the voters of a dynamic quorum contact each other only at these addresses
// (seen on 4.3.1).
func (n *Node) RecordedAddress(id int32) (config.Voter, bool) {
	voter := n.Log.State.Voters[id]
	if voter == nil {
		return config.Voter{}, false
	}
	for _, endpoint := range voter.Endpoints {
		if strings.EqualFold(endpoint.Name, n.ControllerListenerName()) {
			address := config.HostPort{Host: endpoint.Host, Port: int(endpoint.Port)}
			return config.Voter{ID: id, HostPort: address}, true
		}
	}
	return config.Voter{}, false
}

// MayListenAt reports whether the node is a controller that an address may lead to.
func (n *Node) MayListenAt(address config.Voter) bool {
	isForOtherNode := address.ID != config.AnyVoterID && address.ID != n.NodeID
	if !n.IsController() || isForOtherNode {
		return false
	}
	endpoints := slices.Concat(n.Listeners, n.AdvertisedControllerListeners)
	return slices.ContainsFunc(endpoints, func(endpoint config.Endpoint) bool {
		return endpoint.Port == address.Port &&
			n.IsControllerListener(endpoint.Name) &&
			!areDifferentHosts(endpoint.Host, address.Host)
	})
}

// areDifferentHosts reports whether two hosts are certainly different. That is known only
// if both are IP addresses.
func areDifferentHosts(a, b string) bool {
	first, firstErr := netip.ParseAddr(a)
	second, secondErr := netip.ParseAddr(b)
	if firstErr != nil || secondErr != nil {
		return false
	}
	return first != second && !first.IsUnspecified() && !second.IsUnspecified()
}

// LacksDirectoryID reports whether Kafka will generate a random ID for the node's formatted
// metadata log directory (KafkaRaftServer.initializeLogDirs).
func (n *Node) LacksDirectoryID() bool {
	meta := n.MetadataDirectory().Meta.Value
	return meta.NodeID != nil && meta.DirectoryID == nil
}
