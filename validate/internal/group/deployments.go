package group

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file joins the Compose files and manifests that each start a part of one cluster, such as one
// file for each machine.

// joinDeployments returns the clusters that parts form. Each part has the nodes of one file.
//
// Parts that both have all their voters are alternatives, even if their controllers have the same
// names. Every other part stays with those that name one of its controllers, whether or not they agree.
func joinDeployments(parts []*model.Cluster) []*model.Cluster {
	hasAllVoters := func(part *model.Cluster) bool { return model.HasAllVoters(part.Nodes) }
	quorums := sliceutil.Filter(parts, hasAllVoters)

	joined := map[*model.Cluster][]*model.Cluster{} // the parts that use the controllers of each of quorums
	var remaining []*model.Cluster
	for _, part := range sliceutil.Reject(parts, hasAllVoters) {
		if quorum := findQuorum(part, quorums); quorum != nil {
			joined[quorum] = append(joined[quorum], part)
		} else {
			remaining = append(remaining, part)
		}
	}

	sets := connectByController(remaining)
	for _, quorum := range quorums {
		sets = append(sets, append([]*model.Cluster{quorum}, joined[quorum]...))
	}

	var clusters []*model.Cluster
	for _, set := range connectByClusterID(sets) {
		if len(set) == 1 {
			clusters = append(clusters, set[0])
			continue
		}
		for _, group := range splitByDirectory(nodesOf(set)) {
			const why = "nodes in separate files that name the same controller or cluster ID"
			clusters = append(clusters, &model.Cluster{Nodes: group, Why: why})
		}
	}
	return clusters
}

// findQuorum returns the nearest of quorums that has a controller which part names, or nil. It skips
// those of which part is a variant.
func findQuorum(part *model.Cluster, quorums []*model.Cluster) *model.Cluster {
	candidates := sliceutil.Filter(quorums, func(quorum *model.Cluster) bool {
		return shareController(part, quorum) && !isVariantOf(part, quorum)
	})
	if len(candidates) == 0 {
		return nil
	}
	dirs := sliceutil.Map(candidates, func(quorum *model.Cluster) string { return commonDir(quorum.Nodes) })
	return candidates[nearestDir(part.Nodes[0], dirs)]
}

// shareController reports whether two parts list a common address of a controller.
func shareController(a, b *model.Cluster) bool {
	listed := controllersOf(a.Nodes)
	return slices.ContainsFunc(controllersOf(b.Nodes), func(address string) bool {
		return slices.Contains(listed, address)
	})
}

// isVariantOf reports whether part defines one of the other's nodes again, with the same ID and host.
func isVariantOf(part, other *model.Cluster) bool {
	for _, n := range part.Nodes {
		for _, original := range other.Nodes {
			mayShareHost := len(n.Hosts()) == 0 || slices.ContainsFunc(n.Hosts(), original.MayRunOn)
			if !n.HasID || n.ID == original.ID && mayShareHost {
				return true
			}
		}
	}
	return false
}

// connectByController divides parts into the sets that common controllers connect, directly or through
// other parts.
func connectByController(parts []*model.Cluster) [][]*model.Cluster {
	var sets [][]*model.Cluster
	for _, part := range parts {
		isConnected := func(set []*model.Cluster) bool {
			return slices.ContainsFunc(set, func(other *model.Cluster) bool { return shareController(part, other) })
		}
		merged := append(slices.Concat(sliceutil.Filter(sets, isConnected)...), part)
		sets = append(sliceutil.Reject(sets, isConnected), merged)
	}
	return sets
}

// connectByClusterID merges the sets that have the same cluster ID, which finds a file that lists the
// controllers of another environment. Cluster IDs are often copied from documentation, so it merges only
// sets whose node IDs differ, and in which no file is a complete cluster.
func connectByClusterID(sets [][]*model.Cluster) [][]*model.Cluster {
	idOf := func(set []*model.Cluster) string {
		hasCompletePart := slices.ContainsFunc(set, func(part *model.Cluster) bool { return !lacksNodes(part.Nodes) })
		ids := sliceutil.SortedSet(sliceutil.Map(nodesOf(set), givenClusterID))
		if hasCompletePart || len(ids) > 1 {
			return ""
		}
		return ids[0]
	}

	var connected [][]*model.Cluster
	for _, candidates := range sliceutil.GroupBy(sets, idOf) {
		merged := slices.Concat(candidates...)
		nodes := nodesOf(merged)
		if idOf(candidates[0]) != "" && len(model.CountIDs(nodes)) == len(nodes) {
			connected = append(connected, merged)
		} else {
			connected = append(connected, candidates...)
		}
	}
	return connected
}

// givenClusterID returns the cluster ID on the node's disks or in its manifest, or "". An image's
// default does not count.
func givenClusterID(n *model.Node) string {
	if n.Source.Container.HasDefaultClusterID {
		return clusterIDOf([]*model.Node{n})
	}
	return model.MostCommonID(n.Metas)
}

// nodesOf returns the nodes of all parts.
func nodesOf(parts []*model.Cluster) []*model.Node {
	var nodes []*model.Node
	for _, part := range parts {
		nodes = append(nodes, part.Nodes...)
	}
	return nodes
}
