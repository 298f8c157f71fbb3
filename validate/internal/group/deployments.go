package group

import (
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file joins the Compose files and manifests that each start a part of one cluster, such as one
// file for each machine. A part is a [model.Cluster] with the nodes of one file.

// joinDeployments returns the clusters that parts form. Parts that name the same controller or cluster
// ID stay together whether or not they agree, unless they form several complete clusters.
func joinDeployments(parts []*model.Cluster) []*model.Cluster {
	var clusters []*model.Cluster
	for _, related := range connectParts(parts) {
		// An overlay repeats the nodes of its bases, so it must not be joined with them or their peers.
		overlays := sliceutil.Filter(related, isOverlay)
		related = sliceutil.Reject(related, isOverlay)
		for _, overlay := range overlays {
			markPeersOfOverlay(overlay, related)
		}
		clusters = append(clusters, overlays...)
		if len(related) == 0 {
			continue
		}

		for _, set := range divideParts(related) {
			if len(set) == 1 {
				clusters = append(clusters, set[0])
				continue
			}

			groups := splitByQuorum(nodesOf(set))
			for _, group := range groups {
				const why = "nodes in separate files that name the same controller or cluster ID"
				clusters = append(clusters, &model.Cluster{Nodes: group, Separated: groups, Why: why})
			}
		}
	}
	return clusters
}

func isOverlay(part *model.Cluster) bool { return len(part.Deployment().Bases) > 0 }

// markPeersOfOverlay sets [model.Node.HasUncomparedPeer] if other files may start the rest of an
// overlay's cluster, as with one Compose file for each machine.
func markPeersOfOverlay(overlay *model.Cluster, related []*model.Cluster) {
	hasPeers := slices.ContainsFunc(related, func(part *model.Cluster) bool {
		isBase := slices.Contains(overlay.Deployment().Bases, filepath.Clean(part.Deployment().File))
		return !isBase && (lacksNodes(part.Nodes) || lacksNodes(overlay.Nodes))
	})
	for _, n := range overlay.Nodes {
		n.HasUncomparedPeer = n.HasUncomparedPeer || hasPeers
	}
}

// linksOf returns the names through which a part is related to others: the hosts of its controllers,
// and its cluster ID. The ID relates a file that lists the controllers of another environment. It is
// often copied from documentation, so it does not count for a file that is a complete cluster.
func linksOf(part *model.Cluster) []string {
	var links []string
	for _, n := range part.Nodes {
		n.ForEachQuorumAddress(func(_ string, address config.HostPort) {
			link := address.Host
			if !model.IsNamed(address.Host) {
				link = address.String()
			}
			links = append(links, "controller "+n.Source.Container.Workload.Namespace+"/"+link)
		})
	}

	if id := givenClusterID(part.Nodes[0]); id != "" && len(links) > 0 && lacksNodes(part.Nodes) {
		links = append(links, "cluster "+id)
	}
	return sliceutil.SortedSet(links)
}

// connectParts returns the sets of parts that common links connect, directly or through other parts.
func connectParts(parts []*model.Cluster) [][]*model.Cluster {
	partsByLink := map[string][]*model.Cluster{}
	for _, part := range parts {
		for _, link := range linksOf(part) {
			partsByLink[link] = append(partsByLink[link], part)
		}
	}

	var sets [][]*model.Cluster
	isPlaced := map[*model.Cluster]bool{}
	for _, part := range parts {
		var set []*model.Cluster
		for queue := []*model.Cluster{part}; len(queue) > 0; queue = queue[1:] {
			next := queue[0]
			if isPlaced[next] {
				continue
			}
			isPlaced[next] = true
			set = append(set, next)
			for _, link := range linksOf(next) {
				queue = append(queue, partsByLink[link]...)
				delete(partsByLink, link)
			}
		}
		if len(set) > 0 {
			sets = append(sets, set)
		}
	}
	return sets
}

// divideParts divides related parts into the sets that run together.
func divideParts(parts []*model.Cluster) [][]*model.Cluster {
	clusterOf := map[*model.Node]int{}
	for i, group := range splitIntoWholeClusters(nodesOf(parts)) {
		for _, n := range group {
			clusterOf[n] = i
		}
	}

	var sets [][]*model.Cluster
	for _, set := range sliceutil.GroupBy(parts, func(part *model.Cluster) int { return clusterOf[part.Nodes[0]] }) {
		sets = append(sets, attachToQuorums(set)...)
	}
	return sets
}

// attachToQuorums returns a set for each part that has all its voters. Such parts are alternatives, even
// if their controllers have the same names. Each other part joins the nearest of them. It remains alone
// if several are equally near, or if it is itself an alternative.
func attachToQuorums(parts []*model.Cluster) [][]*model.Cluster {
	hasAllVoters := func(part *model.Cluster) bool { return model.HasAllVoters(part.Nodes) }
	quorums := sliceutil.Filter(parts, hasAllVoters)
	if len(quorums) == 0 {
		return [][]*model.Cluster{parts}
	}

	sets := sliceutil.Map(quorums, func(quorum *model.Cluster) []*model.Cluster { return []*model.Cluster{quorum} })
	dirs := sliceutil.Map(quorums, func(quorum *model.Cluster) string { return commonDir(quorum.Nodes) })
	for _, part := range sliceutil.Reject(parts, hasAllVoters) {
		nearest := nearestDirs(part.Nodes[0], dirs)
		if i := nearest[0]; len(nearest) == 1 && !isAlternativeTo(part, quorums[i]) {
			sets[i] = append(sets[i], part)
		} else {
			sets = append(sets, []*model.Cluster{part})
		}
	}
	return sets
}

// isAlternativeTo reports whether part defines one of the other's nodes again, with the same ID and host.
func isAlternativeTo(part, other *model.Cluster) bool {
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
