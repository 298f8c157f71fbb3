package validate

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// cluster is a group of nodes that run together, with derived data that several rules need.
type cluster struct {
	name       string
	why        string           // the reason for grouping these nodes
	nodes      []*node          // sorted by path
	neighbours map[string]*node // the nodes with properties files in all clusters, by host
	separated  [][]*node        // all groups that [separate] returned with this one
	mismatches []mismatch       // the faults of the connections; set by check

	// The remaining fields are set by survey.
	release      release.Release // the oldest version among the nodes
	profile      Profile
	clusterID    string          // the ID that the caller expects, or ""
	controllers  []*node         // includes combined nodes
	brokers      []*node         // includes ZooKeeper brokers that are migrating
	ids          map[int32]*node // the first node with each ID
	metas        []*metaFile     // sorted by path
	voterSource  *node           // a node with the most common voter list, or nil if none lists voters
	partial      bool            // the cluster may have nodes that are not among the sources
	hasNamedHost bool            // some node mentions a host other than a loopback or wildcard address
	isLocal      bool            // only loopback hosts are mentioned, so all nodes share one machine
}

// survey sets the derived fields of the cluster. It must be called before any rule is applied.
func (c *cluster) survey(opts Options) {
	c.profile = opts.Profile
	c.clusterID = opts.ClusterID
	c.controllers = sliceutil.Filter(c.nodes, isController)
	c.brokers = sliceutil.Filter(c.nodes, (*node).servesClients)
	c.voterSource = majorityNode(c.nodes, voterMap, isController)
	c.partial = mayHaveMoreNodes(c.nodes, opts)

	c.release = c.nodes[0].Release
	c.ids = map[int32]*node{}
	for _, n := range c.nodes {
		c.release = min(c.release, n.Release)
		if n.hasID && c.ids[n.id] == nil {
			c.ids[n.id] = n
		}
		c.metas = append(c.metas, n.metas...)
	}

	slices.SortFunc(c.metas, func(a, b *metaFile) int { return cmp.Compare(a.Path, b.Path) })
	c.useStoredSpellings()

	hosts, allKnown := mentionedHosts(c.nodes)
	c.hasNamedHost = slices.ContainsFunc(hosts, isNamed)

	// An unknown setting could name another machine, and wildcards alone prove nothing.
	c.isLocal = !c.hasNamedHost && allKnown && slices.ContainsFunc(hosts, isLoopback)
}

// useStoredSpellings changes the cluster IDs that the user has given to the spelling on the disks, so
// that the rules can compare strings, as Kafka does.
func (c *cluster) useStoredSpellings() {
	for _, n := range c.nodes {
		for _, m := range n.metas {
			// Since Kafka 3.7, the storage tool in a container takes the ID literally.
			if m.ClusterIDPlace == nil || !release.FormatsByName.Contains(n.Release) {
				continue
			}
			for _, other := range c.metas {
				m.ClusterID = clusterid.StoredSpelling(m.ClusterID, other.ClusterID)
			}
			m.ClusterID = clusterid.StoredSpelling(m.ClusterID, c.clusterID)
		}
	}
	c.clusterID = clusterid.StoredSpelling(c.clusterID, mostCommonID(c.metas))
}

// mentionedHosts returns the hosts in the listeners and quorum settings of nodes, and
// reports whether all of those settings are known.
func mentionedHosts(nodes []*node) (hosts []string, allKnown bool) {
	allKnown = true
	for _, n := range nodes {
		for _, e := range slices.Concat(n.listeners, n.advertised) {
			hosts = append(hosts, e.Host)
		}
		n.forEachQuorumAddress(func(_ string, address config.HostPort) { hosts = append(hosts, address.Host) })
		if slices.ContainsFunc([]string{listenersKey, advertisedKey, votersKey, bootstrapKey}, n.isUnknown) {
			allKnown = false
		}
	}
	return hosts, allKnown
}

// mayHaveMoreNodes reports whether nodes may be only a part of their cluster.
func mayHaveMoreNodes(nodes []*node, opts Options) bool {
	if len(nodes) == 1 && nodes[0].isStandalone() {
		return false
	}

	// One properties file describes one node, whose peers have files of their own.
	isSingleFile := len(nodes) == 1 && nodes[0].isPropertiesFile()
	hasUncheckedPeers := func(n *node) bool { return n.src.Deployment != nil && n.src.Deployment.LeftOut }
	return opts.Partial || isSingleFile || slices.ContainsFunc(nodes, hasUncheckedPeers)
}

// isStandalone reports whether n is a combined node that lists only one controller. In a
// voter list, that controller must have the ID of n.
func (n *node) isStandalone() bool {
	if !n.isCombined() {
		return false
	}
	if len(n.voters) == 0 {
		return len(n.knownControllers()) == 1
	}
	return len(n.voters) == 1 && n.hasID && n.voters[0].ID == n.id
}

// deployment returns the deployment that starts all nodes of the cluster. It returns nil if
// the nodes come from properties files or from several deployments.
func (c *cluster) deployment() *Deployment {
	d := c.nodes[0].src.Deployment
	if slices.ContainsFunc(c.nodes, func(n *node) bool { return n.src.Deployment != d }) {
		return nil
	}
	return d
}

// knownID returns the cluster ID that the caller specified, or else the most common ID in
// the meta.properties files.
func (c *cluster) knownID() string {
	if c.clusterID != "" {
		return c.clusterID
	}
	return mostCommonID(c.metas)
}

// isComplete reports whether the cluster certainly has no other brokers: one file starts
// all nodes, and no controller is missing.
func (c *cluster) isComplete() bool {
	deployment := c.deployment()
	if deployment == nil || c.partial {
		return false
	}

	hasAllNodes := !deployment.Scattered && !deployment.LeftOut
	return hasAllNodes && hasAllVoters(c.nodes)
}
