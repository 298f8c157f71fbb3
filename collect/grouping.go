// This file decides which nodes and addresses belong to the same cluster.

package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/validate"
)

// groupNodes returns the clusters that the linter has recognized among the nodes.
func (c *collector) groupNodes(lint *validate.Report) []*clusterInputs {
	clusterOfFile := map[string]string{}
	if lint != nil {
		for _, file := range lint.Files {
			clusterOfFile[file.Path] = file.Cluster
		}
	}

	var clusters []*clusterInputs
	for _, node := range c.nodes {
		name := clusterOfFile[node.settings().File]
		cluster, found := sliceutil.Find(clusters, func(cluster *clusterInputs) bool { return cluster.name == name })
		if !found {
			cluster = &clusterInputs{name: name}
			clusters = append(clusters, cluster)
		}
		cluster.nodes = append(cluster.nodes, node)
		if c.queriesQuorum() {
			cluster.addRoute(node.settings())
		}
	}
	return clusters
}

// mergeAddresses attaches each address that the user passed to the cluster that answers there.
func mergeAddresses(clusters []*clusterInputs) []*clusterInputs {
	var merged []*clusterInputs
	for _, c := range clusters {
		// A cluster without local nodes stands for an address.
		id := c.clusterID()
		isIdentifiedAddress := len(c.nodes) == 0 && id != ""
		target, isKnownCluster := sliceutil.Find(merged, func(other *clusterInputs) bool {
			return other.clusterID() == id
		})
		if !isIdentifiedAddress || !isKnownCluster {
			merged = append(merged, c)
			continue
		}

		target.routes = append(target.routes, c.routes...)
		if !target.metadata.Known() {
			target.metadata = c.metadata
		}
	}
	return merged
}

// clusterID returns the ID that the leader reports, or else the ID that most nodes are
// formatted with. It returns "" if there is neither.
func (c *clusterInputs) clusterID() string {
	if leader := c.leaderRoute(); leader != nil && leader.Status.Value.ClusterID != "" {
		return leader.Status.Value.ClusterID
	}

	if c.view != nil {
		return c.view.ClusterID
	}

	counts := map[string]int{}
	mostCommon := ""
	for _, node := range c.nodes {
		if id := node.member.ClusterID; id != "" {
			counts[id]++
			if counts[id] > counts[mostCommon] {
				mostCommon = id
			}
		}
	}
	if mostCommon == "" && len(c.disks) > 0 {
		return c.disks[0].clusterID
	}
	return mostCommon
}

// localNode returns the configured node that has the given ID, or nil.
func (c *clusterInputs) localNode(id int32) *configuredNode {
	for _, node := range c.nodes {
		if node.settings().NodeID == id {
			return node
		}
	}
	return nil
}

// addDisks adds each node without a configuration file to the cluster with its cluster ID,
// and returns the clusters, including the new ones that this requires.
//
// A second copy of a node shows the node at another time, so it gets a cluster of its own.
func addDisks(clusters []*clusterInputs, all []*nodeDisks) []*clusterInputs {
	add := func(disks *nodeDisks, mayBelongTo func(*clusterInputs) bool) {
		cluster, found := sliceutil.Find(clusters, func(cluster *clusterInputs) bool {
			return mayBelongTo(cluster) && !cluster.hasNode(disks.nodeID)
		})
		if !found {
			cluster = &clusterInputs{}
			clusters = append(clusters, cluster)
		}
		cluster.disks = append(cluster.disks, disks)
	}

	for _, disks := range all {
		if disks.clusterID != "" {
			add(disks, func(cluster *clusterInputs) bool { return cluster.clusterID() == disks.clusterID })
		}
	}

	// A disk without a cluster ID can be attributed only if the other disks leave no choice.
	for _, disks := range all {
		if disks.clusterID == "" {
			withNodes := sliceutil.Filter(clusters, (*clusterInputs).hasNodes)
			add(disks, func(cluster *clusterInputs) bool { return len(withNodes) == 1 && cluster == withNodes[0] })
		}
	}
	return clusters
}

func (c *clusterInputs) hasNodes() bool {
	return len(c.nodes)+len(c.disks) > 0
}

// hasNode reports whether the cluster already has a node with a valid ID.
func (c *clusterInputs) hasNode(id int32) bool {
	hasDisks := slices.ContainsFunc(c.disks, func(disks *nodeDisks) bool { return disks.nodeID == id })
	return id >= 0 && (hasDisks || c.localNode(id) != nil)
}

// DiskOwner is the node that a disk is formatted for.
type DiskOwner struct {
	Directory string `json:"directory"`
	ClusterID string `json:"clusterId"`
	NodeID    int32  `json:"nodeId"`

	// DirectoryID is that of the metadata log directory. It is nil if it is unknown.
	DirectoryID *clusterid.ID `json:"directoryId,omitempty"`
	// IsBackup is true for a copy from which Kafka cannot start, such as an archive.
	IsBackup bool `json:"isBackup,omitempty"`
}

// diskOwners returns the value of [ClusterSurvey.DiskOwners].
func diskOwners(all []*nodeDisks) []DiskOwner {
	var owners []DiskOwner
	for _, disks := range all {
		if disks.clusterID != "" {
			owners = append(owners, disks.owner())
		}
	}
	return owners
}

func (d *nodeDisks) owner() DiskOwner {
	owner := DiskOwner{Directory: d.name, ClusterID: d.clusterID, NodeID: d.nodeID}
	if d.collection != nil {
		owner.IsBackup = !source.IsHost(d.name)
	} else {
		owner.IsBackup = !d.dirs[0].IsLocal || slices.ContainsFunc(d.dirs, isFlatCopy)
	}
	if log := d.log.Value; log != nil {
		if properties, err := log.LogDir().Properties(); err == nil {
			owner.DirectoryID = properties.DirectoryID
		}
	}
	return owner
}
