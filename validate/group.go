package validate

import (
	"cmp"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// clustersOf divides nodes into clusters, sorted by the path of their first node. A container
// that exits before Kafka starts belongs to no cluster, and neither does a fragment or an ignored file.
//
// Properties files are split only if they certainly belong to several clusters, because a
// wrong split would hide a disagreement between nodes.
//
// Two Compose files or manifests are usually alternatives, so they are joined only if each
// one has just a part of the same cluster.
func clustersOf(all []*node, opts Options) []*cluster {
	nodes := sliceutil.Reject(all, (*node).isInNoCluster)
	if len(nodes) == 0 {
		return nil
	}

	if opts.ClusterID != "" || opts.OneCluster {
		return []*cluster{{name: commonDir(nodes), nodes: nodes, why: "grouped by --cluster or --cluster-id"}}
	}

	files := sliceutil.Filter(nodes, (*node).isPropertiesFile)
	clusters, ownFiles := splitOffShipped(files)
	fileGroups := separate(ownFiles)
	for _, group := range fileGroups {
		const why = "properties files in the same directory tree"
		clusters = append(clusters, &cluster{nodes: group, separated: fileGroups, why: why})
	}

	containers := sliceutil.Reject(nodes, (*node).isPropertiesFile)
	for _, deployed := range sliceutil.GroupBy(containers, func(n *node) *Deployment { return n.src.Deployment }) {
		groups := separate(deployed)
		for _, group := range groups {
			const why = "all nodes defined in this file"
			clusters = joinDeployment(clusters, &cluster{nodes: group, separated: groups, why: why})
		}
	}

	// Rules use the hosts of other clusters to recognize addresses that were copied from there.
	neighbours := hostOwners(files)
	for _, c := range clusters {
		slices.SortFunc(c.nodes, byPath)
		c.neighbours = neighbours
	}

	nameClusters(clusters)
	slices.SortFunc(clusters, func(a, b *cluster) int { return byPath(a.nodes[0], b.nodes[0]) })
	return clusters
}

// isInNoCluster reports whether the node is not compared with other nodes.
func (n *node) isInNoCluster() bool { return n.isIncomplete() || n.isIgnored }

// nameClusters names each cluster after its deployment file or its directory. If that name
// is ambiguous, it uses the path of the first node.
func nameClusters(clusters []*cluster) {
	uses := map[string]int{}
	for _, c := range clusters {
		c.name = commonDir(c.nodes)
		if deployment := c.deployment(); deployment != nil {
			c.name = deployment.File
		}
		uses[c.name]++
	}

	for _, c := range clusters {
		if uses[c.name] > 1 {
			c.name = c.nodes[0].src.Path
		}
	}
}

// splitOffShipped returns the clusters that consist of the sample files in the config
// directory of a Kafka distribution, and the remaining nodes. It recognizes the files by
// their names, roles and IDs, so unlike [splitOffSamples] it also finds edited ones.
func splitOffShipped(nodes []*node) (samples []*cluster, others []*node) {
	nodeAt := map[string]*node{}
	for _, n := range nodes {
		nodeAt[n.src.Path] = n
	}

	for _, n := range nodes {
		samples = append(samples, shippedClusters(n, nodeAt)...)
	}

	isSample := map[*node]bool{}
	for _, c := range samples {
		for _, n := range c.nodes {
			isSample[n] = true
		}
	}
	return samples, sliceutil.Reject(nodes, func(n *node) bool { return isSample[n] })
}

// shippedClusters returns the sample clusters in the directory of server. It returns nil
// unless server is the sample server.properties, which is a combined node that has the same
// ID as the controller next to it. nodeAt holds all nodes by path.
func shippedClusters(server *node, nodeAt map[string]*node) []*cluster {
	dir, name := path.Split(server.src.Path)
	controller := nodeAt[dir+"controller.properties"]
	broker := nodeAt[dir+"broker.properties"]
	if name != "server.properties" || controller == nil || broker == nil {
		return nil
	}

	hasSampleRoles := server.isCombined() && controller.onlyController() && broker.onlyBroker()
	if !hasSampleRoles || server.id != controller.id {
		return nil
	}

	clusters := []*cluster{
		{nodes: []*node{controller, broker}, why: "Kafka's sample controller and broker configurations"},
	}
	for _, n := range []*node{server, nodeAt[dir+"reconfig-server.properties"]} {
		// A file with several voters has been edited to join a real cluster.
		if n != nil && len(n.voters) < 2 {
			clusters = append(clusters, &cluster{nodes: []*node{n}, why: "one of Kafka's sample configurations"})
		}
	}
	return clusters
}

// joinDeployment adds the nodes of a deployment to the first cluster that they complete, or
// else appends them as a new cluster. It modifies clusters and returns the updated slice.
func joinDeployment(clusters []*cluster, deployed *cluster) []*cluster {
	i := slices.IndexFunc(clusters, func(c *cluster) bool { return completeEachOther(deployed.nodes, c.nodes) })
	if i < 0 {
		return append(clusters, deployed)
	}

	clusters[i] = &cluster{
		nodes: slices.Concat(clusters[i].nodes, deployed.nodes),
		why:   "nodes in separate files that list the same voters",
	}
	return clusters
}

// completeEachOther reports whether the nodes of a deployment and those of an existing
// cluster belong together. They do if both groups are incomplete, have different IDs and
// list the same quorum.
func completeEachOther(deployed, existing []*node) bool {
	// The nodes of a group are all of one kind, so the first node stands for the group.
	if existing[0].isPropertiesFile() || !lacksNodes(deployed) || !lacksNodes(existing) {
		return false
	}

	deployedIDs := countIDs(deployed)
	mayCollide := func(n *node) bool { return !n.hasID || deployedIDs[n.id] > 0 }
	if slices.ContainsFunc(existing, mayCollide) {
		return false
	}

	quorum := quorumOf(deployed[0])
	hasOtherQuorum := func(n *node) bool { return quorumOf(n) != quorum }
	return quorum != "" && !slices.ContainsFunc(slices.Concat(deployed, existing), hasOtherQuorum)
}

// countIDs returns the number of nodes that have each ID.
func countIDs(nodes []*node) map[int32]int {
	count := map[int32]int{}
	for _, n := range nodes {
		if n.hasID {
			count[n.id]++
		}
	}
	return count
}

// quorumOf returns the voters or bootstrap servers of a node as a [trait].
func quorumOf(n *node) string { return cmp.Or(voterMap(n), bootstrapSet(n)) }

// lacksNodes reports whether nodes are an incomplete cluster: a voter is missing, or there
// is no broker.
func lacksNodes(nodes []*node) bool {
	return !hasAllVoters(nodes) || !slices.ContainsFunc(nodes, (*node).servesClients)
}

// hasAllVoters reports whether nodes include every voter that their first controller lists.
func hasAllVoters(nodes []*node) bool {
	controllers := sliceutil.Filter(nodes, func(n *node) bool { return n.controller && n.hasID })
	if len(controllers) == 0 {
		return false
	}

	first := controllers[0]
	if first.isUnknown(votersKey) || first.isUnknown(bootstrapKey) {
		return false
	}

	// Bootstrap servers have no IDs, so they can only be counted.
	ids := countIDs(controllers)
	if len(first.voters) == 0 {
		return len(ids) >= len(first.bootstrap)
	}
	return !slices.ContainsFunc(first.voters, func(v config.Voter) bool { return ids[v.ID] == 0 })
}

// commonDir returns the deepest directory that contains the files of all nodes. There must be
// at least one node.
func commonDir(nodes []*node) string {
	dir := path.Dir(nodes[0].src.Path)
	for _, n := range nodes[1:] {
		dir = commonPath(dir, path.Dir(n.src.Path))
	}
	return dir
}

// commonPath returns the deepest directory that contains the directories a and b.
func commonPath(a, b string) string {
	for !fsx.Within(b, a) {
		parent := path.Dir(a)
		if parent == a {
			break
		}
		a = parent
	}
	return a
}
