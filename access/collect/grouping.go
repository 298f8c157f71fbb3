// This file decides which nodes and addresses belong to the same cluster.

package collect

import (
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate"
)

// groupNodes returns the clusters that the linter has recognized among the nodes.
func (c *collector) groupNodes(lint *validate.Report) []*online.Cluster {
	clusterOfFile := map[string]string{}
	if lint != nil {
		for _, file := range lint.Files {
			clusterOfFile[file.Path] = file.Cluster
		}
	}

	var clusters []*online.Cluster
	for _, node := range c.nodes {
		name := clusterOfFile[node.Settings().File]
		cluster, found := sliceutil.Find(clusters, func(cluster *online.Cluster) bool { return cluster.Name == name })
		if !found {
			cluster = &online.Cluster{Name: name}
			clusters = append(clusters, cluster)
		}
		cluster.Nodes = append(cluster.Nodes, node)
		if c.queriesQuorum() {
			cluster.AddRoute(node.Settings())
		}
	}
	return clusters
}

// addDisks adds each node without a configuration file to the cluster with its cluster ID,
// and returns the clusters, including the new ones that this requires.
//
// A second copy of a node shows the node at another time, so it gets a cluster of its own.
func addDisks(clusters []*online.Cluster, all []*ondisk.Disks) []*online.Cluster {
	add := func(disks *ondisk.Disks, mayBelongTo func(*online.Cluster) bool) {
		cluster, found := sliceutil.Find(clusters, func(cluster *online.Cluster) bool {
			return mayBelongTo(cluster) && !cluster.HasNode(disks.NodeID)
		})
		if !found {
			cluster = &online.Cluster{}
			clusters = append(clusters, cluster)
		}
		cluster.Disks = append(cluster.Disks, disks)
	}

	for _, disks := range all {
		if disks.ClusterID != "" {
			add(disks, func(cluster *online.Cluster) bool {
				return identity.SameCluster(cluster.ClusterID(), disks.ClusterID)
			})
		}
	}

	// A disk without a cluster ID can be attributed only if the other disks leave no choice.
	for _, disks := range all {
		if disks.ClusterID == "" {
			withNodes := sliceutil.Filter(clusters, (*online.Cluster).HasNodes)
			add(disks, func(cluster *online.Cluster) bool { return len(withNodes) == 1 && cluster == withNodes[0] })
		}
	}
	return clusters
}
