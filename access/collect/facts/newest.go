// This file has the only choice of the most up-to-date metadata log.

package facts

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// NewestLog returns the index of the most up-to-date of the logs, or -1 if there are none.
// Of several equally recent logs, it returns the first. See [copies.Recency] for the order.
func NewestLog(logs []*MetadataLog) int {
	newest := -1
	for i, log := range logs {
		if newest < 0 || log.recency().Compare(logs[newest].recency()) > 0 {
			newest = i
		}
	}
	return newest
}

func (l *MetadataLog) recency() copies.Recency {
	return copies.Recency{IsUsable: !l.isCorrupt(), End: l.End()}
}

// isCorrupt reports whether no Kafka version can load the log.
func (l *MetadataLog) isCorrupt() bool {
	return l.Survey.Has(func(o survey.Obstacle) bool { return o.IsCorruption() && l.Survey.IsFatal(o) })
}

// NodeWithNewestLog returns the node whose own metadata log is the most up to date. It
// returns nil if no node has a log with records. A node with the disk of another cluster
// does not count.
func (c *Cluster) NodeWithNewestLog() *Node {
	clusterID := ""
	if leader := c.LeaderQuery(); leader != nil {
		clusterID = leader.Status.Value.ClusterID
	}

	return c.NewestAmong(func(node *Node) bool {
		isForeign := clusterID != "" && !identity.SameCluster(node.ClusterID(), clusterID)
		return node.HasMetadataRecords() && !isForeign
	})
}

// NewestMetadata returns the live metadata, or else the state at the end of the most
// up-to-date metadata log. It returns nil if neither is known. Unlike
// [Cluster.NodeWithNewestLog], it also accepts a log that is empty or has another cluster ID.
// It skips a log that Kafka cannot load, whose state may be only a fraction of the metadata.
func (c *Cluster) NewestMetadata() *image.Image {
	if c.LiveMetadata.Known() {
		return c.LiveMetadata.Value.Image
	}
	if node := c.NewestAmong(func(n *Node) bool { return !n.MetadataLog.Value.isCorrupt() }); node != nil {
		return node.MetadataLog.Value.State.Image
	}
	return nil
}

// NewestAmong returns the node with the most up-to-date log among those that have a known log
// and satisfy include, or nil.
func (c *Cluster) NewestAmong(include func(*Node) bool) *Node {
	nodes := sliceutil.Filter(c.Nodes, func(node *Node) bool { return node.MetadataLog.Known() && include(node) })
	index := NewestLog(sliceutil.Map(nodes, func(node *Node) *MetadataLog { return node.MetadataLog.Value }))
	if index < 0 {
		return nil
	}
	return nodes[index]
}

// StoredMetadata is the cluster metadata at the end of the log in a directory.
type StoredMetadata struct {
	Directory string    `json:"directory"`
	State     *Metadata `json:"-"`

	ClusterID   string          `json:"clusterId,omitempty"`
	QuorumState *metalog.Quorum `json:"quorumState,omitempty"` // nil if the file is missing or corrupt
}

// NoStoredRecords is why the stored metadata of nodes that have never run is unknown.
var NoStoredRecords = Reason{Cause: NotAvailable, Message: "no metadata log with records was found"}

// NewestStoredMetadata returns the value of [ClusterRuntime.StoredMetadata].
func (c *Cluster) NewestStoredMetadata() Fact[StoredMetadata] {
	for _, node := range c.Nodes {
		if node.MetadataLog.Reason.Cause == OtherDistribution {
			return NotKnown[StoredMetadata](node.MetadataLog.Reason)
		}
	}

	node := c.NodeWithNewestLog()
	switch {
	case node == nil:
		return NotKnown[StoredMetadata](NoStoredRecords)
	case node.MetadataLog.Value.isCorrupt():
		return NotKnown[StoredMetadata](Reason{Cause: NotAvailable, Message: "no intact metadata log was found"})
	case node.MetadataLog.Value.IsCutShort:
		message := fmt.Sprintf("the metadata log is corrupt, and the metadata before offset %d is stale",
			node.MetadataLog.Value.EndOffset)
		return NotKnown[StoredMetadata](Reason{Cause: NotAvailable, Message: message})
	default:
		return Observe(StoredMetadata{
			Directory:   node.MetadataLogPath(),
			State:       node.MetadataLog.Value.State,
			ClusterID:   node.ClusterID(),
			QuorumState: node.MetadataLog.Value.QuorumState,
		})
	}
}

// MetadataLogPath returns the name of the node's metadata log directory in messages and in
// kraftctl commands.
func (n *Node) MetadataLogPath() string {
	if n.LogPath != "" {
		return n.LogPath
	}
	return n.Settings().MetadataLogDir
}
