package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file has the rules about node, cluster and directory IDs.

// owner returns the node ID in the configuration, if it has one.
func (n *node) owner() identity.Owner {
	if !n.hasID {
		return identity.Owner{}
	}
	return identity.Owner{NodeID: &n.id}
}

// checkDuplicateNodeID reports each node whose ID an earlier node already has.
func checkDuplicateNodeID(c *cluster, r *Rule) {
	for n, first := range identity.Duplicates(c.nodes, (*node).owner) {
		// Replicas of one container share their definition.
		label := "the other node with this ID"
		place := n.place(n.idKey())
		firstPlace := first.place(first.idKey())
		if place.File == firstPlace.File && place.Line == firstPlace.Line {
			label = "both nodes take their ID from this line"
		}
		r.at(n, n.idKey(), "%s %d is also used by %s", n.idKey(), n.id, first.src.Path).
			because(EffectOfSharedID(n.Roles, first.Roles)).
			compareWith(first, first.idKey(), "%s", label)
	}
}

// EffectOfSharedID returns a sentence that describes what happens when two nodes with the
// given roles have the same ID.
func EffectOfSharedID(a, b config.Roles) string {
	isDedicatedController := func(roles config.Roles) bool { return roles.Controller && !roles.Broker }

	switch {
	case a.Controller && b.Controller:
		return "Two controllers with the same ID count as one voter."
	case isDedicatedController(a) || isDedicatedController(b):
		return "Node IDs must be unique across brokers and controllers."
	default:
		return "The broker that starts second will be rejected with DUPLICATE_BROKER_REGISTRATION."
	}
}

// checkClusterIDDiffers reports nodes that have, or will generate, different cluster IDs.
func checkClusterIDDiffers(c *cluster, r *Rule) {
	// If a container contradicts its own disk, stop there. The comparison below would only
	// report the same mistake again.
	for _, n := range c.nodes {
		if reportDiskOfOtherCluster(n, r) {
			return
		}
	}

	generatesID := func(n *node) bool { return n.kraft && n.src.Container.MissingClusterIDVariable != "" }
	if n, found := sliceutil.Find(c.nodes, generatesID); found && len(c.nodes) > 1 {
		variable := n.src.Container.MissingClusterIDVariable
		r.at(n, "cluster.id", "%s is not set, so the image generates a different cluster.id for each node", variable).
			advise("Set %s to the same ID on all nodes. For a new cluster, generate the ID with kraftctl random-uuid.",
				variable)
	}

	compareClusterIDs(c, r)
}

// compareClusterIDs reports the meta.properties files whose cluster ID is not the expected
// one. If the caller expects no particular ID, the most common one is expected.
func compareClusterIDs(c *cluster, r *Rule) {
	want := c.knownID()
	contrast := "but other nodes have"
	if c.clusterID != "" {
		contrast = "but the expected ID is"
	}

	example, hasExample := sliceutil.Find(c.metas, func(m *metaFile) bool {
		return identity.SameCluster(m.ClusterID, want)
	})
	for _, m := range c.metas {
		if !identity.Compare(identity.Of(m.Properties.IDs()), identity.Owner{ClusterID: &want}).IsOtherCluster {
			continue
		}
		f := r.atMeta(m, "cluster.id", "cluster.id is %s, %s %s", m.ClusterID, contrast, want)
		if hasExample && c.clusterID == "" {
			f.addRelated(example.place("cluster.id"), "a log directory with cluster ID "+want)
		}
	}
}

// reportDiskOfOtherCluster reports a container whose configured cluster ID differs from the ID on
// its disk. It returns true if it recorded a finding.
func reportDiskOfOtherCluster(n *node, r *Rule) bool {
	// The ID in a manifest is represented as a meta.properties file with a ClusterIDPlace.
	configured, found := sliceutil.Find(n.metas, func(m *metaFile) bool { return m.ClusterIDPlace != nil })
	if !found {
		return false
	}

	for _, m := range n.metas {
		comparison := identity.Compare(identity.Of(m.Properties.IDs()), identity.Of(configured.Properties.IDs()))
		if m.ClusterIDPlace == nil && comparison.IsOtherCluster {
			r.atMeta(configured, "cluster.id", "cluster.id is %s, but the node's disk has %s",
				configured.ClusterID, m.ClusterID).
				because("Kafka's storage tool will reject the disk, and the container will exit.").
				advise("To keep the data, set the container's cluster ID to %s.", m.ClusterID).
				addRelated(m.place("cluster.id"), "the cluster ID on the disk")
			return true
		}
	}
	return false
}

// checkMetaNodeIDDiffers reports nodes whose log directories were formatted for another
// node ID. Each node gets one finding, which refers to all such directories.
func checkMetaNodeIDDiffers(c *cluster, r *Rule) {
	for _, n := range c.nodes {
		mismatched := sliceutil.Filter(n.metas, func(m *metaFile) bool {
			return identity.Compare(identity.Of(m.Properties.IDs()), n.owner()).IsOtherNode
		})
		if len(mismatched) == 0 {
			continue
		}

		f := r.at(n, n.idKey(), "%s is %d, but the log directory was formatted for node %d",
			n.idKey(), n.id, mismatched[0].NodeID).
			because("The node will fail to start, because its ID must match the ID in meta.properties.")
		hasOtherID := func(m *metaFile) bool {
			first := identity.Of(mismatched[0].Properties.IDs())
			return identity.Compare(identity.Of(m.Properties.IDs()), first).IsOtherNode
		}
		if slices.ContainsFunc(n.metas, hasOtherID) {
			f.advise("Mount only the disks of node %d. The log directories belong to different nodes, "+
				"so no value of %s matches all of them.", n.id, n.idKey())
		}
		for _, m := range mismatched {
			// Version 0 of meta.properties stores the ID as broker.id.
			key := nodeIDKey
			if m.IsFromZooKeeper() {
				key = brokerIDKey
			}
			f.addRelated(m.place(key), "the node ID stored in the log directory")
		}
	}
}

// checkDirectoryIDDuplicate reports log directories that have the same directory ID.
func checkDirectoryIDDuplicate(c *cluster, r *Rule) {
	withID := sliceutil.Filter(c.metas, func(m *metaFile) bool { return m.DirectoryID != nil })
	groups := sliceutil.GroupBy(withID, func(m *metaFile) string { return m.DirectoryID.String() })

	for _, group := range groups {
		first := group[0]
		for _, duplicate := range group[1:] {
			r.atMeta(duplicate, "directory.id", "directory.id is the same as in %s", first.Path).
				addRelated(first.place("directory.id"), "the other log directory with this ID")
		}
	}
}
