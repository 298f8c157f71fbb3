// This file looks up the nodes that were passed, and what they know about the cluster.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// SortedNodeIDs returns the IDs of nodes in ascending order.
func SortedNodeIDs(nodes []*check.Node) []int32 {
	return slices.Sorted(slices.Values(sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID })))
}

// MostUpToDate returns the node with the best metadata log among those that satisfy
// include, or nil.
func MostUpToDate(nodes []*check.Node, include func(*check.Node) bool) *check.Node {
	included := sliceutil.Filter(nodes, include)
	index := facts.NewestLog(sliceutil.Map(included, func(n *check.Node) *facts.MetadataLog { return n.Log }))
	if index < 0 {
		return nil
	}
	return included[index]
}

// LeaderStatus returns the leader's view of the quorum, or nil. It prefers the one from before the
// disks were read, because a node that is starting may have caught up since.
func LeaderStatus(p *check.Pass, n *check.Node) *quorum.Status {
	if query := p.Cluster.LeaderQuery(); query != nil {
		return query.Status.Value
	}
	if n.Facts.LeaderComparison.Known() {
		return &n.Facts.LeaderComparison.Value.Leader
	}
	return nil
}

// MetadataVersion returns the highest level of metadata.version in the known metadata, or 0 if
// there is none. Unlike p.Version, it is never an assumption.
func MetadataVersion(p *check.Pass) int16 {
	var level int16
	if live := p.Cluster.LiveMetadata; live.Known() {
		level = live.Value.Features[image.MetadataVersionFeature]
	}
	for _, n := range check.Configured(p.AllNodes) {
		level = max(level, n.Log.State.Features[image.MetadataVersionFeature])
	}
	return level
}
