package model

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// ValidVoterIDs returns the sorted IDs of the node's static voters.
func (n *Node) ValidVoterIDs() []int32 {
	ids := sliceutil.Map(n.ValidVoters, func(v config.Voter) int32 { return v.ID })
	slices.Sort(ids)
	return slices.Compact(ids)
}

// CountIDs returns the number of nodes that have each ID.
func CountIDs(nodes []*Node) map[int32]int {
	count := map[int32]int{}
	for _, n := range nodes {
		if n.HasID {
			count[n.ID]++
		}
	}
	return count
}

// HasAllVoters reports whether nodes include every voter that their first controller lists.
func HasAllVoters(nodes []*Node) bool {
	controllers := sliceutil.Filter(nodes, func(n *Node) bool { return n.Controller && n.HasID })
	if len(controllers) == 0 {
		return false
	}

	first := controllers[0]
	if first.IsUnknown(config.VotersKey) || first.IsUnknown(config.BootstrapKey) {
		return false
	}

	// Bootstrap servers have no IDs, so they can only be counted.
	ids := CountIDs(controllers)
	if len(first.ValidVoters) == 0 {
		return len(ids) >= len(first.ValidBootstrap)
	}
	return !slices.ContainsFunc(first.ValidVoters, func(v config.Voter) bool { return ids[v.ID] == 0 })
}

// MostCommonID returns the most common cluster ID in metas, or "" if none has one. In a
// tie, the ID that reaches the count first wins.
func MostCommonID(metas []*MetaFile) string {
	best := ""
	count := map[string]int{}
	for _, m := range metas {
		if m.NoClusterID {
			continue
		}
		count[m.ClusterID]++
		if best == "" || count[m.ClusterID] > count[best] {
			best = m.ClusterID
		}
	}
	return best
}

// QuorumKey returns the key with which the node finds the quorum.
func QuorumKey(n *Node) string { return n.FirstSetKey(config.VotersKey, config.BootstrapKey) }

// VoterMap returns controller.quorum.voters as a [Trait]. As in Kafka, the last entry for
// an ID wins.
func VoterMap(n *Node) string {
	if len(n.ValidVoters) != len(n.KnownList(config.VotersKey)) { // some entries are invalid
		return ""
	}

	last := map[int32]string{}
	for _, v := range n.ValidVoters {
		last[v.ID] = fmt.Sprintf("%d@%s", v.ID, v.HostPort)
	}
	return AsSet(slices.Collect(maps.Values(last)))
}

// MayRunOn reports whether host may be the node's own machine. That is the case if the
// node's listeners name no host at all, or one that may be the same host.
func (n *Node) MayRunOn(host string) bool {
	ownHosts := n.Hosts()
	mayBeSame := func(own string) bool { return !HostsDiffer(own, host) || n.IsStandIn(own) || n.IsStandIn(host) }
	return len(ownHosts) == 0 || slices.ContainsFunc(ownHosts, mayBeSame)
}

// IsStandIn reports whether a host in the node's settings replaces an unknown variable of its Compose file.
func (n *Node) IsStandIn(host string) bool {
	site := n.Source.Container.Network.Site
	return site != nil && site.Resolve(host).IsStandIn
}

// HostOwners maps each host in the listeners of nodes to its node, or to nil if several
// nodes use it.
func HostOwners(nodes []*Node) map[string]*Node {
	owners := map[string]*Node{}
	for _, n := range nodes {
		for _, host := range n.Hosts() {
			if _, isTaken := owners[host]; isTaken {
				owners[host] = nil
				continue
			}
			owners[host] = n
		}
	}
	return owners
}
