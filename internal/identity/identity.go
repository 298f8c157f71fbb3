// Package identity answers two questions for every command: does a disk belong to this node
// and cluster, and do two nodes have the same ID?
//
// Each source of IDs, such as meta.properties, a configuration, a recovery plan or a running
// controller, is an [Owner]. [Compare] is the only comparison of two owners. If no source is
// authoritative, [Claims] determines which ID to expect. The callers choose the sources and
// word the result. Only package metaprops repeats the comparison, as Kafka makes it.
//
// Two shorthands compare only cluster IDs. An unknown ID is no difference for [ClustersDiffer], which
// suits a report of a mismatch. It is one for [SameCluster], which suits selecting a cluster's members.
package identity

import (
	"iter"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Owner is the cluster and the node that one source names. An ID is nil if the source does not
// state it. The empty string is a cluster ID like any other, because Kafka accepts it.
type Owner struct {
	ClusterID *string
	NodeID    *int32
}

// Of returns the owner with the given IDs, as metaprops.Properties.IDs returns them.
func Of(clusterID *string, nodeID *int32) Owner { return Owner{ClusterID: clusterID, NodeID: nodeID} }

// Cluster returns the owner that is any node of a cluster. An empty id means that the cluster
// is unknown.
func Cluster(id string) Owner {
	if id == "" {
		return Owner{}
	}
	return Owner{ClusterID: &id}
}

// Node is like [Cluster], for one node. A negative nodeID means that the node is unknown.
func Node(clusterID string, nodeID int32) Owner {
	owner := Cluster(clusterID)
	if nodeID >= 0 {
		owner.NodeID = &nodeID
	}
	return owner
}

// Comparison is the result of [Compare]. An ID that either source lacks is never a difference.
type Comparison struct {
	IsOtherCluster bool
	IsOtherNode    bool

	// IsConfirmed is true if both sources state both IDs, and they agree. A decision that can
	// lose data needs that, and not only the absence of a difference.
	IsConfirmed bool
}

// IsForeign reports whether the sources contradict each other.
func (c Comparison) IsForeign() bool { return c.IsOtherCluster || c.IsOtherNode }

// Compare compares the IDs of two sources. Their order does not matter.
func Compare(a, b Owner) Comparison {
	haveClusterIDs := a.ClusterID != nil && b.ClusterID != nil
	haveNodeIDs := a.NodeID != nil && b.NodeID != nil

	result := Comparison{
		IsOtherCluster: haveClusterIDs && *a.ClusterID != *b.ClusterID,
		IsOtherNode:    haveNodeIDs && *a.NodeID != *b.NodeID,
	}
	result.IsConfirmed = haveClusterIDs && haveNodeIDs && !result.IsForeign()
	return result
}

// ClustersDiffer is [Compare] for two sources that have only a cluster ID, or "" if it is unknown.
func ClustersDiffer(a, b string) bool { return Compare(Cluster(a), Cluster(b)).IsOtherCluster }

// SameCluster is [Compare] for two cluster IDs that are taken literally: "" matches only "". It is
// therefore not the opposite of [ClustersDiffer].
func SameCluster(a, b string) bool { return a == b }

// Duplicates yields each node that has the ID of an earlier node, together with the first such
// node. Nodes of different clusters may have the same ID.
func Duplicates[N any](nodes []N, ownerOf func(N) Owner) iter.Seq2[N, N] {
	return func(yield func(duplicate, first N) bool) {
		earlier := map[int32][]N{}
		for _, node := range nodes {
			owner := ownerOf(node)
			if owner.NodeID == nil {
				continue
			}

			id := *owner.NodeID
			first, isTaken := sliceutil.Find(earlier[id], func(other N) bool {
				return !Compare(owner, ownerOf(other)).IsForeign()
			})
			if !isTaken {
				earlier[id] = append(earlier[id], node)
			} else if !yield(node, first) {
				return
			}
		}
	}
}

// ShowClusterID returns a cluster ID for use in a sentence, where an empty ID would be invisible.
func ShowClusterID(id string) string {
	if id == "" {
		return `"" (empty)`
	}
	return id
}
