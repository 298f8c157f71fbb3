package validate

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// splitByQuorum divides nodes into clusters if there are certainly several. A group of nodes
// is a cluster of its own if it includes all the controllers that it lists, or if its disks
// have their own cluster ID. Every other node joins the cluster whose files are nearest.
func splitByQuorum(nodes []*node) [][]*node {
	if len(nodes) == 0 {
		return nil
	}

	groups := groupByQuorum(nodes)
	isFormatted := func(group []*node) bool { return clusterIDOf(group) != "" }
	hasSeveralIDs := len(sliceutil.Filter(groups, isFormatted)) > 1

	var complete [][]*node
	var unassigned []*node
	for _, group := range groups {
		hasOwnClusterID := hasSeveralIDs && isFormatted(group)
		if hasAllVoters(group) || hasOwnClusterID {
			complete = append(complete, group)
		} else {
			unassigned = append(unassigned, group...)
		}
	}

	// A single-node cluster must not absorb nodes that do not refer to it.
	if len(complete) == 1 && len(unassigned) > 0 && complete[0][0].isStandalone(unassigned) {
		return append(complete, unassigned)
	}

	if len(complete) < 2 {
		return [][]*node{nodes}
	}
	return assignToNearest(complete, unassigned)
}

// assignToNearest adds each unassigned node to the group with the nearest directory. It
// modifies and returns groups.
func assignToNearest(groups [][]*node, unassigned []*node) [][]*node {
	dirs := sliceutil.Map(groups, commonDir)

	// A node whose ID is a duplicate in its group, but free in a nearer group, belongs to
	// the nearer group. Its file was copied without updating the controllers.
	for i, group := range groups {
		ids := countIDs(group)
		isMisplaced := func(n *node) bool {
			if ids[n.id] < 2 {
				return false
			}
			nearest := nearestDir(n, dirs)
			return nearest != i && countIDs(groups[nearest])[n.id] == 0
		}
		unassigned = append(unassigned, sliceutil.Filter(group, isMisplaced)...)
		groups[i] = sliceutil.Reject(group, isMisplaced)
	}

	for _, n := range unassigned {
		nearest := nearestDir(n, dirs)
		groups[nearest] = append(groups[nearest], n)
	}
	return groups
}

// nearestDir returns the index of the first directory that shares the longest path with n.
func nearestDir(n *node, dirs []string) int {
	sharedLengths := sliceutil.Map(dirs, func(dir string) int {
		shared := commonPath(path.Dir(n.src.Path), dir)
		return len(strings.TrimPrefix(shared, ".")) // "." means that nothing is shared
	})
	return slices.Index(sharedLengths, slices.Max(sharedLengths))
}

// groupByQuorum groups nodes that list the same controllers, or whose disks have the same
// cluster ID.
func groupByQuorum(nodes []*node) [][]*node {
	// A node without known controllers is keyed by its path, so it forms its own group.
	identical := sliceutil.GroupBy(nodes, func(n *node) string {
		return cmp.Or(strings.Join(n.knownControllers(), ","), n.src.Path)
	})

	// The most common lists are probably correct, so the others are compared with them.
	slices.SortStableFunc(identical, func(a, b []*node) int { return len(b) - len(a) })
	groups := mergeOverlapping(identical)

	var merged [][]*node
	clusterKey := func(group []*node) string { return cmp.Or(clusterIDOf(group), group[0].src.Path) }
	for _, sameCluster := range sliceutil.GroupBy(groups, clusterKey) {
		merged = append(merged, slices.Concat(sameCluster...))
	}
	return merged
}

// mergeOverlapping merges each candidate into the earlier group with which it shares most
// controller addresses. More than half must match, because a single common address may be
// left over from copying a file.
func mergeOverlapping(candidates [][]*node) [][]*node {
	var groups [][]*node
	var quorumSizes []int          // the number of addresses of each group
	groupsOf := map[string][]int{} // the indexes of the groups that list an address
	for _, candidate := range candidates {
		addresses := candidate[0].knownControllers()
		shared := map[int]int{} // the number of common addresses, by group index
		for _, address := range addresses {
			for _, i := range groupsOf[address] {
				shared[i]++
			}
		}

		best := 0      // the index of the best group so far
		bestCount := 0 // the number of addresses that it shares; 0 if no group qualifies
		for i := range groups {
			sharesMajority := 2*shared[i] > min(len(addresses), quorumSizes[i])
			if sharesMajority && shared[i] > bestCount {
				best = i
				bestCount = shared[i]
			}
		}
		if bestCount > 0 {
			groups[best] = append(groups[best], candidate...)
			continue
		}

		for _, address := range addresses {
			groupsOf[address] = append(groupsOf[address], len(groups))
		}
		groups = append(groups, candidate)
		quorumSizes = append(quorumSizes, len(addresses))
	}
	return groups
}

// clusterIDOf returns the most common cluster ID on the disks of nodes, or "". IDs that
// are passed to containers do not count, because they are often copied from documentation.
func clusterIDOf(nodes []*node) string {
	var metas []*metaFile
	for _, n := range nodes {
		metas = append(metas, sliceutil.Filter(n.metas, func(m *metaFile) bool { return m.ClusterIDPlace == nil })...)
	}
	return mostCommonID(metas)
}

// mostCommonID returns the most common cluster ID in metas, or "" if none has one. In a
// tie, the ID that reaches the count first wins.
func mostCommonID(metas []*metaFile) string {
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
