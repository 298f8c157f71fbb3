package validate

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// clustersOf sorts nodes into clusters. Properties files are of one cluster unless it is certain that there are several, so
// that a disagreement between nodes does not hide. A Compose file or a manifest is a deployment of its own: two of them are
// alternatives more often than not, and are joined only when each lacks what the other has.
func clustersOf(nodes []*node, opts Options) []*cluster {
	nodes = only(nodes, func(n *node) bool { return !n.src.Container.Hopeless })
	if len(nodes) == 0 {
		return nil
	}
	if opts.ClusterID != "" || opts.OneCluster {
		return []*cluster{{name: commonDir(nodes), nodes: nodes, why: "grouped by --cluster or --cluster-id"}}
	}
	deployment := func(n *node) *Deployment { return n.src.Deployment }
	files := only(nodes, func(n *node) bool { return deployment(n) == nil })
	clusters, rest := shippedConfigs(files)
	for _, g := range separate(rest) {
		clusters = append(clusters, &cluster{nodes: g, why: "properties files in the same directory tree"})
	}
	for _, d := range groupBy(only(nodes, func(n *node) bool { return deployment(n) != nil }), deployment) {
		for _, g := range separate(d) {
			clusters = join(clusters, g)
		}
	}
	neighbours, taken := hostOwners(files), map[string]int{}
	for _, c := range clusters { // each gets the name of the directory or the file that distinguishes it from the others
		slices.SortFunc(c.nodes, byPath)
		c.name, c.neighbours = commonDir(c.nodes), neighbours
		if d := c.deployment(); d != nil {
			c.name = d.File
		}
		taken[c.name]++
	}
	for _, c := range only(clusters, func(c *cluster) bool { return taken[c.name] > 1 }) {
		c.name = c.nodes[0].src.Path
	}
	slices.SortFunc(clusters, func(a, b *cluster) int { return byPath(a.nodes[0], b.nodes[0]) })
	return clusters
}

// deployment returns the one that starts all nodes; nil when there is none.
func (c *cluster) deployment() *Deployment {
	d := c.nodes[0].src.Deployment
	if slices.ContainsFunc(c.nodes, func(n *node) bool { return n.src.Deployment != d }) {
		return nil
	}
	return d
}

// shippedConfigs takes the files apart that Kafka comes with: in one directory it has a controller, a broker that looks for
// it, and server.properties, which is both in one and has the ID of the first.
func shippedConfigs(nodes []*node) (apart []*cluster, rest []*node) {
	at := map[string]*node{}
	for _, n := range nodes {
		at[n.src.Path] = n
	}
	taken := map[*node]bool{}
	for _, n := range nodes {
		dir, name := path.Split(n.src.Path)
		controller, broker := at[dir+"controller.properties"], at[dir+"broker.properties"]
		if name != "server.properties" || controller == nil || broker == nil || !n.broker || !n.controller ||
			!controller.onlyController() || !broker.onlyBroker() || n.id != controller.id {
			continue
		}
		take := func(why string, nodes ...*node) {
			for _, n := range nodes {
				taken[n] = true
			}
			apart = append(apart, &cluster{nodes: nodes, why: why})
		}
		take("Kafka's sample controller and broker configurations", controller, broker)
		for _, alone := range []*node{n, at[dir+"reconfig-server.properties"]} {
			if alone != nil && len(alone.voters) < 2 { // with more voters it was made one of a cluster
				take("one of Kafka's sample configurations", alone)
			}
		}
	}
	return apart, only(nodes, func(n *node) bool { return !taken[n] })
}

// split sorts nodes that belong together into clusters where it is certain that there are several: groups that name other controllers, and of
// which each has all the controllers it names, or disks of another cluster. Everything else joins the one whose files are nearest.
func split(nodes []*node) [][]*node {
	if len(nodes) == 0 {
		return nil
	}
	var whole [][]*node
	var rest []*node
	groups := byQuorum(nodes)
	disks := only(groups, func(g []*node) bool { return clusterIDOf(g) != "" })
	for _, g := range groups {
		if lacksNoController(g) || len(disks) > 1 && clusterIDOf(g) != "" {
			whole = append(whole, g)
		} else {
			rest = append(rest, g...)
		}
	}
	if len(whole) == 1 && len(rest) > 0 && whole[0][0].alone(rest) {
		return append(whole, rest)
	}
	if len(whole) < 2 {
		return [][]*node{nodes}
	}
	dirs := make([]string, len(whole))
	for i, g := range whole {
		dirs[i] = commonDir(g)
	}
	nearest := func(n *node) int {
		near := func(dir string) int { return len(strings.TrimPrefix(commonPath(path.Dir(n.src.Path), dir), ".")) }
		return slices.Index(dirs, slices.MaxFunc(dirs, func(a, b string) int { return near(a) - near(b) }))
	}
	for i, g := range whole {
		ids := countIDs(g)
		whole[i] = only(g, func(n *node) bool {
			stray := ids[n.id] > 1 && nearest(n) != i && countIDs(whole[nearest(n)])[n.id] == 0
			if stray { // it was copied from there, with the controllers
				rest = append(rest, n)
			}
			return !stray
		})
	}
	for _, n := range rest {
		whole[nearest(n)] = append(whole[nearest(n)], n)
	}
	return whole
}

func countIDs(nodes []*node) map[int32]int {
	count := map[int32]int{}
	for _, n := range nodes {
		if n.hasID {
			count[n.id]++
		}
	}
	return count
}

// join adds nodes of a deployment to the cluster that they complete, or else as one of their own. Two complete each other when they name the
// same voters, give no ID twice, and each lacks a voter or has no broker.
func join(clusters []*cluster, nodes []*node) []*cluster {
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

func completes(a, b []*node) bool {
	isIsolated := func(n *node) bool { return n.src.Deployment != nil && n.src.Deployment.Isolated }
	if isIsolated(a[0]) || isIsolated(b[0]) {
		return false
	}

	ids := countIDs(a)
	if b[0].src.Deployment == nil || !lacksNodes(a) || !lacksNodes(b) || slices.ContainsFunc(b, func(n *node) bool { return ids[n.id] > 0 || !n.hasID }) {
		return false
	}
	quorum := quorumOf(a[0])
	return quorum != "" && !slices.ContainsFunc(slices.Concat(a, b), func(n *node) bool { return quorumOf(n) != quorum })
}

// quorumOf returns how a node finds the quorum, in a form that can be compared; empty when that is not known.
func quorumOf(n *node) string { return cmp.Or(voterMap(n), bootstrapSet(n)) }

// lacksNodes reports whether nodes cannot be a whole cluster: a voter is missing, or there is no broker.
func lacksNodes(nodes []*node) bool {
	return !lacksNoController(nodes) || !slices.ContainsFunc(nodes, (*node).serves)
}

// byQuorum puts nodes together that look for the same controllers, or whose directories have one cluster ID. Most of the addresses have to be the
// same: a single one may be left over from copying a file.
func byQuorum(nodes []*node) [][]*node {
	alike := groupBy(nodes, func(n *node) string { return cmp.Or(strings.Join(n.lookedFor(), ","), n.src.Path) })
	slices.SortStableFunc(alike, func(a, b []*node) int { return len(b) - len(a) }) // what most nodes say is right
	var groups [][]*node
	var sizes []int               // how many controllers each looks for
	lookFor := map[string][]int{} // the groups that look for an address
	for _, same := range alike {
		addresses := same[0].lookedFor()
		shared := map[int]int{}
		for _, at := range addresses {
			for _, i := range lookFor[at] {
				shared[i]++
			}
		}
		best := -1
		for i := range groups {
			if 2*shared[i] > min(len(addresses), sizes[i]) && (best < 0 || shared[i] > shared[best]) {
				best = i
			}
		}
		if best >= 0 {
			groups[best] = append(groups[best], same...)
			continue
		}
		for _, at := range addresses {
			lookFor[at] = append(lookFor[at], len(groups))
		}
		groups, sizes = append(groups, same), append(sizes, len(addresses))
	}
	var joined [][]*node
	for _, one := range groupBy(groups, func(g []*node) string { return cmp.Or(clusterIDOf(g), g[0].src.Path) }) {
		joined = append(joined, slices.Concat(one...))
	}
	return joined
}

// lookedFor returns the addresses of controllers that a node names, or is at itself.
func (n *node) lookedFor() []string {
	var all []string
	n.quorumAddresses(func(_ string, at config.HostPort) { all = append(all, at.String()) })
	if _, e, ok := n.controllerEndpoint(); ok && n.controller && len(n.voters) == 0 {
		for _, host := range n.hosts() {
			all = append(all, config.HostPort{Host: host, Port: e.Port}.String())
		}
	}
	return sortedSet(all)
}

// clusterIDOf returns the ID that most directories of some nodes have; empty when none has one. The ID that a container is given does not count: it
// was copied from documentation.
func clusterIDOf(nodes []*node) string {
	var metas []*metaFile
	for _, n := range nodes {
		metas = append(metas, only(n.metas, func(m *metaFile) bool { return m.Given == nil })...)
	}
	return mostCommonID(metas)
}

// mostCommonID returns the cluster ID that most files have, and of several the first.
func mostCommonID(metas []*metaFile) (best string) {
	count := map[string]int{}
	for _, m := range metas {
		if !m.NoClusterID {
			if count[m.ClusterID]++; best == "" || count[m.ClusterID] > count[best] {
				best = m.ClusterID
			}
		}
	}
	return best
}

// lacksNoController reports whether the controllers of a group are all the voters its first controller names.
func lacksNoController(nodes []*node) bool {
	controllers := only(nodes, func(n *node) bool { return n.controller && n.hasID })
	if len(controllers) == 0 {
		return false
	}
	first, ids := controllers[0], countIDs(controllers)
	return !slices.ContainsFunc(first.voters, func(v config.Voter) bool { return ids[v.ID] == 0 }) && !first.unknown(votersKey) && !first.unknown(bootstrapKey) &&
		(len(first.voters) > 0 || len(ids) >= len(first.bootstrap))
}

func commonDir(nodes []*node) string {
	dir := path.Dir(nodes[0].src.Path)
	for _, n := range nodes[1:] {
		dir = commonPath(dir, path.Dir(n.src.Path))
	}
	return dir
}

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

// knownID returns the cluster's ID as the caller gave it or most meta.properties have it.
func (c *cluster) knownID() string { return cmp.Or(c.clusterID, mostCommonID(c.metas)) }
