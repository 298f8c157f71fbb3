package validate

import (
	"cmp"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// clustersOf divides nodes into clusters, sorted by the path of their first node.
//
// Properties files form one cluster unless there are certainly several, so that a
// disagreement between nodes is not hidden. Two Compose files or manifests are usually
// alternatives, so they are joined only if they complete each other.
func clustersOf(nodes []*node, opts Options) []*cluster {
	nodes = sliceutil.Filter(nodes, func(n *node) bool { return !n.src.Container.ExitsBeforeKafka })
	if len(nodes) == 0 {
		return nil
	}

	if opts.ClusterID != "" || opts.OneCluster {
		return []*cluster{{name: commonDir(nodes), nodes: nodes, why: "grouped by --cluster or --cluster-id"}}
	}

	files := sliceutil.Filter(nodes, (*node).isPropertiesFile)
	clusters, rest := splitOffShipped(files)
	for _, group := range separate(rest) {
		clusters = append(clusters, &cluster{nodes: group, why: "properties files in the same directory tree"})
	}

	containers := sliceutil.Reject(nodes, (*node).isPropertiesFile)
	for _, deployed := range sliceutil.GroupBy(containers, func(n *node) *Deployment { return n.src.Deployment }) {
		for _, group := range separate(deployed) {
			clusters = joinDeployment(clusters, group)
		}
	}

	neighbours := hostOwners(files)
	for _, c := range clusters {
		slices.SortFunc(c.nodes, byPath)
		c.neighbours = neighbours
	}

	nameClusters(clusters)
	slices.SortFunc(clusters, func(a, b *cluster) int { return byPath(a.nodes[0], b.nodes[0]) })
	return clusters
}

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

// splitOffShipped separates the sample files of the Kafka distribution from the rest. One
// directory has a controller, a broker that uses it, and a combined server.properties that
// has the same ID as the controller.
func splitOffShipped(nodes []*node) (samples []*cluster, rest []*node) {
	nodeAt := map[string]*node{}
	for _, n := range nodes {
		nodeAt[n.src.Path] = n
	}

	isSample := map[*node]bool{}
	addCluster := func(why string, members ...*node) {
		for _, n := range members {
			isSample[n] = true
		}
		samples = append(samples, &cluster{nodes: members, why: why})
	}

	for _, n := range nodes {
		dir, name := path.Split(n.src.Path)
		controller := nodeAt[dir+"controller.properties"]
		broker := nodeAt[dir+"broker.properties"]
		if name != "server.properties" || controller == nil || broker == nil {
			continue
		}
		hasSampleRoles := n.broker && n.controller && controller.onlyController() && broker.onlyBroker()
		if !hasSampleRoles || n.id != controller.id {
			continue
		}

		addCluster("Kafka's sample controller and broker configurations", controller, broker)
		for _, combined := range []*node{n, nodeAt[dir+"reconfig-server.properties"]} {
			// A file with several voters has been edited to join a real cluster.
			if combined != nil && len(combined.voters) < 2 {
				addCluster("one of Kafka's sample configurations", combined)
			}
		}
	}
	return samples, sliceutil.Reject(nodes, func(n *node) bool { return isSample[n] })
}

// joinDeployment adds the nodes of a deployment to the cluster that they complete, or else
// as a new cluster.
func joinDeployment(clusters []*cluster, nodes []*node) []*cluster {
	i := slices.IndexFunc(clusters, func(c *cluster) bool { return completes(nodes, c.nodes) })
	if i < 0 {
		return append(clusters, &cluster{nodes: nodes, why: "all nodes defined in this file"})
	}

	clusters[i] = &cluster{
		nodes: slices.Concat(clusters[i].nodes, nodes),
		why:   "nodes in separate files that list the same voters",
	}
	return clusters
}

// completes reports whether two groups of deployed nodes form one cluster: they list the
// same quorum, have different IDs, and each lacks a voter or a broker.
func completes(a, b []*node) bool {
	isIsolated := func(n *node) bool { return n.src.Deployment != nil && n.src.Deployment.Isolated }
	if isIsolated(a[0]) || isIsolated(b[0]) || b[0].isPropertiesFile() {
		return false
	}

	ids := countIDs(a)
	mayCollide := func(n *node) bool { return !n.hasID || ids[n.id] > 0 }
	if !lacksNodes(a) || !lacksNodes(b) || slices.ContainsFunc(b, mayCollide) {
		return false
	}

	quorum := quorumOf(a[0])
	hasOtherQuorum := func(n *node) bool { return quorumOf(n) != quorum }
	return quorum != "" && !slices.ContainsFunc(slices.Concat(a, b), hasOtherQuorum)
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

// commonDir returns the deepest directory that contains all nodes, which must not be empty.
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
